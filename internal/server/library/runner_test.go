package library

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"reflect"
	"strings"
	"sync"
	"testing"
	"testing/synctest"

	"gpcs/internal/admin/command"
	"gpcs/internal/admin/command/constraintcmd"
	"gpcs/internal/admin/command/resourcecmd"
	"gpcs/internal/admin/command/stonithcmd"
	"gpcs/internal/admin/constraint"
	"gpcs/internal/admin/resource"
	"gpcs/internal/admin/stonith"
	"gpcs/internal/api"
	"gpcs/internal/auth"
)

func callerWith(allowed func(auth.Level) bool) Caller {
	return Caller{User: auth.User{Name: "amy"}, Allowed: allowed, Restricted: func(context.Context) bool { return false },
		ResolveCloneID: func(_ context.Context, name string) string { return strings.Replace(name, "db-master", "db-clone", 1) }}
}

var (
	writer = callerWith(func(auth.Level) bool { return true })
	reader = callerWith(func(need auth.Level) bool { return need == auth.Read })
)

func parseCall(t *testing.T, name, params string) (Command, Call) {
	t.Helper()
	c, found := find(func(c Command) bool { return c.Name == name })
	var call Call
	if err := json.Unmarshal([]byte(params), &call.Params); err != nil || !found {
		t.Fatalf("%s %s: found %v, error %v", name, params, found, err)
	}
	return c, call
}

// recordingRunner returns a runner that stores in job what a worker would decode.
func recordingRunner(job *command.Job) *Runner {
	return NewRunner("", slog.New(slog.DiscardHandler), func(_ context.Context, _ auth.User, input []byte) (output []byte, err error) {
		*job, err = command.DecodeJob(input)
		return []byte(`{"Plan":{}}`), err
	})
}

func requestFor(t *testing.T, c Command, call Call) command.Request {
	t.Helper()
	var job command.Job
	if outcome := recordingRunner(&job).Run(t.Context(), writer, c, call); outcome.Finish != Success {
		t.Fatalf("Run(%s, %s) = %+v, want success", c.Name, call.Params, outcome)
	}
	return job.Request
}

// describe returns the command line of a change, or the type and the fields of a query.
func describe(request command.Request) string {
	described, ok := command.LineOf(request)
	if !ok {
		return fmt.Sprintf("%s%v", reflect.TypeOf(request).Name(), request)
	}
	var args []string
	for _, arg := range described.Argv() {
		if strings.Contains(arg, " ") {
			arg = fmt.Sprintf("%q", arg)
		}
		if arg != "--" {
			args = append(args, arg)
		}
	}
	return strings.Join(args, " ")
}

// Each line of testdata/requests.txt is "COMMAND PARAMETERS => DESCRIPTION".
func TestRun_DecodesEveryCommand(t *testing.T) {
	data, err := os.ReadFile("testdata/requests.txt")
	if err != nil {
		t.Fatal(err)
	}
	tested := map[string]bool{}
	for line := range strings.Lines(string(data)) {
		sent, want, _ := strings.Cut(strings.TrimSpace(line), " => ")
		name, params, _ := strings.Cut(sent, " ")
		tested[name] = true
		c, call := parseCall(t, name, params)
		received := requestFor(t, c, call)
		if got := describe(received); got != want {
			t.Errorf("%s is described as %s, want %s", sent, got, want)
		}
		if _, decoded, _ := decode(c, call, func() bool { return true }); !reflect.DeepEqual(received, decoded) {
			t.Errorf("%s: the worker received %+v, want %+v", sent, received, decoded)
		}
	}
	for _, c := range Commands() {
		if !c.InDaemon && !tested[c.Name] {
			t.Errorf("testdata/requests.txt has no line for %s", c.Name)
		}
	}
}

func TestRun_AcceptsLegacyRolesAndCloneNames(t *testing.T) {
	const create = `"resource_agent_name":"a","meta_attributes":{},`
	for _, tc := range []struct{ name, params, want string }{
		{"resource.disable", `{"resource_or_tag_ids":["db-master"]}`, "disable db-clone"},
		{"resource.ban", `{"resource_id":"db-master","node":"db-master"}`, "db-clone db-master"},
		{"tag.create", `{"tag_id":"db-master","idref_list":["db-master"]}`, "db-master db-clone"},
		{"acl.add_permission", `{"role_id":"r","permission_info_list":[["read","id","db-master"]]}`, "read id db-clone"},
		{"constraint.order.create_with_set", `{"resource_set_list":[{"ids":["db-master"],"options":{"role":"Master"}}],"constraint_options":{}}`,
			"db-clone role=Promoted"},
		{"constraint.ticket.create", `{"ticket_key":"t","resource_id":"db-master","options":{"rsc-role":"Slave"}}`, "Unpromoted db-clone"},
		{"constraint.colocation.create", `{"resource_id":"ip","with_resource_id":"db-master","with_resource_role":"master"}`, "Promoted db-clone"},
		{"constraint.location.create_with_rule", `{"resource_id":"db","rule":"defined x","role":"Master"}`, "role=Promoted"},
		{"resource.create", `{"resource_id":"db-master",` + create + `"instance_attributes":{"role":"master"},
			"operation_list":[{"name":"monitor","role":"Master"}]}`, "db-master a role=master op monitor role=Promoted"},
	} {
		c, call := parseCall(t, tc.name, tc.params)
		if got := describe(requestFor(t, c, call)); !strings.Contains(got, tc.want) {
			t.Errorf("%s %s is described as %q, want it to contain %q", tc.name, tc.params, got, tc.want)
		}
	}
}

