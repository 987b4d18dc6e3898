package cli

import (
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"gpcs/internal/admin/command"
	"gpcs/internal/admin/command/constraintcmd"
	"gpcs/internal/admin/command/nodecmd"
	"gpcs/internal/admin/command/resourcecmd"
	"gpcs/internal/admin/command/stonithcmd"
	"gpcs/internal/admin/constraint"
	"gpcs/internal/admin/resource"
	"gpcs/internal/admin/stonith"
	"gpcs/internal/api"
	"gpcs/internal/base/paths"
	"gpcs/internal/base/report"
	"gpcs/internal/cib"
	"gpcs/internal/cib/cibacl"
	"gpcs/internal/cib/edit"
	"gpcs/internal/cib/option"
	"gpcs/internal/cib/txn"
	"gpcs/internal/cli/console"
)

const workerCIB = `<cib validate-with="pacemaker-3.9" crm_feature_set="3.19.0" admin_epoch="0" epoch="5" num_updates="0" have-quorum="1">
<configuration><crm_config/><nodes><node id="1" uname="n1"/></nodes>
<resources><clone id="c"><primitive id="inner" class="ocf" provider="pacemaker" type="Dummy"/></clone></resources>
<constraints/></configuration><status/></cib>`

// cibDaemon serves a CIB on a local socket and applies changes as the DC does.
type cibDaemon struct {
	env console.Env

	mu       sync.Mutex
	doc      *cib.Document
	commands []string // the command line of each applied change
	// rivalBefore lists the requests, numbered from 1, before which another client changes the configuration.
	rivalBefore []int
	requests    int
	// rival, if not nil, is the other client's edit. Otherwise that client only increases the epoch.
	rival func(*cib.Document)
	// as, if not nil, is the user to whom the ACLs apply.
	as *cibacl.Caller
	// loseResponses makes the daemon apply changes but report a timeout.
	loseResponses bool
}

func startCIBDaemon(t *testing.T) *cibDaemon {
	t.Helper()
	doc, err := cib.Parse([]byte(workerCIB))
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	d := &cibDaemon{doc: doc, env: console.Env{Root: paths.Root(dir), Socket: filepath.Join(dir, "s"), Stderr: io.Discard}}
	listener, err := net.Listen("unix", d.env.Socket)
	if err != nil {
		t.Fatal(err)
	}
	server := &httptest.Server{Listener: listener, Config: &http.Server{Handler: d}}
	server.Start()
	t.Cleanup(server.Close)
	return d
}

func (d *cibDaemon) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if r.URL.Path == api.PathCIB {
		if visible, err := cibacl.Readable(d.doc, option.Restricted(d.doc, d.as)); err == nil {
			_, _ = w.Write(visible.Bytes())
		}
		return
	}
	if d.requests++; slices.Contains(d.rivalBefore, d.requests) {
		d.doc = d.doc.Copy()
		d.doc.SetVersion(cib.Version{Epoch: d.doc.Version().Epoch + 1})
		if d.rival != nil {
			d.rival(d.doc)
		}
	}
	var request txn.Request
	_ = json.NewDecoder(r.Body).Decode(&request)
	request.As = d.as
	switch next, err := option.Apply(d.doc, request, "now"); {
	case errors.Is(err, cib.ErrConflict):
		w.WriteHeader(http.StatusConflict)
		_ = json.NewEncoder(w).Encode(api.Error{Code: api.CodeConflict, Message: err.Error()})
	case errors.Is(err, cibacl.ErrDenied):
		w.WriteHeader(http.StatusForbidden)
		_ = json.NewEncoder(w).Encode(api.Error{Code: api.CodeDenied, Message: err.Error()})
	case err != nil:
		http.Error(w, err.Error(), http.StatusBadRequest)
	case r.URL.Path == api.PathCheck:
		_, _ = io.WriteString(w, "{}")
	case d.loseResponses:
		d.doc = next
		w.WriteHeader(http.StatusGatewayTimeout)
		_ = json.NewEncoder(w).Encode(api.Error{Code: api.CodeTimeout, Message: "no response from the DC"})
	default:
		d.doc, d.commands = next, append(d.commands, request.Command)
		_, _ = io.WriteString(w, "{}")
	}
}

func (d *cibDaemon) runWorker(t *testing.T, job command.Job) (result command.Result) {
	t.Helper()
	input, err := job.Encode()
	if err != nil {
		t.Fatal(err)
	}
	var output bytes.Buffer
	env := d.env
	env.Stdin, env.Stdout = bytes.NewReader(input), &output
	status := Main(t.Context(), env, []string{command.WorkerFlag})
	if err := json.Unmarshal(output.Bytes(), &result); err != nil || (status != 0) != result.Reports.Failed() {
		t.Fatalf("worker exited with status %d and output %s: %v", status, &output, err)
	}
	return result
}

func errorCodes(reports report.List) string {
	var codes []string
	for _, r := range reports {
		if r.Severity == report.Error {
			codes = append(codes, r.Code)
		}
	}
	return strings.Join(codes, " ")
}

var setRack = nodecmd.SetNodeAttributes{Node: "n1", Values: edit.Pairs{{Name: "rack", Value: "7"}}}

func TestWorker_VersionIsPartOfTheWrite(t *testing.T) {
	for _, test := range []struct {
		name, version string
		rivalBefore   []int
		wantError     string
		wantWrites    int
	}{
		{"current version", "0.5", nil, "", 1},
		{"old version", "0.4", nil, command.CodeVersionConflict, 0},
		{"change between read and write", "0.5", []int{1}, command.CodeVersionConflict, 0},
		{"no version", "", []int{1}, "", 1},
	} {
		d := startCIBDaemon(t)
		d.rivalBefore = test.rivalBefore
		result := d.runWorker(t, command.Job{Request: setRack, Version: test.version})
		if got := errorCodes(result.Reports); got != test.wantError || len(d.commands) != test.wantWrites {
			t.Errorf("%s: reports %v and %d writes, want error %q and %d", test.name, result.Reports, len(d.commands), test.wantError, test.wantWrites)
		}
	}
}

