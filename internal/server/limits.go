package server

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"unicode/utf8"

	"gpcs/internal/api"
	"gpcs/internal/cib"
)

// Bounds of requests in bytes; docs/limits.md has them. A change of the CIB
// carries XML inside JSON, where quotes take two bytes.
const (
	bodyLimit   = 4 << 20
	changeLimit = 2 * cib.MaxSize
	loginLimit  = 16 << 10
	headerLimit = 64 << 10
	reasonLimit = 4 << 10 // every member stores a reason in its history
)

func maxBody(path string) int64 {
	if path == api.PathChange {
		return changeLimit
	}
	return bodyLimit
}

// checkFields refuses a decoded request that has a field beyond its limit.
func checkFields(request any) error {
	reason := ""
	switch r := request.(type) {
	case *cib.Request:
		reason = r.Reason
	case *api.RefreshRequest:
		reason = r.Reason
	case *api.ClusterCommand:
		reason = r.Reason
	case *api.Deed:
		reason = r.Reason
	}
	if len(reason) > reasonLimit {
		return &api.Error{Code: api.CodeInvalid, Message: fmt.Sprintf(
			"the reason has %d bytes, and the limit is %d. Give a shorter reason", len(reason), reasonLimit)}
	}
	return nil
}

// slots bounds how many requests of one kind run at the same time in this process. Further requests wait.
type slots chan struct{}

// Slots for the expensive requests that any reader may send.
var (
	historySlots  = make(slots, 2)
	metadataSlots = make(slots, 4)
)

// run calls work when a slot is free. work must not wait for the client, which could hold the slot forever.
func (s slots) run(ctx context.Context, work func() error) error {
	select {
	case s <- struct{}{}:
		defer func() { <-s }()
		return work()
	case <-ctx.Done():
		return ctx.Err()
	}
}

// tooLarge words the refusal of a body that is past its bound, "" for other errors.
func tooLarge(err error) string {
	var e *http.MaxBytesError
	if !errors.As(err, &e) {
		return ""
	}
	return fmt.Sprintf("the request is too large: its limit is %d bytes; nothing was done", e.Limit)
}

func unread(w http.ResponseWriter, err error) {
	if large := tooLarge(err); large != "" {
		text(w, http.StatusRequestEntityTooLarge, large)
		return
	}
	text(w, http.StatusBadRequest, "the request cannot be read: "+err.Error())
}

// errNotUTF8 says that JSON came in another encoding. Go's reader of JSON would
// put U+FFFD in the place of what it cannot read: another password, for example.
var errNotUTF8 = errors.New("it is not in UTF-8, as JSON has to be; nothing was done")

// parseForm reads a form, with JSON in some of its fields.
func parseForm(r *http.Request) error {
	if err := r.ParseForm(); err != nil {
		return err
	}
	for _, values := range r.Form {
		for _, v := range values {
			if v != "" && (v[0] == '{' || v[0] == '[') && !utf8.ValidString(v) {
				return errNotUTF8
			}
		}
	}
	return nil
}

// readJSON reads a body that has to be JSON; nil, nil where it is none.
func readJSON(r *http.Request) ([]byte, error) {
	body, err := io.ReadAll(r.Body)
	switch {
	case tooLarge(err) != "":
		return nil, err
	case err != nil || !json.Valid(body):
		return nil, nil
	case !utf8.Valid(body):
		return nil, errNotUTF8
	}
	return body, nil
}