func TestRun_RejectsWrongTypes(t *testing.T) {
	for _, c := range Commands() {
		if c.InDaemon || c.Params == "" || c.Need == auth.Read {
			continue
		}
		for _, value := range []string{`[[]]`, `{"a":[]}`, `{"a=b":"c"}`, `[{"name":[]}]`} {
			call := Call{Params: map[string]json.RawMessage{}}
			for name := range strings.FieldsSeq(c.Params) {
				call.Params[strings.TrimSuffix(name, "?")] = json.RawMessage(value)
			}
			var job command.Job
			outcome := recordingRunner(&job).Run(t.Context(), writer, c, call)
			if _, rejected := outcome.Error("COMMAND_INVALID_PAYLOAD"); !rejected || job.Request != nil {
				t.Errorf("%s with %s for every parameter ran %+v, want an invalid payload", c.Name, value, job.Request)
			}
		}
	}
}

func TestRun_EachOverrideSetsOnlyItsField(t *testing.T) {
	for _, test := range []struct {
		name, params string
		overrides    func(command.Request) any
		want         map[string]any // by parameter
		forced       any
	}{{
		"resource.create_as_clone",
		`{"resource_id":"r","resource_agent_name":"a","operation_list":[],"meta_attributes":{},"instance_attributes":{},"clone_meta_options":{}}`,
		func(r command.Request) any { return r.(resourcecmd.CreateResource).Resource.Allow },
		map[string]any{
			"allow_absent_agent":                       resource.CreateOverrides{AbsentAgent: true},
			"allow_invalid_operation":                  resource.CreateOverrides{InvalidOperation: true},
			"allow_invalid_instance_attributes":        resource.CreateOverrides{InvalidAttributes: true},
			"allow_not_suitable_command":               resource.CreateOverrides{UnsuitableCommand: true},
			"allow_incompatible_clone_meta_attributes": resource.CreateOverrides{IncompatibleCloneMeta: true},
		},
		resource.CreateOverrides{AbsentAgent: true, InvalidOperation: true, InvalidAttributes: true, UnsuitableCommand: true, IncompatibleCloneMeta: true},
	}, {
		"constraint.order.create_with_set", `{"resource_set_list":[{"ids":["a"]}],"constraint_options":{}}`,
		func(r command.Request) any { return r.(constraintcmd.AddSetConstraint).Allow },
		map[string]any{"resource_in_clone_alowed": constraint.Overrides{InClone: true}, "duplication_alowed": constraint.Overrides{Duplicate: true}},
		constraint.Overrides{InClone: true, Duplicate: true},
	}, {
		"fencing_topology.add_level", `{"level":1,"target_type":"node","target_value":"n","devices":["d"]}`,
		func(r command.Request) any { return r.(stonithcmd.AddLevel).Allow },
		map[string]any{"force_node": stonith.LevelOverrides{UnknownNode: true}, "force_device": stonith.LevelOverrides{UnknownDevice: true}},
		stonith.LevelOverrides{UnknownNode: true, UnknownDevice: true},
	}, {
		"sbd.enable_sbd", `{"default_watchdog":null,"watchdog_dict":{},"sbd_options":{}}`,
		func(r command.Request) any {
			sbd := r.(stonithcmd.EnableSBD)
			return [4]bool{sbd.SBD.AllowUnknownOptions, sbd.SBD.AllowInvalidValues, sbd.SkipOffline, sbd.Force}
		},
		map[string]any{"allow_unknown_opts": [4]bool{0: true}, "allow_invalid_option_values": [4]bool{1: true}, "ignore_offline_nodes": [4]bool{2: true}},
		[4]bool{true, true, false, true},
	}} {
		for parameter, want := range test.want {
			c, call := parseCall(t, test.name, test.params)
			call.Params[parameter] = json.RawMessage("true")
			if got := test.overrides(requestFor(t, c, call)); got != want {
				t.Errorf("%s with %s has overrides %+v, want %+v", test.name, parameter, got, want)
			}
		}
		c, call := parseCall(t, test.name, test.params)
		call.Force = true
		if got := test.overrides(requestFor(t, c, call)); got != test.forced {
			t.Errorf("%s with --force has overrides %+v, want %+v", test.name, got, test.forced)
		}
	}
}

