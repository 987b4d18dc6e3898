package server

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"gpcs/internal/admin/command"
	"gpcs/internal/agent/metadata"
	"gpcs/internal/base/report"
	"gpcs/internal/server/library"
	"gpcs/internal/server/pcsd"
	"gpcs/test/testutil/wait"
)

func (n *node) v2(name, params string) library.TaskStatus {
	n.t.Helper()
	body := fmt.Sprintf(`{"command_name":%q,"params":%s,"options":{}}`, name, params)
	code, text := n.raw("POST", "/api/v2/task/run", strings.NewReader(body), "application/json", n.token)
	var dto library.TaskStatus
	if err := json.Unmarshal([]byte(text), &dto); err != nil || code != 200 {
		n.t.Fatalf("%s = %d %s, want 200 and a task", name, code, text)
	}
	return dto
}

func (n *node) v1(path, params string) string {
	n.t.Helper()
	code, text := n.raw("POST", "/api/v1/"+path, strings.NewReader(params), "", n.token)
	var a pcsd.ResponseV1
	if err := json.Unmarshal([]byte(text), &a); err != nil || code != 200 {
		n.t.Fatalf("%s = %d %s, want 200 and an API v1 response", path, code, text)
	}
	return a.Status
}

// Invalid parameters are reported with pcsd's messages, and the command does not run.
func TestAPIv2_RejectsInvalidParameters(t *testing.T) {
	n := start(t, nil)
	n.reuseConnections()
	n.token = n.login("hacluster")
	for params, want := range map[string]string{
		`{}`:                                   `missing value for field "role_id"`,
		`{"role_id":"a"}`:                      `missing value for field "target_id"`,
		`{"role_id":"a","x":1}`:                `can not match "x" to any data class field`,
		`{"role_id":{},"target_id":"u"}`:       `wrong value type for field "role_id" - should be "str"`,
		`{"role_id":"","target_id":"u"}`:       `field "role_id" is empty`,
		`{"role_id":"a","target_id":"\u0000"}`: `wrong value type for field "target_id" - should be "str"`,
	} {
		dto := n.v2("acl.assign_role_to_target", params)
		if dto.Finish != library.Fail || len(dto.Reports) != 1 || dto.Reports[0].Message.Code != "COMMAND_INVALID_PAYLOAD" ||
			dto.Reports[0].Message.Message != "Invalid command payload: "+want {
			t.Errorf("parameters %s: task = %+v, want the error %q", params, dto, want)
		}
	}
	if len(n.program.runs) > 0 {
		t.Errorf("invocations = %v, want none", n.program.runs)
	}
}

func TestAPIv2_ReportsHaveCodesAndPayloads(t *testing.T) {
	n := start(t, nil)
	n.token = n.login("hacluster")
	n.program.result = command.Result{Reports: report.List{
		report.NewWarning("", "no code"),
		report.NewOverridable("ID_NOT_FOUND", "no 'x'", report.Force, false).With(report.Payload{"id": "x"}),
		{Severity: report.Info, Code: "DONE", Text: "done", Node: "n1"},
	}}
	dto := n.v2("resource.enable", `{"resource_or_tag_ids":["x"]}`)
	got, err := json.Marshal(dto.Reports)
	want := `[{"severity":{"level":"WARNING","force_code":null},"message":{"code":"COMMAND_SAID","message":"no code","payload":{}},"context":null},` +
		`{"severity":{"level":"ERROR","force_code":"FORCE"},"message":{"code":"ID_NOT_FOUND","message":"no 'x'","payload":{"id":"x"}},"context":null},` +
		`{"severity":{"level":"INFO","force_code":null},"message":{"code":"DONE","message":"done","payload":{}},"context":{"node":"n1"}}]`
	if err != nil || dto.Finish != library.Fail || string(got) != want {
		t.Errorf("task ended with %s and reports %s, want FAIL and %s", dto.Finish, got, want)
	}
	n.program.result = command.Result{Data: []byte(`["ocf"]`)}
	if got := n.v1("resource-agent-list-standards/v1", "{}"); got != "success" {
		t.Errorf("status of a query = %s, want success", got)
	}
	n.program.err = errors.New("no such program")
	if got := n.v2("resource.enable", `{"resource_or_tag_ids":["x"]}`).Finish; got != library.Exception {
		t.Errorf("task without a worker ended with %s, want %s", got, library.Exception)
	}
}

