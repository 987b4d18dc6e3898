package library

import (
	"context"
	"strings"
	"testing"
	"time"

	"gpcs/internal/admin/command"
	"gpcs/internal/auth"
)

const disableStep = `{"command":"resource.disable","params":{"resource_or_tag_ids":["db-master"]}}`

func TestBatch_RefusesBeforeRunning(t *testing.T) {
	onlyWrite := callerWith(func(need auth.Level) bool { return need == auth.Read || need == auth.Write })
	restricted := writer
	restricted.Restricted = func(context.Context) bool { return true }
	second := func(step string) string { return disableStep + "," + step }
	for _, test := range []struct {
		caller      Caller
		steps, want string
	}{
		{writer, "", `"steps" is empty`},
		{writer, strings.Repeat(disableStep+",", command.MaxBatchSteps) + disableStep, "101 steps, and the limit is 100"},
		{writer, `{"command":"` + strings.Repeat("x", command.MaxBatchBytes) + `"}`, "the limit is 262144"},
		{writer, `{"command":"resource.disable","reason":"x"}`, "wrong value type"},
		{writer, second(`{"command":"resource.explode"}`), "Step 2 (resource.explode): unknown command"},
		{writer, second(`{"command":"resource.disable"}`), "Step 2 (resource.disable): missing value"},
		{writer, second(`{"command":"resource.disable","params":{"resource_or_tag_ids":[]}}`), "Step 2 (resource.disable): field"},
		{writer, `{"command":"resource.unclone","params":{"resource_id":"a"},"force":["--yes"]}`, "invalid force option"},
		{writer, second(`{"command":"stonith.fence","params":{"node":"n1"}}`), "Step 2 (stonith.fence): the command is not a plain edit"},
		{writer, `{"command":"resource.cleanup"}`, "not a plain edit"},
		{writer, `{"command":"history.undo"}`, "not a plain edit"},
		{writer, `{"command":"cluster.setup"}`, "not a plain edit"},
		{writer, `{"command":"batch","params":{"steps":[` + disableStep + `]}}`, "not a plain edit"},
		{reader, disableStep, "not authorized"},
		{onlyWrite, second(`{"command":"acl.remove_role","params":{"role_id":"r"}}`), "Step 2 (acl.remove_role): user amy does not have the 'grant' permission"},
		{restricted, `{"command":"resource.create","params":{"resource_id":"a","resource_agent_name":"b","operation_list":[],"meta_attributes":{},
			"instance_attributes":{},"enable_agent_self_validation":true}}`, "the agent cannot be run"},
	} {
		c, call := parseCall(t, "batch", `{"steps":[`+test.steps+`]}`)
		var job command.Job
		outcome := recordingRunner(&job).Run(t.Context(), test.caller, c, call)
		if outcome.Finish != Fail || job.Request != nil || !strings.Contains(outcome.Reports[0].Message.Message, test.want) {
			t.Errorf("batch %.200s = %.300v and ran %v, want a failure with %q", test.steps, outcome, job.Request, test.want)
		}
	}
}

func TestBatch_DecodesStepsAsAlone(t *testing.T) {
	const meta = `{"command":"resource.meta","params":{"resource_id":"a","meta_attributes":{"b":"c"}}`
	c, call := parseCall(t, "batch", `{"steps":[`+disableStep+`,`+meta+`,"force":["--force"]},`+meta+`}]}`)
	caller := writer
	caller.Restricted = func(context.Context) bool { return true }
	var job command.Job
	recordingRunner(&job).Run(t.Context(), caller, c, call)
	batch, _ := job.Request.(command.Batch)
	var lines []string
	for _, step := range batch.Steps {
		lines = append(lines, describe(step.Change))
	}
	const want = "resource disable db-clone; --force resource meta a b=c; resource meta a b=c"
	if got := strings.Join(lines, "; "); got != want || !batch.CheckEachStep {
		t.Errorf("steps = %q with CheckEachStep %v, want %q with the check", got, batch.CheckEachStep, want)
	}
	call.Force = true
	if outcome := recordingRunner(&job).Run(t.Context(), writer, c, call); outcome.Finish != Fail {
		t.Errorf("batch with --force = %+v, want a failure", outcome)
	}
}

func TestRun_ConfirmWithinNeedsARevertibleCommand(t *testing.T) {
	for _, test := range []struct {
		name, params string
		accepted     bool
	}{
		{"batch", `{"steps":[` + disableStep + `]}`, true},
		{"resource.unclone", `{"resource_id":"a"}`, true},
		{"resource.cleanup", `{}`, false},
		{"cluster.remove_nodes", `{"node_list":["n1"]}`, false},
	} {
		c, call := parseCall(t, test.name, test.params)
		call.ConfirmWithin = time.Minute
		var job command.Job
		_, refused := recordingRunner(&job).Run(t.Context(), writer, c, call).Error("COMMAND_INVALID_PAYLOAD")
		if refused == test.accepted || (job.ConfirmWithin == time.Minute) != test.accepted {
			t.Errorf("%s: refused %v with job %+v, want accepted %v", test.name, refused, job, test.accepted)
		}
	}
}
