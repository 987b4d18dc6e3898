package core

import (
	"errors"
	"fmt"
	"net/http"

	"gpcs/internal/api"
	"gpcs/internal/cib"
)

// Size limits of requests, in bytes, as documented in docs/reference/limits.md. ChangeLimit is twice the maximum size of the CIB
// because a change carries XML inside JSON, where each escaped quote takes two bytes.
const (
	BodyLimit   = 4 << 20
	ChangeLimit = 2 * cib.MaxSize
	LoginLimit  = 16 << 10
	HeaderLimit = 64 << 10
	ReasonLimit = 4 << 10 // the reason of a change, which every member stores in its history
)

// MaxBody returns the limit for the body of a request to a path.
func MaxBody(path string) int64 {
	if path == api.PathChange {
		return ChangeLimit
	}
	return BodyLimit
}

// TooLarge returns the message for the client if err means that the request body exceeded its limit, and "" otherwise.
func TooLarge(err error) string {
	var e *http.MaxBytesError
	if !errors.As(err, &e) {
		return ""
	}
	return fmt.Sprintf("the request is too large: the limit is %d bytes. Nothing was done", e.Limit)
}

// ErrNotUTF8 is returned for JSON that is not valid UTF-8. encoding/json would silently replace the invalid bytes with
// U+FFFD, which could change a password, for example.
var ErrNotUTF8 = errors.New("JSON must be encoded in UTF-8. Nothing was done")
