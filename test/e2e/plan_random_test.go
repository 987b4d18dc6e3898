package e2e

import (
	"encoding/json"
	"flag"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"gpcs/internal/admin/drill"
	"gpcs/internal/api"
	"gpcs/internal/cib/drilljob"
	"gpcs/internal/status/decisions"
	"gpcs/test/internal/failover"
	"gpcs/test/testutil/wait"
)

var (
	planSteps = flag.Int("plan-steps", 40, "number of steps of TestPlan_PredictsRandomSteps")
	planKeep  = flag.String("plan-keep", "", "directory for the CIB before each mispredicted step")
)

// For each random command or fault, the resources end up on the nodes and in the roles that the plan predicted, and a
// command fails only if its plan said so. The result is read from the agents' state files, not from the CIB.
func TestPlan_PredictsRandomSteps(t *testing.T) {
	fullTier(t)
	c := newCluster(t, 3)
	must(t, c, "node1", "pcs", "cluster", "disable", "--all")
	// On a loaded host, the default timeout causes membership changes that are not part of any step.
	must(t, c, "node1", "pcs", "cluster", "config", "update", "totem", "token=3000")
	r := &planRun{t: t, c: c, gen: newStepGenerator(newRandom(t), c.Nodes())}
	for r.steps < *planSteps {
		r.run(r.gen.next())
	}
	t.Logf("%d steps, %d mispredicted; %d node losses, %d losses of quorum, %d refused commands, %d drills, %d plans with deferred steps, "+
		"%d other steps that changed the placement",
		r.steps, r.mispredicted, r.losses, r.quorumLosses, r.refused, r.drills, r.deferred, r.moved)
	if r.moved == 0 {
		t.Error("no step changed the placement")
	}
}

// planRun runs steps on a cluster and compares each result with its plan.
type planRun struct {
	t   *testing.T
	c   *failover.Cluster
	gen *stepGenerator

	steps, mispredicted, losses, quorumLosses, refused, moved, drills, deferred int
}

// placement maps "resource@node" to the role of each active resource: Started or Promoted.
type placement map[string]string

func (p placement) String() string {
	var list []string
	for _, key := range slices.Sorted(maps.Keys(p)) {
		list = append(list, key+strings.TrimPrefix("="+p[key], "=Started"))
	}
	return strings.Join(list, " ")
}

func (r *planRun) run(s planStep) {
	t, c := r.t, r.c
	if s.setup != "" {
		t.Logf("     %s", s.setup)
		runOn(t, c, s.on, "sh", "-c", s.setup)
		r.awaitIdle()
		return
	}
	if s.boot != "" {
		r.boot(s.boot)
	}
	r.steps++
	t.Logf("%4d %s", r.steps, s)
	before, cibBefore := r.observe(), ""
	if *planKeep != "" {
		cibBefore = must(t, c, s.on, "cibadmin", "--query")
	}
	files := r.stateFiles()
	plan, planFailed := r.plan(s)
	result := r.execute(s)
	r.gen.done(s, result.Code == 0)
	r.awaitIdle()

	if strings.Contains(fmt.Sprint(plan.Stages), decisions.DeferredText) {
		r.deferred++
		must(t, c, s.on, "crm_attribute", "--name", "next-event", "--update", fmt.Sprint(r.steps))
		r.awaitIdle()
	}
	if s.isDrill() && !planFailed {
		r.checkDrill(s, plan, result)
		return
	}
	want, err := predict(before, s.lose, plan)
	if err == nil && planFailed != (result.Code != 0) {
		err = fmt.Errorf("the plan predicted failure=%t, but the exit status is %d: %s", planFailed, result.Code, result.Stderr)
	}
	if err == nil {
		err = wait.Poll(5*time.Second, 100*time.Millisecond, func() error { return comparePlacement(r.observe(), want, plan) })
	}
	if err == nil && s.countsStarts {
		err = compareStarts(files, r.stateFiles(), plan)
	}
	r.count(s, plan, result, !maps.Equal(before, want))
	if err != nil {
		r.mispredicted++
		text, _ := json.MarshalIndent(plan, "", " ")
		t.Errorf("step %d, %s: %v\nbefore: %s\nplan: %s", r.steps, s, err, before, text)
		r.keep(s.on, cibBefore)
	}
}

