// Package static serves the files of the web UI at /gpcs/, and other responses that are compressed once and sent often.
package static

import (
	"cmp"
	"compress/gzip"
	"encoding/json"
	"mime"
	"net/http"
	"path"
	"strings"
	"sync"

	"gpcs/internal/server/library"
	"gpcs/internal/webui"
)

// contentSecurityPolicy allows the UI to load only its own files and to connect only to the node that serves it.
const contentSecurityPolicy = "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self'; form-action 'self'; " +
	"base-uri 'none'; frame-ancestors 'none'; require-trusted-types-for 'script'; trusted-types 'none'"

// files returns the responses for the embedded files and for commands.json, by file name. commands.json holds the
// descriptors from which the UI builds its forms. Like the files, it contains no cluster data.
var files = sync.OnceValue(func() map[string]*Response {
	list, err := webui.Assets.ReadDir("page")
	if err != nil {
		panic(err) // the directory is embedded in the binary
	}
	found := map[string]*Response{}
	for _, f := range list {
		data, err := webui.Assets.ReadFile("page/" + f.Name())
		if err != nil {
			panic(err)
		}
		found[f.Name()] = NewResponse(mime.TypeByExtension(path.Ext(f.Name())), data, gzip.BestCompression)
	}
	descriptors, err := json.Marshal(library.Describe())
	if err != nil {
		panic(err) // the catalog holds only strings and booleans
	}
	found["commands.json"] = NewResponse("application/json", descriptors, gzip.BestCompression)
	return found
})

// Handler serves the web UI under prefix, which must end in a slash. Browsers must revalidate each file before they use
// it, so that they do not load an outdated UI after an upgrade.
func Handler(prefix string) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method != http.MethodGet && r.Method != http.MethodHead {
			w.Header().Set("Allow", "GET, HEAD")
			http.Error(w, "method not allowed: use GET or HEAD", http.StatusMethodNotAllowed)
			return
		}
		file := files()[cmp.Or(strings.TrimPrefix(r.URL.Path, prefix), "index.html")]
		if file == nil {
			http.NotFound(w, r)
			return
		}
		h := w.Header()
		h.Set("Content-Security-Policy", contentSecurityPolicy)
		h.Set("X-Frame-Options", "DENY")
		h.Set("Cache-Control", "no-cache")
		h.Del("Pragma")
		file.Send(w, r)
	})
}
