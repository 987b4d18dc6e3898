package server

import (
	"cmp"
	"compress/gzip"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"gpcs/internal/admin/command"
	"gpcs/internal/admin/command/configcmd"
	"gpcs/internal/admin/command/resourcecmd"
	"gpcs/internal/api"
	"gpcs/internal/auth"
	"gpcs/internal/base/report"
	"gpcs/internal/cib"
	"gpcs/internal/cib/txn"
	"gpcs/internal/cli"
	"gpcs/internal/cli/console"
	"gpcs/internal/server/core"
	"gpcs/internal/server/library"
	"gpcs/internal/server/static"
)

// planted matches the secrets that plantSecrets stores. Some are ordinary words, which only their field identifies.
var planted = regexp.MustCompile(`Tulip-\d+|tulip[a-z]+`)

// quotesSecrets is a message that quotes planted secrets in several ways.
const quotesSecrets = "login with Tulip-1 failed: passwd=tulipone, postgres://app:tulipurl@db, 'https://chat.example/tuliphook'"

// plantSecrets returns sampleCIB with a secret in each place that can hold one.
func plantSecrets(t *testing.T) *cib.Document {
	count := 0
	set := func(tag string, pairs ...string) string {
		count++
		text := fmt.Sprintf(`<%s id="set%d">`, tag, count)
		for i, pair := range pairs {
			name, value, _ := strings.Cut(pair, "=")
			text += fmt.Sprintf(`<nvpair id="set%d-%d" name="%s" value="%s"/>`, count, i, name, value)
		}
		return text + "</" + tag + ">"
	}
	const instance, meta = "instance_attributes", "meta_attributes"
	doc, err := cib.Parse([]byte(strings.NewReplacer(
		"ACL", `<nvpair id="o2" name="cloud-token" value="tulipproperty"/>`,
		`<node id="1" uname="n1"/>`, `<node id="1" uname="n1">`+set(instance, "ipmi_password=tulipnode")+`</node>`,
		`type="IPaddr2"/>`, `type="IPaddr2">`+set(instance, "password=Tulip-1", "passwd=tulipone", "url=postgres://app:tulipurl@db",
			"arguments=-x Tulip-1")+set(meta, "api_key=tulipmeta")+`<operations><op id="op1" name="monitor" interval="10s">`+
			set(instance, "secret=tulipop")+`</op></operations></primitive>`+
			`<primitive id="power" class="stonith" type="fence_x">`+set(instance, "community=tulipfence")+`</primitive>`,
		"</constraints>", `<rsc_location id="by-rule" rsc="ip"><rule id="rule1" score="1">`+
			`<expression id="e1" attribute="site_token" operation="eq" value="tuliprule"/></rule></rsc_location></constraints>`+
			`<rsc_defaults>`+set(meta, "password=tulipdefault")+`</rsc_defaults><op_defaults>`+set(meta, "password=tulipopdefault")+`</op_defaults>`+
			`<alerts><alert id="a" path="/bin/true">`+set(instance, "api_token=tulipalert")+
			`<recipient id="i" value="https://chat.example/tuliphook">`+set(instance, "password=tuliprecipient")+`</recipient></alert></alerts>`,
		`<nvpair id="f1"`, `<nvpair id="f0" name="session_token" value="tuliptransient"/><nvpair id="f1"`,
		"port in use", "cannot log in with tulipone or Tulip-1",
	).Replace(sampleCIB)))
	if err != nil {
		t.Fatal(err)
	}
	return doc
}

// indiscreetCluster refuses every change with a message that quotes secrets.
type indiscreetCluster struct{ Cluster }

var errIndiscreet = errors.New(quotesSecrets)

func (indiscreetCluster) Submit(context.Context, txn.Request) (cib.Version, error) {
	return cib.Version{}, errIndiscreet
}
func (indiscreetCluster) Do(context.Context, api.ClusterCommand) error      { return errIndiscreet }
func (indiscreetCluster) Refresh(context.Context, api.RefreshRequest) error { return errIndiscreet }
func (indiscreetCluster) Fence(context.Context, api.FenceRequest) error     { return errIndiscreet }

// newSecretsNode returns a node with planted secrets, its server, and the session and the token of hacluster.
func newSecretsNode(t *testing.T) (n *accessNode, s *Server, session, token testCaller) {
	n = newAccessNode(t)
	n.cluster.doc = plantSecrets(t)
	n.recordHistory()
	n.cluster.state.Warnings = []string{quotesSecrets}
	n.cluster.state.Private = map[string]map[string]string{"1": {"session_token": "tuliptransient"}}
	if uid := os.Getuid(); uid != 0 { // the worker connects to the local socket
		passwd, _ := os.ReadFile(n.root.Join("/etc/passwd"))
		write(t, n.root.Join("/etc/passwd"), strings.Replace(string(passwd), ":1000:", fmt.Sprintf(":%d:", uid), 1))
	}
	options := n.options
	options.Cluster, options.Program = indiscreetCluster{n.cluster}, n.runIndiscreetWorker
	s = New(options)
	n.handler = s.Handler()
	login := n.do(testCaller{}, "POST", api.PathSession, `{"user":"hacluster","password":"Secret.123"}`)
	session.cookie, _, _ = strings.Cut(login.Header().Get("Set-Cookie"), ";")
	return n, s, session, testCaller{cookie: n.tokens["hacluster"]}
}

