package daemons

import (
	"fmt"
	"io"
	"os"
	"os/user"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"gpcs/internal/api"
	"gpcs/internal/cli"
	"gpcs/internal/cli/console"
	"gpcs/test/internal/simhost"
	"gpcs/test/testutil/wait"
)

const (
	// commandTimeout is the time after which a command of a scenario gets SIGTERM.
	commandTimeout = 90 * time.Second
	// pollTimeout is the time within which a scenario must reach an awaited state.
	pollTimeout = 30 * time.Second
)

// scenario is a test that creates its own resources, runs commands and checks their output. Its methods identify nodes by name.
type scenario struct {
	*cluster
	t *testing.T // belongs to a goroutine outside the bubble, so use fatalf instead of t.Fatalf
}

// runScenario boots a cluster without resources and without fencing, waits until it is idle, and runs script.
func runScenario(t *testing.T, l layout, script func(*scenario)) {
	l.isEmpty = true
	simulate(t, l, func(c *cluster) {
		done := make(chan struct{})
		go func() {
			defer close(done)
			s := &scenario{c, t}
			s.awaitSettled()
			script(s)
		}()
		<-done
	})
}

// emptyCIB returns a configuration with the given node entries, whose only resource is the connection to the remote node.
func (l layout) emptyCIB(nodes string) string {
	resources := ""
	if l.remote {
		resources = `<primitive id="far" class="ocf" provider="pacemaker" type="remote"/>`
	}
	return `<cib validate-with="pacemaker-3.9" crm_feature_set="3.19.0" epoch="5" admin_epoch="0" num_updates="0"><configuration>` +
		`<crm_config>` + pairs("cluster_property_set", "cib-bootstrap-options", "stonith-enabled", "false") + `</crm_config>` +
		`<nodes>` + nodes + `</nodes><resources>` + resources + `</resources><constraints/></configuration><status/></cib>`
}

// fatalf fails the test and ends the calling goroutine.
func (s *scenario) fatalf(format string, args ...any) {
	s.t.Helper()
	s.t.Errorf(format, args...)
	runtime.Goexit()
}

// eventually calls f until it returns nil, and ends the scenario if that takes longer than pollTimeout.
func (s *scenario) eventually(f func() error) {
	s.t.Helper()
	if err := wait.Poll(pollTimeout, 250*time.Millisecond, f); err != nil {
		s.fatalf("%v", err)
	}
}

// result is the outcome of a command.
type result struct {
	stdout, stderr string
	code           int
	timedOut       bool
}

func (r result) output() string { return r.stdout + r.stderr }

var argumentPattern = regexp.MustCompile(`'[^']*'|\S+`)

// launch starts a command line of pcs or a Pacemaker tool. Single quotes can enclose a whole argument. The exit status is
// valid when the process has ended.
func (s *scenario) launch(name, line string, stdout, stderr io.Writer) (p *simhost.Process, code *int) {
	s.note("* on %s: %s", name, line)
	argv := argumentPattern.FindAllString(line, -1)
	for i := range argv {
		argv[i] = strings.Trim(argv[i], "'")
	}
	root := s.node(name).Root()
	code = new(int)
	return s.node(name).Go(func(p *simhost.Process) {
		env := console.Env{Stdin: strings.NewReader(""), Stdout: stdout, Stderr: stderr, Root: root, Machine: p}
		isTool := false
		if argv[0] == "pcs" {
			*code = cli.Main(p.Context(), env, argv[1:])
		} else if *code, isTool = cli.RunTool(p.Context(), env, argv[0], argv[1:]); !isTool {
			panic("no tool " + argv[0])
		}
	}), code
}

func (b *lockedBuilder) String() string {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.text.String()
}

// tryWithin runs a command line, and sends SIGTERM after the timeout.
func (s *scenario) tryWithin(timeout time.Duration, name, line string) result {
	var stdout, stderr lockedBuilder
	p, code := s.launch(name, line, &stdout, &stderr)
	timer := time.AfterFunc(timeout, p.Terminate)
	if <-p.Done(); p.Killed() {
		return result{stderr: name + " has no power", code: -1}
	}
	return result{stdout.String(), stderr.String(), *code, !timer.Stop()}
}

// try runs a command line and returns its result, regardless of the exit status.
func (s *scenario) try(name, line string) result { return s.tryWithin(commandTimeout, name, line) }

// must runs command lines, and returns the trimmed standard output of the last one. It ends the scenario if one fails.
func (s *scenario) must(name string, lines ...string) (stdout string) {
	s.t.Helper()
	for _, line := range lines {
		r := s.try(name, line)
		if r.code != 0 || r.timedOut {
			s.fatalf("%s on %s = %+v, want status 0", line, name, r)
		}
		stdout = r.stdout
	}
	return strings.TrimSpace(stdout)
}

// checkResult returns an error unless a command line exits with code, and its output contains all parts.
func (s *scenario) checkResult(name, line string, code int, parts ...string) error {
	r := s.try(name, line)
	if r.code != code || r.timedOut || slices.ContainsFunc(parts, func(part string) bool { return !strings.Contains(r.output(), part) }) {
		return fmt.Errorf("%s on %s: status %d, timed out: %t\n%s\nwant status %d and %q", line, name, r.code, r.timedOut, r.output(), code, parts)
	}
	return nil
}

// checkOmits returns an error unless a command line succeeds, and its output contains none of the parts.
func (s *scenario) checkOmits(name, line string, parts ...string) error {
	r := s.try(name, line)
	if r.code != 0 || slices.ContainsFunc(parts, func(part string) bool { return strings.Contains(r.output(), part) }) {
		return fmt.Errorf("%s on %s: status %d\n%s\nwant status 0 and none of %q", line, name, r.code, r.output(), parts)
	}
	return nil
}

