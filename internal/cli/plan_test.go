package cli

import (
	"encoding/json"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
	"github.com/rogpeppe/go-internal/testscript"

	"gpcs/internal/api"
	"gpcs/internal/auth"
	"gpcs/internal/cib"
	"gpcs/internal/cib/model"
	"gpcs/internal/cli/subcommand"
	eventhistory "gpcs/internal/history"
	"gpcs/internal/status/decisions"
	"gpcs/test/testutil/testnode"
	"gpcs/test/testutil/tier"
)

const planScripts = "testdata/plan"

// TestPlan_MatchesCommand runs scripts in which $CIB is a file with two nodes and two resources. They can use the
// commands of TestNetwork and these:
//
//	load FILE       give the current node this CIB, and let its fake cluster run the scheduler's actions after each change
//	plan ARGS...    plan a pcs command, run it, and compare; with "!", both must fail
//	request NAME JSON    plan and run an API command in a worker, which prints its result; with "!", both must fail
//	suggested       run the pcs command that the last output suggests
//	offline NODE    let the current node know a member that is offline
//	tested DEVICE NODE ERROR    make this the only result of a fence device test
func TestPlan_MatchesCommand(t *testing.T) {
	tier.Slow(t)
	params := networkParams(t, planScripts)
	maps.Copy(params.Cmds, map[string]func(*testscript.TestScript, bool, []string){
		"load": loadCIB, "plan": comparePlan, "request": planRequest, "suggested": runSuggested,
		"offline": func(ts *testscript.TestScript, _ bool, args []string) { currentNode(ts).AddOfflineMember(args[0]) },
		"tested": func(ts *testscript.TestScript, _ bool, args []string) {
			currentNode(ts).SetFenceTests(api.FenceTest{Device: args[0], Node: args[1], Error: args[2], TriedMS: 1})
		},
	})
	file, err := filepath.Abs(planScripts + "/cib.xml")
	if err != nil {
		t.Fatal(err)
	}
	setup := params.Setup
	params.Setup = func(env *testscript.Env) error {
		env.Setenv("CIB", file)
		return setup(env)
	}
	testscript.Run(t, params)
}

// wholeNodePlans maps the commands that need the history, hosts or agents of a real cluster to their test in test/e2e.
var wholeNodePlans = map[string]string{"undo": "plan_test.go", "cluster reboot": "reboot_test.go",
	"cluster drill": "drill_test.go", "cluster protect": "protect_test.go", "resource switchover": "switchover_test.go",
	"postgresql restart": "recipe_postgresql_test.go", "postgresql rebuild": "recipe_postgresql_test.go",
	"postgresql adopt":   "postgresql_adopt_test.go",
	"postgresql promote": "recipe_postgresql_test.go", "resource files sync": "files_test.go", "resource files restore": "files_test.go",
	"application create": "../lab/application_test.go"}

func TestPlan_EveryCommandIsTested(t *testing.T) {
	root, tested := newRoot(), map[*subcommand.Command]bool{}
	files, _ := filepath.Glob(planScripts + "/*.txt") // the pattern is valid
	for _, file := range files {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		for line := range strings.Lines(string(text)) {
			if words := strings.Fields(line); len(words) > 1 && words[0] == "plan" {
				cmd, _ := subcommand.Resolve(root, words[1:])
				tested[cmd] = true
			}
		}
	}
	for name, file := range wholeNodePlans {
		if text, err := os.ReadFile("../../test/e2e/" + file); err == nil && strings.Contains(string(text), "pcs plan -- "+name) {
			cmd, _ := subcommand.Resolve(root, strings.Fields(name))
			tested[cmd] = true
		}
	}
	subcommand.Walk(root, func(cmd *subcommand.Command) {
		d := subcommand.DescriptorOf(cmd)
		readOnly := d.Permission == auth.Read || d.ReadOnly
		if d.Plan == 0 || readOnly || tested[cmd] {
			return
		}
		synonym := func(other *subcommand.Command) bool { return other.Name() == d.Synonym && tested[other] }
		if !slices.ContainsFunc(cmd.Parent().Commands(), synonym) {
			t.Errorf("%s offers a plan, but no script in %s has a successful 'plan' line for it", cmd.CommandPath(), planScripts)
		}
	})
}

func currentNode(ts *testscript.TestScript) *testnode.Node {
	return nodesOf(ts)[filepath.Base(ts.Getenv("GPCS_ROOT"))]
}

func loadCIB(ts *testscript.TestScript, _ bool, args []string) {
	doc, err := cib.Parse([]byte(ts.ReadFile(args[0])))
	ts.Check(err)
	ts.Check(currentNode(ts).Load(doc, func(doc *cib.Document) error {
		_, err := decisions.Settle(doc, time.Now().Unix())
		return err
	}))
}

var suggestion = regexp.MustCompile(`(?m)(?:: |[Rr]un '|with ')pcs ([^'\n]+)`)

func runSuggested(ts *testscript.TestScript, _ bool, args []string) {
	match := suggestion.FindAllStringSubmatch(ts.ReadFile("stdout")+ts.ReadFile("stderr"), -1)
	if match == nil {
		ts.Fatalf("the output suggests no command")
	}
	comparePlan(ts, false, strings.Fields(match[len(match)-1][1]))
}