// A move must remove its constraint even if another client changes the configuration in the meantime.
func TestWorker_VersionAppliesOnlyToTheFirstWrite(t *testing.T) {
	d := startCIBDaemon(t)
	d.rivalBefore = []int{2}
	c := &console.Call{Env: d.env, CommandLine: &console.CommandLine{}, Job: command.Job{Version: "0.5"}}
	defer c.CloseConnections()
	for _, request := range []command.Change{setRack, nodecmd.SetNodeMode{Mode: "standby", On: true, All: true}} {
		if err := request.Run(t.Context(), c); err != nil {
			t.Fatalf("%T.Run() = %v, want success", request, err)
		}
	}
	if len(d.commands) != 2 {
		t.Errorf("%d writes were applied, want 2", len(d.commands))
	}
}

func TestWorker_OverrideAppliesOnlyToItsCheck(t *testing.T) {
	create := func(agent string, allow resource.CreateOverrides, operation string, attributes, meta edit.Pairs) command.Request {
		return resourcecmd.CreateResource{AgentName: agent, Resource: resource.New{ID: "r", Allow: allow, Attributes: attributes, Meta: meta,
			Operations: []edit.Pairs{{{Name: "name", Value: operation}, {Name: "interval", Value: "0s"}}}}}
	}
	const dummy, absent = "ocf:pacemaker:Dummy", "ocf:none:none"
	typo, guest := edit.Pairs{{Name: "fkae", Value: "1"}}, edit.Pairs{{Name: "remote-node", Value: "g"}}
	level := stonith.Level{Index: "1", Target: &stonith.LevelTarget{Kind: "node", Value: "n9"}, Devices: []string{"none"}}
	type allow = resource.CreateOverrides
	for _, test := range []struct {
		request   command.Request
		wantError string
	}{
		{create(dummy, allow{AbsentAgent: true, InvalidOperation: true}, "start", typo, nil), "INVALID_OPTIONS"},
		{create(dummy, allow{InvalidAttributes: true}, "start", typo, nil), ""},
		{create(dummy, allow{InvalidAttributes: true}, "jump", nil, nil), "INVALID_OPTION_VALUE"},
		{create(dummy, allow{InvalidOperation: true}, "jump", nil, nil), ""},
		{create(absent, allow{InvalidAttributes: true}, "start", nil, nil), "UNABLE_TO_GET_AGENT_METADATA"},
		{create(absent, allow{AbsentAgent: true}, "start", nil, nil), ""},
		{create(dummy, allow{UnsuitableCommand: true}, "start", nil, guest), ""},
		{stonithcmd.AddLevel{Level: level, Allow: stonith.LevelOverrides{UnknownNode: true}}, "STONITH_RESOURCES_DO_NOT_EXIST"},
		{stonithcmd.AddLevel{Level: level, Allow: stonith.LevelOverrides{UnknownDevice: true}}, "NODE_NOT_FOUND"},
	} {
		result := startCIBDaemon(t).runWorker(t, command.Job{Request: test.request})
		if got := errorCodes(result.Reports); got != test.wantError {
			t.Errorf("%+v: reports %v, want error %q", test.request, result.Reports, test.wantError)
		}
	}
	d := startCIBDaemon(t)
	for i, step := range []struct {
		allow constraint.Overrides
		fails bool
	}{
		{constraint.Overrides{Duplicate: true}, true}, {constraint.Overrides{InClone: true}, false},
		{constraint.Overrides{InClone: true}, true}, {constraint.Overrides{InClone: true, Duplicate: true}, false},
	} {
		result := d.runWorker(t, command.Job{Request: constraintcmd.AddTicket{Ticket: "t", Resource: "inner", Allow: step.allow}})
		if result.Reports.Failed() != step.fails {
			t.Errorf("ticket constraint %d with %+v: reports %v, want failure %v", i, step.allow, result.Reports, step.fails)
		}
	}
}

func TestWorker_PlanAndHistoryShowTheSameLineWithoutSecrets(t *testing.T) {
	d := startCIBDaemon(t)
	request := resourcecmd.UpdateResource{ID: "inner", Attributes: edit.Pairs{{Name: "passwd", Value: "Tulip-4711"}}}
	plan := d.runWorker(t, command.Job{Request: request, Preview: true}).Plan
	if plan == nil || plan.Version != "0.5" || len(plan.Diff) == 0 || len(d.commands) != 0 {
		t.Fatalf("plan = %+v after %d writes, want a difference to version 0.5 and no write", plan, len(d.commands))
	}
	d.runWorker(t, command.Job{Request: request})
	if !slices.Equal(d.commands, []string{plan.Line}) || !strings.HasPrefix(plan.Line, "pcs resource update inner passwd=") ||
		strings.Contains(plan.Line, "Tulip") {
		t.Errorf("history has %q and the plan has %q, want one line without the password", d.commands, plan.Line)
	}
}

func TestWorker_ErrorsHavePayloads(t *testing.T) {
	result := startCIBDaemon(t).runWorker(t,
		command.Job{Request: resourcecmd.ConstrainResource{Placement: resourcecmd.Placement{Resource: "gone", Node: "n1"}}})
	if errorCodes(result.Reports) != "ID_NOT_FOUND" || result.Reports[0].Payload()["id"] != "gone" {
		t.Errorf("reports = %#v, want ID_NOT_FOUND with the ID in its payload", result.Reports)
	}
}
