package server

import (
	"net/http"
	"net/url"

	"github.com/go-chi/chi/v5"
)

// part is a part of a path as it was meant: what stands in it may hold any character.
func part(r *http.Request, name string) string {
	text := chi.URLParam(r, name)
	if r.URL.RawPath == "" {
		return text
	}
	if plain, err := url.PathUnescape(text); err == nil {
		return plain
	}
	return text
}
