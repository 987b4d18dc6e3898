package core

import (
	"maps"
	"net/http"
	"slices"
)

// UnknownQueryParameter returns the first query parameter for which a change must be refused, because the client may
// rely on it, as in ?dry_run=1. Clients may add two parameters to every request: "_" defeats caches, and "legacy",
// which the manual of release 0.5.0 shows, has no effect.
func UnknownQueryParameter(r *http.Request) (name string, found bool) {
	for _, name := range slices.Sorted(maps.Keys(r.URL.Query())) {
		if name != "legacy" && name != "_" {
			return name, true
		}
	}
	return "", false
}
