package rest

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"slices"
	"strings"
	"unicode/utf8"

	"gpcs/internal/api"
	"gpcs/internal/auth"
	"gpcs/internal/server/core"
)

// A request that changes something, or previews a change, is refused if it has an unknown field. The client may rely
// on that field, as in "dry_run": true. Therefore:
//
//   - A field that a release has offered must stay in its request type.
//   - A new field must be omitted if it is empty, so that a node with an older release accepts the request.

// unknownFields decides what happens to a request that has an unknown field.
type unknownFields bool

const (
	refuseUnknown unknownFields = true
	ignoreUnknown unknownFields = false
)

type nativeHandler = func(http.ResponseWriter, *http.Request, auth.User) error

// jsonHandler adapts h to a handler that decodes the JSON request body into a T and writes the result of h as JSON.
// It refuses unknown fields and query parameters.
func jsonHandler[T any](h func(*http.Request, auth.User, T) (any, error)) nativeHandler {
	return decodingHandler(h, refuseUnknown)
}

// lenientHandler is like jsonHandler, but ignores unknown fields. It is for requests that do not change the cluster.
func lenientHandler[T any](h func(*http.Request, auth.User, T) (any, error)) nativeHandler {
	return decodingHandler(h, ignoreUnknown)
}

func decodingHandler[T any](h func(*http.Request, auth.User, T) (any, error), unknown unknownFields) nativeHandler {
	return func(w http.ResponseWriter, r *http.Request, user auth.User) error {
		var request T
		if err := decode(r, &request, unknown); err != nil {
			return err
		}
		result, err := h(r, user, request)
		if err == nil {
			writeJSON(w, http.StatusOK, result)
		}
		return err
	}
}

// withoutFields adapts the handler of a change that takes no input. The body may be anything but an object with fields.
func withoutFields(h nativeHandler) nativeHandler {
	return func(w http.ResponseWriter, r *http.Request, user auth.User) error {
		var fields map[string]json.RawMessage
		if decode(r, &fields, ignoreUnknown) == nil && len(fields) > 0 {
			return unknownFieldError(fmt.Sprintf("field %q", slices.Min(slices.Collect(maps.Keys(fields)))))
		}
		if err := checkQuery(r); err != nil {
			return err
		}
		return h(w, r, user)
	}
}

func decode(r *http.Request, v any, unknown unknownFields) error {
	body, err := io.ReadAll(r.Body)
	if err == nil && !utf8.Valid(body) {
		err = core.ErrNotUTF8
	}
	if _, isCommand := v.(*api.CommandRequest); isCommand && err == nil {
		body = api.WithoutPlanFields(body)
	}
	decoder := json.NewDecoder(bytes.NewReader(body))
	if unknown == refuseUnknown {
		if err := checkQuery(r); err != nil {
			return err
		}
		decoder.DisallowUnknownFields()
	}
	if err == nil {
		err = decoder.Decode(v)
	}
	if err == nil && unknown == refuseUnknown && len(bytes.TrimSpace(body[decoder.InputOffset():])) > 0 {
		err = errors.New("the body has text after its first value, so nothing was done")
	}
	switch {
	case err == nil:
		return checkFields(v)
	case core.TooLarge(err) != "":
		return err
	}
	if field, isUnknown := strings.CutPrefix(err.Error(), "json: unknown "); isUnknown { // the error has no type of its own
		return unknownFieldError(field)
	}
	return &api.Error{Code: api.CodeInvalid, Message: "invalid JSON request: " + err.Error()}
}

// checkQuery refuses a change that has an unknown query parameter.
func checkQuery(r *http.Request) error {
	if name, found := core.UnknownQueryParameter(r); found {
		return unknownFieldError(fmt.Sprintf("query parameter %q", name))
	}
	return nil
}

func unknownFieldError(what string) error {
	return &api.Error{Code: api.CodeInvalid, Message: fmt.Sprintf(
		"the request has the unknown %s, so nothing was done. %s lists the fields of this node's release", what, openAPIPath)}
}
