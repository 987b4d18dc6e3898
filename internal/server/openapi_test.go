package server

import (
	"encoding"
	"encoding/json"
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/getkin/kin-openapi/openapi3"
	"github.com/getkin/kin-openapi/openapi3filter"
	"github.com/getkin/kin-openapi/routers"

	"gpcs/internal/admin/files"
	"gpcs/internal/agent/postgresql"
	"gpcs/internal/api"
	"gpcs/internal/api/client"
	"gpcs/internal/base/paths"
	"gpcs/internal/cib/filepaths"
	"gpcs/internal/cib/txn"
	"gpcs/internal/history"
	"gpcs/internal/history/store"
)

const nativePrefix = "/api/gpcs/v1/"

// loadOpenAPI returns the description that the node serves.
func (n *accessNode) loadOpenAPI() *openapi3.T {
	n.t.Helper()
	w := n.do(testCaller{cookie: n.tokens["nobody"]}, "GET", nativePrefix+"openapi.json", "")
	doc, err := openapi3.NewLoader().LoadFromData(w.Body.Bytes())
	if err == nil {
		err = doc.Validate(n.t.Context())
	}
	if err != nil {
		n.t.Fatalf("load the OpenAPI description (status %d): %v", w.Code, err)
	}
	return doc
}

func operations(doc *openapi3.T) map[string]*openapi3.Operation {
	byRoute := map[string]*openapi3.Operation{}
	for pattern, item := range doc.Paths.Map() {
		for method, operation := range item.Operations() {
			byRoute[method+" "+pattern] = operation
		}
	}
	return byRoute
}

// This test relies on TestRoutes_EveryRouteHasARow, which ensures that wantAccess lists exactly the server's routes.
func TestOpenAPI_DescribesEveryRoute(t *testing.T) {
	described := operations(newAccessNode(t).loadOpenAPI())
	for route, row := range accessRows(t) {
		if !strings.Contains(route, " "+nativePrefix) {
			continue
		}
		operation := described[route]
		if operation == nil {
			t.Errorf("openapi.json does not describe %s", route)
			continue
		}
		delete(described, route)
		got, _ := operation.Extensions["x-permission"].(string)
		if want := strings.NewReplacer("open", "", "login", "none", "super", "superuser").Replace(row.need); got != want {
			t.Errorf("%s: x-permission = %q, want %q", route, got, want)
		}
		takesSession := operation.Security == nil || slices.ContainsFunc(*operation.Security, func(r openapi3.SecurityRequirement) bool {
			return r["session"] != nil
		})
		if want := row.accepts == "session"; row.need != "open" && takesSession != want {
			t.Errorf("%s: described as accepting a session = %t, want %t", route, takesSession, want)
		}
	}
	for route := range described {
		t.Errorf("openapi.json describes %s, which is not a route", route)
	}
}