// runIndiscreetWorker runs the real worker for the jobs that only read the configuration or plan an edit of it. It
// responds to every other job with secrets in all parts of the result.
func (n *accessNode) runIndiscreetWorker(ctx context.Context, run Invocation) (Output, error) {
	job, err := command.DecodeJob([]byte(run.Stdin))
	if err != nil {
		return Output{}, err
	}
	real := job.Preview && command.IsConfigEdit(job.Request)
	switch job.Request.(type) {
	case configcmd.ReadConfig, resourcecmd.ReadDefaults, configcmd.ExportConfig, resourcecmd.ListFailures, resourcecmd.ResourceRelations:
		real = true
	}
	var out, stderr strings.Builder
	if real {
		code := cli.Main(ctx, console.Env{Stdin: strings.NewReader(run.Stdin), Stdout: &out, Stderr: &stderr, Root: n.root, Socket: n.unix}, run.Args)
		return Output{Stdout: out.String(), Stderr: stderr.String(), Code: code}, nil
	}
	err = json.NewEncoder(&out).Encode(command.Result{
		Reports: report.List{report.NewWarning("", quotesSecrets).With(report.Payload{"passwd": "tulipone"})},
		Plan:    &api.Plan{Warnings: []string{quotesSecrets}},
		Data:    json.RawMessage(`[{"name":"new_password","value":"tulipnew"}]`)})
	return Output{Stdout: out.String()}, err
}

func TestSecrets_NoRouteRevealsThemToASession(t *testing.T) {
	n, s, session, _ := newSecretsNode(t)
	var served []string
	for _, route := range s.routeTable() {
		if !route.Session || slices.Contains(route.Methods, http.MethodDelete) { // DELETE ends the session
			continue
		}
		for _, method := range []string{"GET", "POST"} {
			if route.Methods != nil && !slices.Contains(route.Methods, method) {
				continue
			}
			for _, id := range []string{"ip", "web", "n1", "c5"} {
				path := examplePath(strings.ReplaceAll(route.Pattern, "{id}", id))
				if method == "GET" || !strings.HasPrefix(path, "/api/gpcs/") { // native changes refuse a query
					path += "?from=0&to=1&id=" + id
				}
				w := n.do(session, method, path, "{}")
				if found := planted.FindAllString(w.Body.String(), 3); found != nil {
					t.Errorf("%s %s reveals %v", method, path, found)
				}
				if strings.Contains(w.Body.String(), "******") {
					served = append(served, route.Pattern)
				}
			}
		}
	}
	for _, pattern := range []string{api.PathState, api.PathStatus, api.PathConfig, api.PathWhy, api.PathBlame, api.PathEventDetail,
		api.PathReport, api.PathRefresh, "/managec/{cluster}/cluster_status"} {
		if !slices.Contains(served, pattern) {
			t.Errorf("%s has no masked secret, so it was not tested", pattern)
		}
	}
}

// A handler that is added later is masked too, whether it writes JSON or text, streams, or sends a cached response.
func TestSecrets_EveryHandlerIsMaskedForASession(t *testing.T) {
	n, s, session, _ := newSecretsNode(t)
	text, _ := json.Marshal(map[string]any{"text": quotesSecrets, "options": map[string]string{"community": "tulipfence"}})
	for name, handle := range map[string]http.HandlerFunc{
		"text":   func(w http.ResponseWriter, _ *http.Request) { core.WriteText(w, http.StatusBadRequest, quotesSecrets) },
		"JSON":   func(w http.ResponseWriter, _ *http.Request) { core.WriteText(w, http.StatusOK, string(text)) },
		"cached": static.NewResponse("application/json", text, gzip.BestSpeed).Send,
		"stream": func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set("Content-Type", core.EventStreamType)
			for range 2 {
				fmt.Fprintf(w, "event: x\ndata: %s\n\n", text)
				_ = http.NewResponseController(w).Flush()
			}
		},
	} {
		for _, route := range s.routeTable() {
			if route.Handle = core.IgnoringUser(handle); !route.Session {
				continue
			}
			n.handler = http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				r.Header.Set("Accept-Encoding", "gzip")
				s.backend.Protect(route)(w, r)
			})
			if body := n.do(session, "GET", "/", "").Body.String(); planted.MatchString(body) || !strings.Contains(body, "login with ****** failed") {
				t.Errorf("%s response of %s = %q, want the message with its secrets masked", name, route.Pattern, body)
			}
		}
	}
}