func TestRunner_RunsAgentsOnlyForUnrestrictedWriters(t *testing.T) {
	restricted := writer
	restricted.Restricted = func(context.Context) bool { return true }
	for _, test := range []struct {
		name   string
		caller Caller
		strict string
		want   command.Validation
		runs   bool
	}{
		{"reader", reader, "true", command.SkipValidation, false},
		{"writer", writer, "true", command.RequireValidation, true},
		{"writer", writer, "false", command.WarnOnValidation, true},
		{"restricted writer", restricted, "true", command.SkipValidation, false},
		{"restricted writer", restricted, "false", command.SkipValidation, true},
	} {
		c, call := parseCall(t, "resource.create", `{"resource_id":"r","resource_agent_name":"a","operation_list":[],"meta_attributes":{},
			"instance_attributes":{},"enable_agent_self_validation":`+test.strict+`}`)
		var previewed, ran command.Job
		if _, err := recordingRunner(&previewed).Preview(t.Context(), test.caller, c, call); err != nil {
			t.Fatal(err)
		}
		if got := previewed.Request.(resourcecmd.CreateResource).Validation; got != test.want || !previewed.Preview {
			t.Errorf("preview by %s, strict %s: Validation = %v, Preview = %v, want %v", test.name, test.strict, got, previewed.Preview, test.want)
		}
		recordingRunner(&ran).Run(t.Context(), test.caller, c, call)
		if request, runs := ran.Request.(resourcecmd.CreateResource); runs != test.runs || runs && request.Validation != test.want {
			t.Errorf("run by %s, strict %s: ran = %v with Validation %v, want %v with %v", test.name, test.strict, runs, request.Validation, test.runs, test.want)
		}
	}
}

func TestPreview_ReadersCannotExhaustWorkers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		finish := make(chan struct{})
		r := NewRunner("", slog.New(slog.DiscardHandler), func(_ context.Context, user auth.User, _ []byte) ([]byte, error) {
			if user.Name == reader.User.Name {
				<-finish
			}
			return []byte(`{"Plan":{}}`), nil
		})
		c, call := parseCall(t, "resource.enable", `{"resource_or_tag_ids":["r"]}`)
		var previews sync.WaitGroup
		for range MaxReaderQueries {
			previews.Go(func() { _, _ = r.Preview(t.Context(), reader, c, call) })
		}
		synctest.Wait()
		var refusal *api.Error
		if _, err := r.Preview(t.Context(), reader, c, call); !errors.As(err, &refusal) || refusal.Code != api.CodeBusy {
			t.Errorf("Preview beyond the limit = %v, want %s", err, api.CodeBusy)
		}
		other := writer
		other.User.Name = "joe"
		if _, err := r.Preview(t.Context(), other, c, call); err != nil {
			t.Errorf("Preview of a writer = %v, want success", err)
		}
		close(finish)
		previews.Wait()
		if _, err := r.Preview(t.Context(), reader, c, call); err != nil {
			t.Errorf("Preview after the others have finished = %v, want success", err)
		}
	})
}

func TestRun_WaitingChangesDoNotBlockFencing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		finish := make(chan struct{})
		r := NewRunner("", slog.New(slog.DiscardHandler), func(_ context.Context, _ auth.User, input []byte) ([]byte, error) {
			if strings.Contains(string(input), "EnableResources") {
				<-finish
			}
			return []byte(`{}`), nil
		})
		c, call := parseCall(t, "resource.enable", `{"resource_or_tag_ids":["r"]}`)
		var changes sync.WaitGroup
		for range MaxChanges {
			changes.Go(func() { r.Run(t.Context(), writer, c, call) })
		}
		synctest.Wait()
		if _, busy := r.Run(t.Context(), writer, c, call).Error(CodeBusy); !busy {
			t.Errorf("a change beyond the limit was not refused with %s", CodeBusy)
		}
		confirm, params := parseCall(t, "stonith.confirm", `{"node":"n"}`)
		if outcome := r.Run(t.Context(), writer, confirm, params); outcome.Finish != Success {
			t.Errorf("Run(stonith.confirm) = %+v, want success", outcome)
		}
		close(finish)
		changes.Wait()
	})
}