// expectOutput checks that a command line succeeds and prints all parts.
func (s *scenario) expectOutput(name, line string, parts ...string) {
	s.t.Helper()
	if err := s.checkResult(name, line, 0, parts...); err != nil {
		s.t.Error(err)
	}
}

// expectRefusal checks that a command line exits with status 1 and prints all parts.
func (s *scenario) expectRefusal(name, line string, parts ...string) {
	s.t.Helper()
	if err := s.checkResult(name, line, 1, parts...); err != nil {
		s.t.Error(err)
	}
}

// expectOmits checks that a command line succeeds and prints none of the parts.
func (s *scenario) expectOmits(name, line string, parts ...string) {
	s.t.Helper()
	if err := s.checkOmits(name, line, parts...); err != nil {
		s.t.Error(err)
	}
}

// awaitOutput repeats a command line until it succeeds and prints all parts.
func (s *scenario) awaitOutput(name, line string, parts ...string) {
	s.t.Helper()
	s.eventually(func() error { return s.checkResult(name, line, 0, parts...) })
}

// awaitOmits repeats a command line until it succeeds and prints none of the parts.
func (s *scenario) awaitOmits(name, line string, parts ...string) {
	s.t.Helper()
	s.eventually(func() error { return s.checkOmits(name, line, parts...) })
}

// awaitState waits until the state that a node's daemon reports satisfies a condition, which want describes.
func (s *scenario) awaitState(name, want string, holds func(api.State) bool) {
	s.t.Helper()
	s.eventually(func() error {
		if state, err := s.state(name); err != nil || !holds(state) {
			return fmt.Errorf("state of %s = %+v, %v, want %s", name, state, err, want)
		}
		return nil
	})
}

// awaitPartition waits until each of the nodes has a DC and a view of exactly these nodes, with or without quorum.
func (s *scenario) awaitPartition(isQuorate bool, names ...string) {
	s.t.Helper()
	for _, name := range names {
		s.awaitState(name, fmt.Sprintf("a DC, the members %v and quorate = %t", names, isQuorate), func(state api.State) bool {
			var online []string
			for _, member := range state.View.Members {
				if member.Online {
					online = append(online, member.Name)
				}
			}
			return state.View.DC != 0 && slices.Equal(online, names) && state.View.Quorate == isQuorate
		})
	}
}

// awaitSettled waits until all members have all votes, and the cluster is idle.
func (s *scenario) awaitSettled() {
	s.t.Helper()
	s.awaitPartition(true, s.memberNames()...)
	for _, name := range s.memberNames() {
		s.awaitState(name, "all votes", func(state api.State) bool {
			return state.Quorum.Expected == s.members && state.Quorum.Total == s.members
		})
	}
	s.must("node1", "pcs status wait 60")
}

// startServicesOn starts cluster services on the nodes at the same time, and waits until they have joined.
func (s *scenario) startServicesOn(names ...string) {
	var starts sync.WaitGroup
	for _, name := range names {
		starts.Go(func() { s.expectOutput(name, "pcs cluster start --wait=60") })
	}
	starts.Wait()
}

// currentDC returns the name of the DC. All members must be online.
func (s *scenario) currentDC() string {
	s.t.Helper()
	words := strings.Fields(s.must("node1", "crmadmin -D"))
	return words[len(words)-1]
}

// setIsolated drops or restores the traffic between a member and the other members.
func (s *scenario) setIsolated(name string, isIsolated bool) {
	s.note("* %s is isolated: %t", name, isIsolated)
	for _, other := range s.memberNames(name) {
		s.world.SetCut(s.node(name).Host, s.node(other).Host, isIsolated)
	}
}

// activeOn returns the nodes on which the simulated agents run a resource.
func (s *scenario) activeOn(rsc string) (names []string) {
	s.locked(func() { names = s.activeOnLocked(rsc) })
	return names
}

// awaitActive waits until a resource runs on exactly the given nodes.
func (s *scenario) awaitActive(rsc string, want ...string) {
	s.t.Helper()
	s.eventually(func() error {
		if got := s.activeOn(rsc); !slices.Equal(got, want) {
			return fmt.Errorf("%s runs on %v, want %v", rsc, got, want)
		}
		return nil
	})
}

// takeCalls returns the agent calls since its last call, without the monitors.
func (s *scenario) takeCalls() (calls []call) {
	s.locked(func() { calls, s.agents.calls = s.agents.calls, nil })
	return calls
}

// installAgent installs the agent ocf:sim:NAME on all nodes. It behaves like ocf:sim:service, except for the runs for which
// override returns true.
func (s *scenario) installAgent(name string, override agentOverride) {
	for _, n := range s.nodes {
		check(os.WriteFile(filepath.Join(n.Root().OCFDir("sim"), name), nil, 0o700))
	}
	s.overrides.Store(name, override)
}

// agentOverride is called at the beginning of an agent's run. If isDone is true, the agent exits with code.
type agentOverride func(p *simhost.Process, cmd simhost.Command) (code int, isDone bool)

// runOverride calls the agentOverride of an agent, if it has one.
func (c *cluster) runOverride(p *simhost.Process, cmd simhost.Command) (code int, isDone bool) {
	if override, ok := c.overrides.Load(filepath.Base(cmd.Path)); ok {
		return override.(agentOverride)(p, cmd)
	}
	return 0, false
}

func isProbe(cmd simhost.Command) bool {
	return cmd.Args[0] == "monitor" && cmd.Env["OCF_RESKEY_CRM_meta_interval"] == "0"
}

// userName returns the name of the user who runs the test. The CLI records its changes under that name.
func userName() string {
	current, err := user.Current()
	check(err)
	return current.Username
}