func TestSecrets_NoCommandRevealsThemToASession(t *testing.T) {
	n, _, session, token := newSecretsNode(t)
	examples, err := os.ReadFile("library/testdata/requests.txt")
	if err != nil {
		t.Fatal(err)
	}
	params := map[string]string{}
	for line := range strings.Lines(string(examples)) {
		sent, _, _ := strings.Cut(line, " => ")
		name, text, _ := strings.Cut(sent, " ")
		params[name] = cmp.Or(params[name], text)
	}
	params["resource.update"] = `{"resource_id":"ip","instance_attributes":{"passwd":"tulipnext"}}`
	params["alert.add_recipient"] = `{"alert_id":"a","recipient_value":"https://chat.example/tuliphook","instance_attribute_dict":{},"meta_attribute_dict":{}}`
	var secretForTokens []string
	for _, c := range library.Commands() {
		given := cmp.Or(params[c.Name], "{}")
		native := fmt.Sprintf(`{"command":%q,"params":%s}`, c.Name, given)
		for path, body := range map[string]string{api.PathDo: native, api.PathPlan: native, "/managec/c/api/v1/" + c.PathV1: given} {
			if found := planted.FindAllString(n.do(session, "POST", path, body).Body.String(), 3); found != nil {
				t.Errorf("%s through %s reveals %v", c.Name, path, found)
			}
		}
		if c.Need == auth.Read && planted.MatchString(n.do(token, "POST", api.PathDo, native).Body.String()) {
			secretForTokens = append(secretForTokens, c.Name)
		}
	}
	for _, name := range []string{"resource.get_configured_resources", "alert.get_config_dto", "node.get_config_dto",
		"constraint.get_config", "cluster_property.get_properties"} {
		if !slices.Contains(secretForTokens, name) {
			t.Errorf("%s shows no secret to a token either, so it was not tested", name)
		}
	}
}

func TestSecrets_HeuristicsAreMaskedForASession(t *testing.T) {
	n, _, session, token := newSecretsNode(t)
	const query = `{"command":"cluster.get_corosync_conf_struct","params":{}}`
	n.do(session, "POST", api.PathDo, query) // the filter is cached, and must notice the new file
	write(t, n.root.CorosyncConf(), "totem {\ncluster_name: c\n}\nquorum {\ndevice {\nmodel: net\nheuristics {\n"+
		"exec_db: /bin/check --password=tulipcheck http://u:tuliplink@h/\n}\n}\n}\n")
	const want = "/bin/check --password=******"
	if body := n.do(session, "POST", api.PathDo, query).Body.String(); planted.MatchString(body) || !strings.Contains(body, want) {
		t.Errorf("response to a session = %s, want %q and no password", body, want)
	}
	if body := n.do(token, "POST", api.PathDo, query).Body.String(); !strings.Contains(body, "tulipcheck") {
		t.Errorf("response to a token = %s, want the whole command", body)
	}
}

func TestSecrets_ASessionCannotStoreAMaskedValue(t *testing.T) {
	n, _, session, token := newSecretsNode(t)
	const refusal = "stands for a hidden password"
	const update = `{"resource_id":"ip","instance_attributes":{"url":"postgres://app:******@db2/x"}}`
	for name, params := range map[string]string{
		"resource.update":        update,
		"batch":                  `{"steps":[{"command":"resource.update","params":` + update + `}]}`,
		"quorum.update_device":   `{"heuristics_options":{"exec_db":"/bin/check --password=******"}}`,
		"alert.update_recipient": `{"recipient_id":"i","recipient_value":"https://chat.example/******","instance_attribute_dict":{},"meta_attribute_dict":{}}`,
	} {
		native := fmt.Sprintf(`{"command":%q,"params":%s}`, name, params)
		requests := map[string]string{api.PathDo: native, api.PathPlan: native}
		if c, _ := library.Find(name); c.PathV1 != "" {
			requests["/managec/c/api/v1/"+c.PathV1] = params
		}
		for path, body := range requests {
			if got := n.do(session, "POST", path, body).Body.String(); !strings.Contains(got, refusal) {
				t.Errorf("%s through %s = %s, want a refusal", name, path, got)
			}
		}
		if got := n.do(token, "POST", api.PathDo, native).Body.String(); strings.Contains(got, refusal) {
			t.Errorf("%s with a token = %s, want no refusal, because a token gets no masked values", name, got)
		}
	}
}

// docs/operate/security.md relies on this: masking does not keep a secret from a user who may read the CIB.
func TestSecrets_AReaderCanGetThemWithAToken(t *testing.T) {
	n, _, _, _ := newSecretsNode(t)
	if body := n.do(testCaller{cookie: n.tokens["reader"]}, "GET", api.PathCIB, "").Body.String(); !strings.Contains(body, "tulipfence") {
		t.Errorf("the CIB for a reader's token = %.200s, want it to contain the passwords", body)
	}
}