// comparePlan checks that the plan of a command changes nothing, and that it predicts the command's failure, warnings,
// changes to the configuration and actions. It also checks that a change is recorded in the history.
// It leaves the output of the real command for the script to check.
func comparePlan(ts *testscript.TestScript, mustFail bool, args []string) {
	node, initial := currentNode(ts), snapshotNodes(ts)
	before := node.CIB()
	node.TakeRecordedCommands()
	planErr := ts.Exec("pcs", append([]string{"plan", "--output-format=json", "--"}, args...)...)
	var plan api.Plan
	lines := strings.Split(strings.TrimSpace(ts.ReadFile("stdout")), "\n")
	ts.Check(json.Unmarshal([]byte(lines[len(lines)-1]), &plan))
	if diff := cmp.Diff(initial, snapshotNodes(ts)); diff != "" {
		ts.Fatalf("the plan changed the nodes (-before +after):\n%s", diff)
	}
	if recorded := node.TakeRecordedCommands(); len(recorded) > 0 {
		ts.Fatalf("the plan added %q to the history", recorded)
	}
	if err := ts.Exec("pcs", args...); (planErr != nil) != mustFail || (err != nil) != mustFail {
		ts.Fatalf("plan: %v, command: %v; want failure=%t for both", planErr, err, mustFail)
	}
	if mustFail {
		return
	}
	compareWarnings(ts, plan.Warnings, ts.ReadFile("stderr"))
	changed, tookRequest := !maps.Equal(initial, snapshotNodes(ts)), node.TookRequest()
	if changed && !tookRequest { // gpcsd records the requests that the fake cluster only takes
		checkRecorded(ts, node, args)
	}
	if plan.Version == "" { // the plan lists only steps on the nodes
		if changed && len(plan.Work) == 0 {
			ts.Fatalf("the command changed the nodes, but its plan has no steps")
		}
		return
	}
	if len(plan.Work) > 0 && len(plan.Diff) == 0 || tookRequest {
		return // the fake cluster has no membership, fencing or probes; the script checks such a plan itself
	}
	after := node.CIB()
	if diff := cmp.Diff(eventhistory.Compare(before, after, nil), plan.Diff, cmpopts.EquateEmpty()); diff != "" {
		ts.Fatalf("changes to the configuration (-command +plan):\n%s", diff)
	}
	if diff := cmp.Diff(activeIn(ts, after), applySteps(activeIn(ts, before), plan)); diff != "" {
		ts.Fatalf("active resources (-command +plan):\n%s", diff)
	}
}

// checkRecorded fails unless the command has sent its line for the history, or is declared not to.
func checkRecorded(ts *testscript.TestScript, node *testnode.Node, args []string) {
	cmd, _ := subcommand.Resolve(commandTree(), args)
	recorded := node.TakeRecordedCommands()
	if len(recorded) == 0 && subcommand.DescriptorOf(cmd).Exempt.History == "" {
		ts.Fatalf("the command changed the nodes, but added nothing to the history")
	}
	if text := strings.Join(recorded, "\n"); strings.Contains(text, "Secret.123") {
		ts.Fatalf("the history shows the password: %s", text)
	}
}

// planOnly matches the warnings that only a plan has. executionOnly matches those that report how a step has turned out.
var (
	planOnly      = regexp.MustCompile(`could no longer be fenced`)
	executionOnly = regexp.MustCompile(`does not have its address on link|TCP port \d+ is blocked|reload of the corosync configuration is not possible|` +
		`has been synchronized|A move constraint has been created`)
)

func compareWarnings(ts *testscript.TestScript, planned []string, stderr string) {
	var got, want []string
	for _, text := range planned {
		if first, _, _ := strings.Cut(text, "\n"); !planOnly.MatchString(first) {
			got = append(got, first)
		}
	}
	for line := range strings.SplitSeq(stderr, "\n") {
		if text, ok := strings.CutPrefix(strings.TrimPrefix(line, "Deprecation "), "Warning: "); ok && !executionOnly.MatchString(text) {
			want = append(want, text)
		}
	}
	if diff := cmp.Diff(want, got, cmpopts.SortSlices(strings.Compare)); diff != "" {
		ts.Fatalf("warnings (-command +plan):\n%s", diff)
	}
}

// snapshotNodes returns all files of the script, and the CIB and the state of each node.
func snapshotNodes(ts *testscript.TestScript) map[string]string {
	all := map[string]string{}
	for name, n := range nodesOf(ts) {
		state, err := json.Marshal(n.State())
		ts.Check(err)
		all[name] = fmt.Sprintf("%s\n%+v\n%s", state, n.Remote(), n.CIB().Bytes())
	}
	ts.Check(filepath.WalkDir(ts.MkAbs("."), func(path string, entry fs.DirEntry, err error) error {
		if err == nil && entry.Type().IsRegular() {
			all[path] = ts.ReadFile(path)
		}
		return err
	}))
	return all
}

// activeIn returns the active primitives as a set of "resource@node". A promoted instance has a second entry.
func activeIn(ts *testscript.TestScript, doc *cib.Document) map[string]bool {
	c, err := model.Unpack(doc, time.Now().Unix())
	ts.Check(err)
	active := map[string]bool{}
	for _, r := range c.All {
		for _, n := range r.RunningOn {
			if key := r.ConfiguredID() + "@" + n.Name; r.Kind == model.Primitive {
				if active[key] = true; r.Role == model.RolePromoted {
					active[key+" promoted"] = true
				}
			}
		}
	}
	return active
}

func applySteps(active map[string]bool, plan api.Plan) map[string]bool {
	for _, stage := range plan.Stages {
		for _, step := range stage.Steps {
			words := strings.Fields(step)
			switch key := words[1] + "@" + words[len(words)-1]; words[0] {
			case "start":
				active[key] = true
			case "stop":
				delete(active, key)
			case "promote":
				active[key+" promoted"] = true
			case "demote":
				delete(active, key+" promoted")
			case "migrate":
				delete(active, words[1]+"@"+words[len(words)-3])
				active[key] = true
			}
		}
	}
	return active
}