func TestAPIv2_ParametersAreNotArguments(t *testing.T) {
	n := start(t, nil)
	n.token = n.login("hacluster")
	task := n.v2("stonith.update", `{"stonith_id":"f","instance_attributes":{"password":"Tulip"}}`)
	if shown := fmt.Sprint(task.Command.Params); strings.Contains(shown, "Tulip") || !strings.Contains(shown, "stonith_id:f") {
		t.Errorf("the task shows the parameters %s, want them without the password", shown)
	}
	if run := n.program.last(); !slices.Equal(run.Args, []string{command.WorkerFlag}) || !strings.Contains(run.Stdin, "Tulip") {
		t.Errorf("worker got arguments %q and input %s, want the password in the input only", run.Args, run.Stdin)
	}
}

// lastJob returns the job that was last sent to a worker, or a zero job.
func (f *fakeProgram) lastJob() command.Job {
	job, _ := command.DecodeJob([]byte(f.last().Stdin))
	return job
}

// lastLine returns the command line that describes the last job, or "".
func (f *fakeProgram) lastLine() string {
	if described, ok := command.LineOf(f.lastJob().Request); ok {
		return strings.Join(described.Argv(), " ")
	}
	return ""
}

// Only hacluster may run a task as another user.
func TestAPIv2_EffectiveUser(t *testing.T) {
	n := start(t, nil)
	body := func(user string) string {
		return `{"command_name":"fencing_topology.verify","params":{},"options":{"request_timeout":7,"effective_username":"` + user +
			`","effective_groups":["haclient"]}}`
	}
	for _, c := range []struct{ who, as, runs string }{{"hacluster", "joe", "joe"}, {"hacluster", "jürgen b;c", "jürgen b;c"},
		{"amy", "hacluster", "amy"}, {"hacluster", "hacluster", "hacluster"}} {
		n.token = n.login(c.who)
		code, text := n.raw("POST", "/api/v2/task/run", strings.NewReader(body(c.as)), "application/json", n.token)
		run := n.program.last()
		if code != 200 || run.User.Name != c.runs || n.program.lastJob().RequestTimeout != 7*time.Second {
			t.Errorf("%s as %s = %d %s and ran %+v, want a run as %s with a 7 s timeout", c.who, c.as, code, text, run, c.runs)
		}
	}
	for _, user := range []string{``, `\n`} {
		if code, text := n.raw("POST", "/api/v2/task/run", strings.NewReader(body(user)), "application/json", n.token); code != 400 {
			t.Errorf("task as user %q = %d %s, want 400", user, code, text)
		}
	}
}

func TestAPIv2_TasksAreVisibleOnlyToOwner(t *testing.T) {
	n := start(t, nil)
	n.program.hold = make(chan struct{})
	amy, super := n.login("amy"), n.login("hacluster")
	post := func(verb, body, token string) (int, string) {
		return n.raw("POST", "/api/v2/task/"+verb, strings.NewReader(body), "application/json", token)
	}
	create := func() string {
		_, text := post("create", `{"command_name":"fencing_topology.verify","params":{},"options":{}}`, amy)
		var k struct {
			Ident string `json:"task_ident"`
		}
		if err := json.Unmarshal([]byte(text), &k); err != nil || len(k.Ident) != 36 {
			t.Fatalf("create task = %s, %v, want a task ID", text, err)
		}
		return k.Ident
	}
	result := func(id, token string) (int, library.TaskStatus) {
		code, text := n.raw("GET", "/api/v2/task/result?task_ident="+id, nil, "", token)
		var dto library.TaskStatus
		_ = json.Unmarshal([]byte(text), &dto) // an error response leaves the status empty
		return code, dto
	}
	one, two := create(), create()
	if code, dto := result(one, amy); code != 200 || dto.State != "EXECUTED" || dto.Finish != "UNFINISHED" || dto.Killed != nil {
		t.Errorf("result = %d %+v, want a running task", code, dto)
	}
	if code, _ := result(one, super); code != 404 {
		t.Errorf("result of another user's task = %d, want 404", code)
	}
	if code, _ := post("kill", `{"task_ident":"`+one+`"}`, super); code != 404 {
		t.Errorf("kill of another user's task = %d, want 404", code)
	}
	if code, text := post("kill", `{"task_ident":"`+one+`"}`, amy); code != 200 || text != "" {
		t.Errorf("kill = %d %s, want 200 and an empty body", code, text)
	}
	close(n.program.hold)
	for id, want := range map[string]string{one: "KILL", two: library.Success} {
		wait.Until(t, "the task to finish", func() bool { _, dto := result(id, amy); return dto.State == "FINISHED" })
		if _, dto := result(id, amy); dto.Finish != want {
			t.Errorf("task = %+v, want finish type %s", dto, want)
		}
	}
}