// Real responses omit most optional properties, so the schemas are also compared with the Go types.
func TestOpenAPI_SchemasMatchWireTypes(t *testing.T) {
	doc := newAccessNode(t).loadOpenAPI()
	compared := map[*openapi3.Schema]bool{}
	for name, value := range map[string]any{
		"Error": api.Error{}, "Login": api.Login{}, "Session": api.Session{}, "ChangeRequest": txn.Request{},
		"ChangeResult": api.ChangeResult{}, "ClusterCommand": api.ClusterCommand{}, "RefreshRequest": api.RefreshRequest{},
		"DatabaseRequest": api.DatabaseRequest{}, "DatabaseInstallation": postgresql.Installation{},
		"DatabaseReachability":   postgresql.Reachability{},
		"DatabaseReleaseRequest": client.ReleaseRequest{}, "DatabaseRelease": postgresql.Release{},
		"FileRequest": api.FileRequest{}, "FileResponse": api.FileResponse{},
		"NodeFacts": api.NodeFacts{}, "ProbeRequest": api.ProbeRequest{}, "ProbeResult": api.ProbeResult{}, "Repair": api.Repair{},
		"Readiness": api.Readiness{}, "RebootRequest": api.RebootRequest{}, "RebootHost": api.RebootHost{},
		"UpdateOutput":       api.UpdateOutput{},
		"DrillRequest":       api.DrillRequest{},
		"FenceDeviceRequest": api.FenceDeviceRequest{}, "FenceDeviceResult": api.FenceDeviceResult{},
		"FenceRequest": api.FenceRequest{}, "Idle": api.Idle{}, "Status": api.StatusResponse{}, "Config": api.Config{},
		"CommandRequest": api.CommandRequest{}, "CommandResult": api.CommandResult{}, "WhatIf": api.WhatIf{}, "Plan": api.Plan{}, "Why": api.Why{},
		"History": api.HistoryResponse{}, "Timeline": api.Timeline{}, "EventDetail": api.EventDetail{}, "Blame": history.BlameEntry{}, "Agent": api.Agent{},
		"TokenList": api.TokenList{}, "CreateTokenRequest": api.CreateTokenRequest{}, "CreatedToken": api.CreatedToken{},
		"Permissions": api.Permissions{}, "PermissionChange": api.PermissionChange{}, "PermissionChangeResult": api.PermissionChangeResult{},
		"RevokeTokensRequest": api.RevokeTokensRequest{}, "RevokedTokens": api.RevokedTokens{}, "RotatedToken": api.RotatedToken{},
		"CommandCatalog": api.CommandCatalog{}, "Override": api.Override{},
		"CommandLinesRequest": api.CommandLinesRequest{}, "CommandLines": api.CommandLines{},
	} {
		compareSchema(t, name, doc.Components.Schemas[name].Value, reflect.TypeOf(value), compared)
	}
}

func compareSchema(t *testing.T, at string, schema *openapi3.Schema, goType reflect.Type, compared map[*openapi3.Schema]bool) {
	if anyObject := schema.AdditionalProperties.Has; compared[schema] || anyObject != nil && *anyObject {
		return
	}
	compared[schema] = true
	if goType == reflect.TypeFor[json.RawMessage]() {
		return // only real responses can be validated
	}
	for goType.Kind() == reflect.Pointer {
		goType = goType.Elem()
	}
	want := map[reflect.Kind]string{reflect.String: "string", reflect.Bool: "boolean", reflect.Slice: "array",
		reflect.Array: "array", reflect.Map: "object", reflect.Struct: "object"}[goType.Kind()]
	switch {
	case goType.Implements(reflect.TypeFor[encoding.TextMarshaler]()) && want == "object", goType == reflect.TypeFor[[]byte]():
		want = "string"
	case goType.Kind() == reflect.Interface && schema.Type == nil:
		return // any JSON value
	case want == "":
		want = "integer"
	}
	switch {
	case !schema.Type.Is(want):
		t.Errorf("%s: type = %v, want %s", at, schema.Type, want)
	case want == "array":
		compareSchema(t, at+"[]", schema.Items.Value, goType.Elem(), compared)
	case goType.Kind() == reflect.Map:
		compareSchema(t, at+"{}", schema.AdditionalProperties.Schema.Value, goType.Elem(), compared)
	case want == "object":
		remaining := maps.Clone(schema.Properties)
		for _, field := range reflect.VisibleFields(goType) {
			name, options, _ := strings.Cut(field.Tag.Get("json"), ",")
			if name == "-" || field.Anonymous || !field.IsExported() {
				continue
			} else if name == "" {
				name = field.Name
			}
			if remaining[name] == nil {
				t.Errorf("%s: property %s is not described", at, name)
				continue
			}
			if options != "" && slices.Contains(schema.Required, name) {
				t.Errorf("%s: property %s is described as required, but can be omitted", at, name)
			}
			compareSchema(t, at+"."+name, remaining[name].Value, field.Type, compared)
			delete(remaining, name)
		}
		for name := range remaining {
			t.Errorf("%s: property %s is described, but does not exist", at, name)
		}
	}
}

