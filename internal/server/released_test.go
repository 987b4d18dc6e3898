package server

import (
	"net/http"
	"strings"
	"testing"

	"github.com/go-chi/chi/v5"

	"gpcs/internal/server/library"
	"gpcs/test/testutil/filetest"
)

// Every route, command and parameter of a released version must still exist.
func TestReleasedRoutes(t *testing.T) {
	var have []string
	err := chi.Walk(New(Options{}).routes.(chi.Routes), func(method, route string, _ http.Handler, _ ...func(http.Handler) http.Handler) error {
		if method == http.MethodGet || method == http.MethodPost { // other methods are refused
			have = append(have, method+" "+route)
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range remoteCommands() {
		have = append(have, "/remote/"+name)
	}
	for _, c := range library.Commands() {
		command := strings.TrimSpace("API " + c.Name + " " + c.PathV1)
		have = append(have, command)
		for _, field := range strings.Fields(c.Params) {
			// An optional parameter also satisfies a released required one, so a required parameter may become
			// optional.
			have = append(have, command+": "+field, command+": "+strings.TrimSuffix(field, "?"))
		}
	}
	filetest.Released(t, "testdata/released.txt", have)
}