const fakeAgent = `#!/bin/sh
[ "$1" = meta-data ] || exit 3
echo '<resource-agent name="fake"><version>1.0</version><longdesc>Long.</longdesc><shortdesc>Short</shortdesc><parameters>
<parameter name="ip" unique="1" required="1"><longdesc>L</longdesc><shortdesc>S</shortdesc><content type="string"/></parameter>
<parameter name="mask"><content type="integer" default="24"/></parameter></parameters>
<actions><action name="monitor" timeout="20s" interval="10s" depth="0"/></actions></resource-agent>'
`

func TestAPIv2_AgentMetadata(t *testing.T) {
	n := start(t, nil)
	n.token = n.login("hacluster")
	path := n.root.Join("/usr/lib/ocf/resource.d/own/fake")
	write(t, path, fakeAgent)
	if err := os.Chmod(path, 0o755); err != nil {
		t.Fatal(err)
	}
	const name = `{"provider":"own","standard":"ocf","type":"fake"}`
	want := func(command, params, result string) {
		t.Helper()
		dto := n.v2(command, params)
		if got, err := json.Marshal(dto.Result); err != nil || string(got) != result {
			t.Errorf("%s = %s with reports %+v, want\n%s", command, got, dto.Reports, result)
		}
	}
	list, err := json.Marshal(n.v2("resource_agent.get_agents_list", "{}").Result)
	if builtIn := `{"provider":"heartbeat","standard":"ocf","type":"IPaddr2"}`; err != nil ||
		!strings.Contains(string(list), name) || !strings.Contains(string(list), builtIn) {
		t.Errorf("agents = %s, %v, want the installed and the built-in agents", list, err)
	}
	const rest = `"advanced":false,"default":%s,"deprecated":false,"deprecated_by":[],"deprecated_desc":null,"enum_values":null,"longdesc":%s,"name":"%s",` +
		`"reloadable":%v,"required":%v,"shortdesc":%s,"type":"%s","unique_group":%s`
	want("resource_agent.get_agent_metadata", `{"agent_name":`+name+`}`, `{"actions":[{"automatic":false,"depth":"0","interval":"10s","name":"monitor",`+
		`"on_target":false,"role":null,"start_delay":null,"timeout":"20s"}],"longdesc":"Long.","name":`+name+`,"parameters":[{`+
		fmt.Sprintf(rest, "null", `"L"`, "ip", true, true, `"S"`, "string", `"`+metadata.ImplicitGroupPrefix+`ip"`)+`},{`+
		fmt.Sprintf(rest, `"24"`, "null", "mask", false, false, "null", "integer", "null")+`}],"shortdesc":"Short"}`)
	for params, code := range map[string]string{`{"agent_name":{"standard":"ocf","provider":"own","type":"nope"}}`: "UNABLE_TO_GET_AGENT_METADATA",
		`{"agent_name":"ocf:own:fake"}`:                                   "COMMAND_INVALID_PAYLOAD",
		`{"agent_name":{"standard":"ocf","provider":"..","type":"../x"}}`: "UNABLE_TO_GET_AGENT_METADATA"} {
		if dto := n.v2("resource_agent.get_agent_metadata", params); dto.Finish != library.Fail || dto.Reports[0].Message.Code != code {
			t.Errorf("metadata of %s = %+v, want a failure with %s", params, dto, code)
		}
	}
}