// openAPIExamples has a request that succeeds for each operation that needs a body, a query or a special path.
var openAPIExamples = map[string]struct{ path, body string }{
	"createSession":        {body: `{"user":"reader","password":"Secret.123"}`},
	"changeCIB":            {body: `{"id":"1","ops":[{"kind":"delete","path":"//x"}]}`},
	"checkCIBChange":       {body: `{"id":"1","ops":[{"kind":"delete","path":"//x"}]}`},
	"runClusterCommand":    {body: `{"do":"stop","component":"pacemaker"}`},
	"refreshResources":     {body: `{"resource":"web","failed":true}`},
	"recordCommand":        {body: `{"command":"pcs cluster stop","invocation":"1","stops":["n2"]}`},
	"acknowledgeIncidents": {body: `{"ids": ["i1"]}`},
	"reportTimerRun":       {body: `{"timer": "a.timer", "invocation": "1"}`},
	"testAlert":            {body: `{"alert": "ops"}`},
	"flushHistory":         {body: `{}`},
	"controlReboot":        {body: `{"do":"abort"}`},
	"armWatchdog":          {body: `{"module":"softdog","timeout_s":15}`},
	"setUpWitness":         {body: `{"cluster":"other"}`},
	"testWitness":          {body: `{"host":"q"}`},
	"controlDrill":         {body: `{"do":"abort"}`},
	"planDrill":            {body: `{"do":"start"}`},
	"fenceNode":            {body: `{"do":"reboot","node":"n2"}`},
	"useFenceDevice":       {body: `{"do":"list","device":"web"}`},
	"probeNetwork":         {body: `{"nodes":["n1"],"round":1}`},
	"repairNode":           {body: `{"do":"open-firewall"}`},
	"inspectDatabase":      {body: `{"resource":"db"}`},
	"checkpointDatabase":   {body: `{"resource":"db"}`},
	"prepareDatabase":      {body: `{"resource":"db","move_aside":true,"system":"7"}`},
	"releaseDatabase":      {body: `{"resource":"db","step":"leave","deletion":{"record":"primary=a"}}`},
	"readFiles":            {body: `{"resource":"web","action":"list"}`},
	"changeFiles":          {body: `{"resource":"web","action":"release","run":"1"}`},
	"planCommand":          {body: `{"command":"resource.disable","params":{"resource_or_tag_ids":["web"]}}`},
	"runCommand":           {body: `{"command":"resource.disable","params":{"resource_or_tag_ids":["web"]},"force":["--force"]}`},
	"getCommandLines":      {body: `{"commands":[{"command":"resource.delete","params":{"resource_id":"web"}}]}`},
	"planNodeLoss":         {body: `{"lost":"n1"}`},
	"createToken":          {body: `{"name":"prometheus","scope":"metrics"}`},
	"revokeTokens":         {body: `{"user":"granter"}`},
	"setPermission":        {body: `{"type":"user","name":"anna","allow":["read"]}`},
	"getReport":            {path: "report?from=0&to=1"},
	"getHistory":           {path: "history?since=1h&kind=change&last=5"},
	"getEvent":             {path: "history/c4?config=1"},
	"explainResource":      {path: "why/web"},
	"getAgent":             {path: "agents/ocf:own:fake"},
}

