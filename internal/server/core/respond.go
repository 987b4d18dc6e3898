package core

import (
	"errors"
	"io/fs"
	"net/http"
)

// WriteText writes a response with the given status and body. Like pcsd, it labels every body as text/html.
func WriteText(w http.ResponseWriter, status int, body string) {
	w.Header().Set("Content-Type", "text/html;charset=utf-8")
	w.WriteHeader(status)
	_, _ = w.Write([]byte(body)) // the client may have disconnected
}

// ReasonOf returns the text of err. For a file error, it omits the local path, because the text is shown on another
// node.
func ReasonOf(err error) string {
	var path *fs.PathError
	if errors.As(err, &path) {
		return path.Err.Error()
	}
	return err.Error()
}
