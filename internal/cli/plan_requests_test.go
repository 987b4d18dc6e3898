package cli

import (
	"bytes"
	"encoding/json"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/rogpeppe/go-internal/testscript"

	"gpcs/internal/admin/command"
	"gpcs/internal/admin/command/param"
	"gpcs/internal/base/paths"
	"gpcs/internal/cli/console"
	"gpcs/internal/cli/subcommand"
)

// planRequest checks that an API command has a plan that changes nothing, and that running it adds to the history.
func planRequest(ts *testscript.TestScript, mustFail bool, args []string) {
	e, found := command.FindEndpoint(args[0])
	if !found {
		ts.Fatalf("unknown API command %s", args[0])
	}
	var raw map[string]json.RawMessage
	ts.Check(json.Unmarshal([]byte(args[1]), &raw))
	values, err := param.Parse(e.Parameters, raw)
	ts.Check(err)
	request := e.Decode(values)
	ts.Check(values.Err)

	node, initial := currentNode(ts), snapshotNodes(ts)
	node.TakeRecordedCommands()
	preview := execWorker(ts, command.Job{Request: request, Preview: true})
	if preview.Plan == nil || (len(preview.Plan.Errors) > 0) != mustFail {
		ts.Fatalf("plan = %+v with reports %v, want failure=%t", preview.Plan, preview.Reports, mustFail)
	}
	if diff := cmp.Diff(initial, snapshotNodes(ts)); diff != "" || node.TakeRecordedCommands() != nil {
		ts.Fatalf("the plan changed the history or the nodes (-before +after):\n%s", diff)
	}
	result := execWorker(ts, command.Job{Request: request})
	if result.Reports.Failed() != mustFail {
		ts.Fatalf("reports = %v, want failure=%t", result.Reports, mustFail)
	}
	if !mustFail && node.TakeRecordedCommands() == nil {
		ts.Fatalf("the command added nothing to the history")
	}
}

// execWorker runs a job in a worker process that has the script's environment.
func execWorker(ts *testscript.TestScript, job command.Job) (result command.Result) {
	input, err := job.Encode()
	ts.Check(err)
	_ = ts.Exec("sh", "-c", `printf %s "$0" | pcs `+command.WorkerFlag, string(input)) // a failure is in the result
	ts.Check(json.Unmarshal([]byte(ts.ReadFile("stdout")), &result))
	return result
}

// The root directory has no daemon, so the refusal must not depend on a CIB.
func TestPlan_RefusesExemptCommandWithReason(t *testing.T) {
	subcommand.Walk(newRoot(), func(cmd *subcommand.Command) {
		d := subcommand.DescriptorOf(cmd)
		if d.Exempt.Plan == "" {
			return
		}
		var out bytes.Buffer
		env := console.Env{Stdin: strings.NewReader(""), Stdout: &out, Stderr: &out, Root: paths.Root(t.TempDir())}
		status := Main(t.Context(), env, append([]string{"plan", "--"}, strings.Fields(d.Name)...))
		want := "Nothing was done.\nThe command has no plan because " + d.Exempt.Plan + ".\n"
		if status != 1 || !strings.HasSuffix(out.String(), want) {
			t.Errorf("plan -- %s: status %d, output %q; want status 1 and %q", d.Name, status, &out, want)
		}
	})
}