func TestOpenAPI_ResponsesMatch(t *testing.T) {
	n, restricted := restrictedNode(t)
	n.cluster.history = store.Open(paths.Root(t.TempDir()), history.DefaultLimit)
	for name, script := range map[string]string{"own/fake": fakeAgent, "gpcs/postgresql": "#!/bin/sh\necho '{\"kind\":\"empty\"}'"} {
		agent := n.root.Join("/usr/lib/ocf/resource.d/" + name)
		write(t, agent, script)
		if err := os.Chmod(agent, 0o755); err != nil {
			t.Fatal(err)
		}
	}
	write(t, n.root.CorosyncConf(), "totem {\ncluster_name: c\n}\nnodelist {\nnode {\nname: n1\nnodeid: 1\nring0_addr: 127.0.0.1\n}\n"+
		"node {\nname: n2\nnodeid: 2\nring0_addr: 127.0.0.2\n}\n}\n")
	write(t, n.root.Join("/run/firewalld.pid"), "")
	write(t, n.root.Join("/usr/bin/firewall-cmd"), "#!/bin/sh\n[ $1 != --get-default-zone ] || echo public\n")
	if err := os.Chmod(n.root.Join("/usr/bin/firewall-cmd"), 0o755); err != nil {
		t.Fatal(err)
	}
	addDrillRecord(n.cluster.doc)
	write(t, n.root.Join("/srv/web/index.html"), "hello")
	files.AddRules(n.cluster.doc, "web", filepaths.Include, []string{"/srv/web"})
	doc := n.loadOpenAPI()
	for _, schema := range doc.Components.Schemas { // unlike a client, this test rejects unknown properties
		schema.Value.AdditionalProperties.Has = new(false)
	}
	superuser := testCaller{name: "hacluster", cookie: n.tokens["hacluster"]}
	for _, stopped := range []bool{false, true} {
		if stopped {
			n.cluster.state.Running, n.cluster.doc, n.cluster.err = false, nil, &api.Error{Code: api.CodeNotRunning, Message: "stopped"}
		}
		for route, operation := range operations(doc) {
			if stopped && operation.OperationID == "waitIdle" { // the fake cluster would never become idle
				continue
			}
			for _, c := range []testCaller{superuser, restricted, {name: "no permission", cookie: n.tokens["nobody"]}, {name: "anonymous"}} {
				status := n.validateExchange(doc, route, operation, c)
				if c == superuser && !stopped && status != http.StatusOK {
					t.Errorf("%s: status = %d, want 200; add a request to openAPIExamples", route, status)
				}
			}
		}
	}
}

// validateExchange sends the example request of an operation, and validates both the request and the response.
func (n *accessNode) validateExchange(doc *openapi3.T, route string, operation *openapi3.Operation, c testCaller) (status int) {
	method, pattern, _ := strings.Cut(route, " ")
	example, path := openAPIExamples[operation.OperationID], pattern
	if example.path != "" {
		path = nativePrefix + example.path
	}
	r := httptest.NewRequest(method, path, strings.NewReader(example.body))
	r.Header.Set("Content-Type", "application/json")
	last := r.URL.Path[strings.LastIndex(r.URL.Path, "/")+1:]
	request := &openapi3filter.RequestValidationInput{Request: r, PathParams: map[string]string{"id": last, "agent": last},
		Route:   &routers.Route{Spec: doc, Path: pattern, PathItem: doc.Paths.Value(pattern), Method: method, Operation: operation},
		Options: &openapi3filter.Options{AuthenticationFunc: openapi3filter.NoopAuthenticationFunc}}
	if err := openapi3filter.ValidateRequest(n.t.Context(), request); err != nil {
		n.t.Errorf("%s: invalid example request: %v", route, err)
	}
	w := n.do(c, method, path, example.body)
	kind, _, _ := strings.Cut(w.Header().Get("Content-Type"), ";")
	if response := operation.Responses.Status(w.Code); response == nil || response.Value.Content.Get(kind) == nil {
		n.t.Errorf("%s by %s: status %d with %s is not described", route, c.name, w.Code, kind)
	}
	err := openapi3filter.ValidateResponse(n.t.Context(), &openapi3filter.ResponseValidationInput{RequestValidationInput: request,
		Status: w.Code, Header: w.Header(), Body: io.NopCloser(w.Body),
		Options: &openapi3filter.Options{ExcludeResponseBody: kind != "application/json"}})
	if err != nil {
		n.t.Errorf("%s by %s: %.600s", route, c.name, err)
	}
	return w.Code
}
