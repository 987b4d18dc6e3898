package rest

import (
	_ "embed" // for openAPIDescription
	"net/http"

	"gpcs/internal/auth"
)

// openAPIPath is where gpcsd serves the OpenAPI description of the native API.
const openAPIPath = "/api/gpcs/v1/openapi.json"

// openAPIDescription is maintained by hand. Tests compare it with the routes, the wire types and real responses.
//
//go:embed openapi.json
var openAPIDescription []byte

func serveOpenAPI(w http.ResponseWriter, _ *http.Request, _ auth.User) {
	w.Header().Set("Content-Type", "application/json; charset=utf-8")
	_, _ = w.Write(openAPIDescription) // the client may have disconnected
}
