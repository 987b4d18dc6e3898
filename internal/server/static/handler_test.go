package static

import (
	"compress/gzip"
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"regexp"
	"slices"
	"strings"
	"testing"

	"gpcs/internal/webui"
)

// The UI loads nothing from other hosts, and never interprets strings as HTML or code.
func TestFiles_SelfContained(t *testing.T) {
	forbidden := regexp.MustCompile(`https?://|innerHTML|eval\(`)
	allowed := regexp.MustCompile(`(?m)^\s*(//|\*) .*|http://www\.w3\.org/2000/svg`) // comments and the SVG namespace
	for name, file := range files() {
		if found := forbidden.Find(allowed.ReplaceAll(file.plain.body, nil)); found != nil {
			t.Errorf("%s contains %q", name, found)
		}
	}
}

// The UI must download quickly over a slow connection. Browsers always request the compressed files. The first view
// needs only the files that index.html names, and the other screens are loaded on demand.
func TestFiles_TransferSize(t *testing.T) {
	const firstViewLimit, totalLimit = 50_000, 200_000
	index := string(files()["index.html"].plain.body)
	firstView, total := 0, 0
	for name, file := range files() {
		total += len(file.gzipped.body)
		if name == "index.html" || strings.Contains(index, `"`+name+`"`) {
			firstView += len(file.gzipped.body)
		}
	}
	t.Logf("first view: %d bytes, all files: %d bytes", firstView, total)
	if firstView > firstViewLimit || total > totalLimit {
		t.Errorf("want at most %d bytes for the first view and %d for all files", firstViewLimit, totalLimit)
	}
}

// index.html must list exactly the modules that the first view needs, so that the browser fetches them in parallel.
func TestIndex_PreloadsFirstView(t *testing.T) {
	imports := regexp.MustCompile(`(?m)^import [^;]* from "\./(.*)";$`)
	needs, next := map[string]bool{"main.js": true, "overview.js": true}, []string{"main.js", "overview.js"}
	for ; len(next) > 0; next = next[1:] {
		text, err := webui.Assets.ReadFile("page/" + next[0])
		if err != nil {
			t.Fatal(err)
		}
		for _, found := range imports.FindAllStringSubmatch(string(text), -1) {
			if !needs[found[1]] {
				needs[found[1]] = true
				next = append(next, found[1])
			}
		}
	}
	html, err := webui.Assets.ReadFile("page/index.html")
	if err != nil {
		t.Fatal(err)
	}
	named := map[string]bool{}
	for _, found := range regexp.MustCompile(`(?:src|href)="(.*\.js)"`).FindAllStringSubmatch(string(html), -1) {
		named[found[1]] = true
	}
	if !maps.Equal(named, needs) {
		t.Errorf("index.html lists %v, want the modules of the first view: %v", slices.Sorted(maps.Keys(named)), slices.Sorted(maps.Keys(needs)))
	}
}

func TestHandler(t *testing.T) {
	h := Handler("/gpcs/")
	get := func(path, etag string) *httptest.ResponseRecorder {
		r := httptest.NewRequest(http.MethodGet, path, nil)
		if etag != "" {
			r.Header.Set("If-None-Match", etag)
		}
		w := httptest.NewRecorder()
		h.ServeHTTP(w, r)
		return w
	}
	first := get("/gpcs/", "")
	gzipRequest := httptest.NewRequest(http.MethodGet, "/gpcs/", nil)
	gzipRequest.Header.Set("Accept-Encoding", "gzip, br")
	for _, again := range []bool{false, true} {
		w := httptest.NewRecorder()
		h.ServeHTTP(w, gzipRequest)
		if again {
			if w.Code != http.StatusNotModified || w.Body.Len() > 0 {
				t.Errorf("conditional GET with gzip = %d, want 304 without a body", w.Code)
			}
			break
		}
		text, err := gzip.NewReader(w.Body)
		if err != nil {
			t.Fatal(err)
		}
		if plain, err := io.ReadAll(text); err != nil || string(plain) != first.Body.String() || w.Header().Get("ETag") == first.Header().Get("ETag") {
			t.Errorf("gzip response: error %v, headers %v, want the same body with a different ETag", err, w.Header())
		}
		gzipRequest.Header.Set("If-None-Match", w.Header().Get("ETag"))
	}
	if first.Code != http.StatusOK || !strings.Contains(first.Body.String(), "<!doctype html>") ||
		!strings.Contains(first.Header().Get("Content-Security-Policy"), "default-src 'none'") {
		t.Errorf("GET /gpcs/ = %d %v %s, want index.html with a content security policy", first.Code, first.Header(), first.Body)
	}
	if again := get("/gpcs/", first.Header().Get("ETag")); again.Code != http.StatusNotModified {
		t.Errorf("conditional GET = %d, want 304", again.Code)
	}
	for _, path := range []string{"/gpcs/nothing.js", "/gpcs/../web.go", "/gpcs/%2e%2e/web.go", "/gpcs/."} {
		if w := get(path, ""); w.Code != http.StatusNotFound {
			t.Errorf("GET %s = %d, want 404", path, w.Code)
		}
	}
	if w := get("/gpcs/main.js", ""); !strings.HasPrefix(w.Header().Get("Content-Type"), "text/javascript") {
		t.Errorf("headers of main.js = %v, want type text/javascript", w.Header())
	}
}