// checkDrill checks that a drill has passed, and that each service went where the plan said in each step.
func (r *planRun) checkDrill(s planStep, plan api.Plan, result failover.Result) {
	r.drills++
	text, _ := json.Marshal(plan) // it has just been decoded
	rest, problem := string(text), ""
	if result.Code != 0 {
		problem = "the drill has failed: " + result.Stdout + result.Stderr
	} else {
		var report drilljob.Report
		if err := json.Unmarshal([]byte(must(r.t, r.c, s.on, "pcs", "cluster", "drill", "--status", "--output-format", "json")), &report); err != nil {
			r.t.Fatal(err)
		}
		for _, step := range report.Steps {
			for i, p := range step.Services {
				step.Services[i].Expected = p.Actual
			}
			happened, isPlanned := drill.Action(&report, step)+"; "+drill.Expectation(step), false
			if _, rest, isPlanned = strings.Cut(rest, happened+`"`); !isPlanned {
				problem = "the plan lacks the step " + happened
				break
			}
		}
	}
	if problem != "" {
		r.mispredicted++
		r.t.Errorf("step %d, %s: %s\nplan: %s", r.steps, s, problem, text)
	}
}

func (r *planRun) count(s planStep, plan api.Plan, result failover.Result, moved bool) {
	for counter, applies := range map[*int]bool{
		&r.losses: s.lose != "", &r.refused: result.Code != 0, &r.moved: moved,
		&r.quorumLosses: strings.Contains(fmt.Sprint(plan.Stages), "would lose quorum"),
	} {
		if applies {
			*counter++
		}
	}
}

// keep saves the CIB before a mispredicted step and the node's history, if -plan-keep is set.
func (r *planRun) keep(node, cibBefore string) {
	if *planKeep == "" {
		return
	}
	if err := os.MkdirAll(*planKeep, 0o700); err != nil {
		r.t.Fatal(err)
	}
	history := runOn(r.t, r.c, node, "pcs", "history", "--since", "40s", "--full")
	for suffix, text := range map[string]string{"xml": cibBefore, "history": history.Stdout + history.Stderr} {
		if err := os.WriteFile(filepath.Join(*planKeep, fmt.Sprintf("step-%d.%s", r.steps, suffix)), []byte(text), 0o600); err != nil {
			r.t.Error(err)
		}
	}
}

// boot powers a node on and waits for its daemon. Cluster services do not start at boot.
func (r *planRun) boot(node string) {
	if err := r.c.Boot(node); err != nil {
		r.t.Fatal(err)
	}
	eventually(r.t, func() error { _, err := r.c.State(node); return err })
}

// plan returns the prediction for a step, and whether it says that the command would fail.
func (r *planRun) plan(s planStep) (plan api.Plan, fails bool) {
	argv := append([]string{"pcs", "plan", "--output-format", "json", "--"}, s.argv...)
	if s.lose != "" {
		argv = []string{"curl", "-sS", "--fail", "--unix-socket", "/run/pcsd.socket", "-H", "Content-Type: application/json",
			"-d", `{"lost":"` + s.lose + `"}`, "http://localhost" + api.PathWhatIf}
	}
	result := runOn(r.t, r.c, s.on, argv...)
	if err := json.Unmarshal([]byte(result.Stdout), &plan); err != nil {
		r.t.Fatalf("plan of %s: %v\n%s%s", s, err, result.Stdout, result.Stderr)
	}
	return plan, result.Code != 0
}

func (r *planRun) execute(s planStep) failover.Result {
	if s.lose == "" {
		return runOn(r.t, r.c, s.on, append([]string{"pcs"}, s.argv...)...)
	}
	if _, err := r.c.Kill(s.lose); err != nil {
		r.t.Fatal(err)
	}
	return failover.Result{}
}

