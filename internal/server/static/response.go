package static

import (
	"bytes"
	"compress/gzip"
	"crypto/sha256"
	"encoding/hex"
	"net/http"
	"slices"
	"strconv"
	"strings"
)

// Response is a cacheable response body. It is compressed once, and is not resent to a client that already has it.
type Response struct {
	contentType    string // media type of the body
	plain, gzipped representation
}

// representation is one encoding of a body, with its ETag.
type representation struct {
	etag string
	body []byte
}

// NewResponse returns a Response for body. It panics if level is not a valid gzip compression level.
func NewResponse(contentType string, body []byte, level int) *Response {
	var b bytes.Buffer
	w, err := gzip.NewWriterLevel(&b, level)
	if err != nil {
		panic(err)
	}
	_, _ = w.Write(body) // writing to a bytes.Buffer cannot fail
	_ = w.Close()
	sum := sha256.Sum256(body)
	tag := hex.EncodeToString(sum[:12])
	return &Response{contentType: contentType, plain: representation{`"` + tag + `"`, body}, gzipped: representation{`"` + tag + `-gzip"`, b.Bytes()}}
}

// Send writes the response, or status 304 if the request's If-None-Match header has its ETag.
func (a *Response) Send(w http.ResponseWriter, r *http.Request) {
	f, h := a.plain, w.Header()
	useGzip := strings.Contains(r.Header.Get("Accept-Encoding"), "gzip")
	if useGzip {
		f = a.gzipped
	}
	h.Set("ETag", f.etag)
	h.Set("Vary", "Accept-Encoding")
	if slices.Contains(strings.Split(strings.ReplaceAll(r.Header.Get("If-None-Match"), " ", ""), ","), f.etag) {
		w.WriteHeader(http.StatusNotModified)
		return
	}
	h.Set("Content-Type", a.contentType)
	h.Set("Content-Length", strconv.Itoa(len(f.body)))
	if useGzip {
		h.Set("Content-Encoding", "gzip")
	}
	_, _ = w.Write(f.body) // an error means that the client has disconnected
}
