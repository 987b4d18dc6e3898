package server

import (
	"encoding/json"
	"net/http"
	"strings"
	"testing"

	"gpcs/internal/admin/command"
	"gpcs/internal/api"
	"gpcs/internal/base/report"
	"gpcs/internal/cib"
)

// postJSON sends a POST request with a JSON body.
func (n *node) postJSON(path, body, token string) (int, string) {
	n.t.Helper()
	return n.raw(http.MethodPost, path, strings.NewReader(body), "application/json", token)
}

func TestPlan_PreviewsCommand(t *testing.T) {
	n := startSampleNode(t, false)
	n.program.result = command.Result{Plan: &api.Plan{Version: "0.5", Diff: []string{"+ x"}, Warnings: []string{"it is slow"}}}
	const request = `{"command":"resource.disable","params":{"resource_or_tag_ids":["web"]},"force":["--force"]}`
	code, text := n.postJSON(api.PathPlan, request, n.token)
	var plan api.Plan
	if err := json.Unmarshal([]byte(text), &plan); err != nil || code != http.StatusOK || plan.Version != "0.5" ||
		plan.Diff[0] != "+ x" || len(plan.Warnings) != 1 {
		t.Errorf("plan = %d %s, want 200 and the worker's plan", code, text)
	}
	if run := n.program.last(); !n.program.lastJob().Preview || n.program.lastLine() != "-- resource disable web" || run.User.Name != "hacluster" {
		t.Errorf("ran %+v, want a preview as hacluster", run)
	}
	for body, want := range map[string]string{
		`{"command":"fencing_topology.verify"}`: "cannot be planned",
		`{"command":"resource.explode"}`:        "unknown command 'resource.explode'",
		`{"command":"cluster.setup"}`:           "cannot be planned",
		`{"command":"resource.disable"}`:        `missing value for field`,
		`{"command":"resource.disable","params":{"resource_or_tag_ids":["web"]},"force":["--corosync_conf=/etc/shadow"]}`: "invalid force option",
	} {
		if code, text := n.postJSON(api.PathPlan, body, n.token); code != http.StatusBadRequest || !strings.Contains(text, want) {
			t.Errorf("plan %s = %d %s, want 400 and %q", body, code, text, want)
		}
	}
}

func TestPlanAndDo_DescribeErrorsWithFields(t *testing.T) {
	n := startSampleNode(t, false)
	n.program.result = command.Result{Reports: report.List{
		report.NewError("X", "'web' is odd, use --force to override").With(report.Payload{"id": "web"}).At("Step 2: ", "batch_step", 2),
		report.NewError("X", "it is invalid").With(report.Payload{"option_names": []string{"passwd"}, "option_value": "hunter2"}).At("f: ", "line", 4)}}
	for _, c := range []struct{ path, params, want string }{
		{api.PathDo, `["web"]`, `"force":"--force","message":"'web' is odd","step":2,"value":"web"}`},
		{api.PathDo, `["web"]`, `{"text":"f: it is invalid","message":"it is invalid","line":4,"name":"passwd"}`},
		{api.PathDo, `[]`, `"message":"Enter a value for 'Resources'","name":"resource_or_tag_ids"}`},
		{api.PathPlan, `true`, `"message":"The value of 'Resources' is not valid","name":"resource_or_tag_ids"}`},
	} {
		_, text := n.postJSON(c.path, `{"command":"resource.disable","params":{"resource_or_tag_ids":`+c.params+`}}`, n.token)
		if !strings.Contains(text, c.want) {
			t.Errorf("POST %s with %s = %s, want %s", c.path, c.params, text, c.want)
		}
	}
}

func TestDo_RunsCommand(t *testing.T) {
	n := startSampleNode(t, false)
	n.program.result = command.Result{Reports: report.List{report.NewInfo("X", "web was disabled")}}
	const request = `{"command":"resource.disable","params":{"resource_or_tag_ids":["web"]},"reason":"it is -- slow","version":"0.5"}`
	if code, text := n.postJSON(api.PathDo, request, n.token); code != http.StatusOK || text != `{"ok":true,"lines":["web was disabled"]}` {
		t.Errorf("do = %d %s, want 200 and the worker's report", code, text)
	}
	if job := n.program.lastJob(); job.Reason != "it is -- slow" || job.Version != "0.5" || n.program.lastLine() != "-- resource disable web" {
		t.Errorf("job = %+v, want the command with its reason and version", job)
	}
	n.program.result = command.Result{Data: []byte(`"nodes: {}"`)}
	if _, text := n.postJSON(api.PathDo, `{"command":"config.export"}`, n.token); text != `{"ok":true,"lines":[],"result":"nodes: {}"}` {
		t.Errorf("do of a query = %s, want its result", text)
	}
	n.program.result = command.Result{Reports: report.List{report.Stop(command.CodeVersionConflict, "changed")}}
	if code, text := n.postJSON(api.PathDo, request, n.token); code != http.StatusConflict {
		t.Errorf("response to a conflict at the write = %d %s, want 409", code, text)
	}
	n.program.result = command.Result{Reports: report.List{report.NewError("", "no quorum")}}
	if code, text := n.postJSON(api.PathDo, request, n.token); code != http.StatusOK || text != `{"ok":false,"lines":["no quorum"],"errors":[{"text":"no quorum"}]}` {
		t.Errorf("failing command = %d %s, want 200 with ok false", code, text)
	}
	n.program.runs = nil
	n.cluster.doc = n.cluster.doc.Copy()
	n.cluster.doc.SetVersion(cib.Version{Epoch: 6})
	if code, text := n.postJSON(api.PathDo, request, n.token); code != http.StatusConflict ||
		!strings.Contains(text, "expected version 0.5, found 0.6") || len(n.program.runs) > 0 {
		t.Errorf("do with an outdated version = %d %s, want 409 and nothing run", code, text)
	}
}