// awaitIdle waits until the CIB shows exactly the expected members and the cluster has nothing left to do.
func (r *planRun) awaitIdle() {
	members := r.gen.nodesIn(nodeMember)
	eventually(r.t, func() error {
		for _, node := range members {
			state, err := r.c.State(node)
			if err != nil {
				return err
			}
			online := slices.DeleteFunc(state.View.Members, func(m api.Member) bool { return !m.Online })
			if state.View.DC == 0 || len(online) != len(members) {
				return fmt.Errorf("the view of %s is %+v, want the members %v", node, state.View, members)
			}
		}
		return nil
	})
	for _, node := range members {
		eventually(r.t, func() error { return r.c.AwaitIdle(node, stepTimeout) })
	}
}

// stateFile is the file that an agent creates when it starts, and removes when it stops.
type stateFile struct {
	info os.FileInfo
	role string
}

// stateFiles reads the agents' state files on all nodes that have power, by "resource@node".
func (r *planRun) stateFiles() map[string]stateFile {
	found := map[string]stateFile{}
	for _, node := range r.gen.nodesIn(nodeMember, nodeStopped) {
		dir, err := r.c.Path(node, "/run")
		if err != nil {
			r.t.Fatal(err)
		}
		files, _ := filepath.Glob(filepath.Join(dir, "*.active")) // the pattern is valid
		for _, file := range files {
			f := stateFile{role: "Started"}
			if text, _ := os.ReadFile(file); strings.TrimSpace(string(text)) == "Promoted" {
				f.role = "Promoted"
			}
			f.info, _ = os.Stat(file) // nil if the agent has just removed it
			found[strings.TrimSuffix(filepath.Base(file), ".active")+"@"+node] = f
		}
	}
	return found
}

func (r *planRun) observe() placement {
	found := placement{}
	for key, f := range r.stateFiles() {
		found[key] = f.role
	}
	return found
}

// compareStarts checks that a plan has one start for each state file that is new, and no other.
func compareStarts(before, after map[string]stateFile, plan api.Plan) error {
	var started, planned []string
	for key, f := range after {
		if !os.SameFile(before[key].info, f.info) {
			started = append(started, key)
		}
	}
	for _, stage := range plan.Stages {
		for _, step := range stage.Steps {
			if m := planAction.FindStringSubmatch(step); m != nil && m[1] == "start" {
				planned = append(planned, m[2]+"@"+m[3])
			} else if m != nil && m[1] == "migrate" {
				planned = append(planned, m[2]+"@"+m[4])
			}
		}
	}
	if slices.Sort(started); !slices.Equal(started, slices.Sorted(slices.Values(planned))) {
		return fmt.Errorf("the agents have started %v, but the plan has %v", started, planned)
	}
	return nil
}

var planAction = regexp.MustCompile(`^(start|stop|promote|demote|reload|migrate) (\S+)(?: \(of \S+\))? (?:on|from) (\S+)(?: to (\S+))?$`)

// predict returns the placement after the plan's actions have run. If lost is not empty, that node loses power first.
func predict(before placement, lost string, plan api.Plan) (placement, error) {
	after := maps.Clone(before)
	maps.DeleteFunc(after, func(key, _ string) bool { return strings.HasSuffix(key, "@"+lost) })
	for _, stage := range plan.Stages {
		for _, step := range stage.Steps {
			m := planAction.FindStringSubmatch(step)
			if m == nil {
				return nil, fmt.Errorf("the plan has the unknown step %q", step)
			}
			switch key := m[2] + "@" + m[3]; m[1] {
			case "start", "demote":
				after[key] = "Started"
			case "promote":
				after[key] = "Promoted"
			case "stop":
				delete(after, key)
			case "migrate":
				delete(after, key)
				after[m[2]+"@"+m[4]] = "Started"
			}
		}
	}
	return after, nil
}

// comparePlacement returns an error if got differs from want, or has a resource that the plan leaves stopped.
func comparePlacement(got, want placement, plan api.Plan) error {
	if !maps.Equal(got, want) {
		return fmt.Errorf("the placement differs\ngot:    %s\nwant:   %s", got, want)
	}
	for _, sentence := range plan.Stopped {
		id, _, _ := strings.Cut(sentence, " ")
		for key := range got {
			if strings.HasPrefix(key, id+"@") {
				return fmt.Errorf("%s is active, but the plan says: %s", key, sentence)
			}
		}
	}
	return nil
}