// A read-only user can plan a command but not run it. A plan omits the resources that ACLs hide from the user.
func TestDo_ChecksPermissionsAndACLs(t *testing.T) {
	n := startSampleNode(t, true)
	tokens := n.createUserPerLevel()
	for _, c := range []struct {
		user, path, command string
		code                int
	}{
		{"none", api.PathPlan, "resource.disable", 403}, {"read", api.PathPlan, "resource.disable", 200}, {"read", api.PathDo, "resource.disable", 403},
		{"write", api.PathDo, "resource.disable", 200}, {"write", api.PathDo, "stonith.fence", 403}, {"full", api.PathDo, "stonith.fence", 200},
		{"full", api.PathPlan, "history.undo", 403}, {"hacluster", api.PathPlan, "history.undo", 200},
	} {
		n.program.runs = nil
		params := map[string]string{"resource.disable": `{"resource_or_tag_ids":["web"]}`, "stonith.fence": `{"node":"n1"}`, "history.undo": `{}`}[c.command]
		code, text := n.postJSON(c.path, `{"command":"`+c.command+`","params":`+params+`}`, tokens[c.user])
		if code != c.code || (len(n.program.runs) > 0) != (code == 200) || code == 200 && n.program.last().User.Name != c.user {
			t.Errorf("case %+v: got %d %s after %d invocations", c, code, text, len(n.program.runs))
		}
	}
	if _, text := n.postJSON(api.PathDo, `{"command":"history.undo","params":{}}`, tokens["full"]); !strings.Contains(text, `"ok":false`) {
		t.Errorf("undo by an ACL-restricted user = %s, want a failure", text)
	}
	code, text := n.postJSON(api.PathWhatIf, `{"lost":"n1"}`, tokens["read"])
	if code != 200 || strings.Contains(text, "hidden") || !strings.Contains(text, "ip would move from n1 to n2") &&
		!strings.Contains(text, "ip would start on n2") {
		t.Errorf("whatif by an ACL-restricted user = %d %s, want a plan for ip without hidden", code, text)
	}
	if code, text := n.postJSON(api.PathWhatIf, `{"lost":"n9"}`, n.token); code != http.StatusNotFound {
		t.Errorf("whatif for an unknown node = %d %s, want 404", code, text)
	}
}

// An export must not lack the parts that ACLs hide, because applying it with --prune would delete them.
func TestGetCIB_WholeConfiguration(t *testing.T) {
	n := startSampleNode(t, true)
	reader := n.createUserPerLevel()["read"]
	if code, text := n.request("GET", api.PathCIB+"?whole=1", nil, reader); code != http.StatusForbidden || !strings.Contains(text, "hide a part") {
		t.Errorf("a user with a deny rule got %d %.100s, want a refusal", code, text)
	}
	n.cluster.doc = n.cluster.doc.Copy()
	for _, rule := range n.cluster.doc.Root().FindElements("//acl_permission[@kind='deny']") {
		rule.Parent().RemoveChild(rule)
	}
	if code, text := n.request("GET", api.PathCIB+"?whole=1", nil, reader); code != http.StatusOK || !strings.Contains(text, `id="hidden"`) {
		t.Errorf("a user who may read everything got %d %.100s, want the CIB", code, text)
	}
}

func TestCommandLines(t *testing.T) {
	n := startSampleNode(t, false)
	const remove = `{"command":"resource.delete","params":{"resource_id":"web"}}`
	for _, c := range []struct {
		commands string
		code     int
		want     string
	}{
		{remove + `,{"command":"sbd.get_config"}`, http.StatusOK, `{"lines":["pcs resource delete web",""]}`},
		{`{"command":"stonith.update","params":{"stonith_id":"f","instance_attributes":{"password":"Secret.1"}}}`, http.StatusOK, "password=***"},
		{`{"command":"resource.nothing"}`, http.StatusBadRequest, "unknown command"},
		{strings.Repeat(remove+",", api.MaxCommandLines) + remove, http.StatusBadRequest, "the limit is 200"},
	} {
		code, text := n.postJSON(api.PathCommandLines, `{"commands":[`+c.commands+`]}`, n.token)
		if code != c.code || !strings.Contains(text, c.want) || len(n.program.runs) > 0 {
			t.Errorf("%.100s = %d %s after %d invocations, want %d %s without any", c.commands, code, text, len(n.program.runs), c.code, c.want)
		}
	}
}
