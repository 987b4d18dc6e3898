package daemons

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"gpcs/test/safety/histories"
	"gpcs/test/safety/oracle"
)

// stepState is the progress of the steps. cluster.mu guards it.
type stepState struct {
	inProgress int        // the number of faults and commands that run in the background
	armed      []*trigger // the faults that wait for a call
	alerts     []string   // since the last rest
	restedAt   time.Time
}

// trigger starts a fault when a call begins or ends.
type trigger struct {
	text  string // part of the call
	skip  int    // the number of matching calls to let pass
	atEnd bool
	fire  func()
}

// step is a parsed line of a history; see README.md.
type step struct {
	run func(*cluster)
	// isTolerable is true for a fault that must change no agent call. isInput is true for a command or a failing service.
	isTolerable, isInput, settles bool
	isSevere                      bool
	reboots                       bool // the step takes nodes down after its command has ended
}

// stepParser reads one line.
type stepParser struct {
	layout
	line histories.Line
	args []string // the words after the first one, without the options
	errs []error
}

func parseHistory(h histories.History) (l layout, steps []step, err error) {
	l, err = parseLayout(h.Layout)
	steps = make([]step, len(h.Steps))
	for i := 0; i < len(steps) && err == nil; i++ {
		steps[i], err = parseStep(l, h.Steps[i])
	}
	return l, steps, err
}

func parseStep(l layout, line histories.Line) (step, error) {
	p := &stepParser{layout: l, line: line}
	if shell, isCommand := strings.CutSuffix(line[0], ":"); isCommand {
		s := p.command(shell)
		return s, p.err()
	}
	if p.readArguments(); len(p.errs) > 0 {
		return step{}, p.err()
	}
	var s step
	switch line[0] {
	case "settle":
		s = step{settles: true, run: func(c *cluster) { c.settle() }}
	case "wait":
		d, err := time.ParseDuration(p.arg(0))
		p.errs, s.run = append(p.errs, err), func(*cluster) { time.Sleep(d) }
	case "renumber":
		s = p.renumber()
	case "fail":
		failing := call{p.optionalNode(2), p.resource(), p.arg(1)}
		if !slices.Contains(fallibleActions, failing.action) {
			p.failf("the action must be one of %s", strings.Join(fallibleActions, ", "))
		}
		s.run = func(c *cluster) { c.locked(func() { c.faults.failNext = append(c.faults.failNext, failing) }) }
	default:
		s = p.fault()
		s.run = p.schedule(s.run)
	}
	return s, p.err()
}

// stepSyntax holds the maximum number of arguments of each step, and its options.
var stepSyntax = map[string]struct {
	maxArgs int
	options string
}{
	"settle": {0, ""}, "wait": {1, ""}, "renumber": {1, ""}, "fail": {3, ""},
	"crash": {2, "when after"}, "status": {1, "when after"}, "poweron": {1, "when after"},
	"restart": {1, "when after for"}, "kill": {1, "when after for"}, "poweroff": {1, "when after for"},
	"hang": {1, "when after for"}, "breakkey": {1, "when after for"}, "faildisk": {1, "when after for"},
	"cut": {1, "when after for from"}, "upgrade": {1, "when after for"},
}

// fallibleActions lists the actions that the step "fail" accepts. A monitor fails only after a crash.
var fallibleActions = []string{"start", "stop", "promote", "demote", "notify", "migrate_to", "migrate_from"}

// readArguments fills p.args, and rejects the words that the step would ignore.
func (p *stepParser) readArguments() {
	syntax, isKnown := stepSyntax[p.line[0]]
	if !isKnown {
		p.failf("unknown step")
		return
	}
	for _, word := range p.line[1:] {
		if name, _, isOption := strings.Cut(word, "="); !isOption {
			p.args = append(p.args, word)
		} else if !slices.Contains(strings.Fields(syntax.options), name) {
			p.failf("unknown option %q", name)
		}
	}
	if len(p.args) > syntax.maxArgs {
		p.failf("unexpected argument %q", p.args[syntax.maxArgs])
	}
}

// resource returns the first argument, which must be a resource that a simulated agent runs.
func (p *stepParser) resource() string {
	name := p.arg(0)
	if isVirtualIP(name) || name == remoteNode {
		p.failf("%s has no simulated agent", name)
	}
	return name
}

func (p *stepParser) failf(format string, args ...any) {
	p.errs = append(p.errs, fmt.Errorf(format, args...))
}

func (p *stepParser) err() error {
	if err := errors.Join(p.errs...); err != nil {
		return fmt.Errorf("step %q: %w", p.line, err)
	}
	return nil
}

func (p *stepParser) arg(i int) string {
	if i >= len(p.args) {
		p.failf("an argument is missing")
		return ""
	}
	return p.args[i]
}

func (p *stepParser) duration(option string) time.Duration {
	d, err := p.line.Duration(option)
	p.errs = append(p.errs, err)
	return d
}

// nodes returns the hosts in a comma-separated list. "all" stands for the members.
func (p *stepParser) nodes(list string) []string {
	if list == "all" {
		return p.memberNames()
	}
	names := strings.Split(list, ",")
	for _, name := range names {
		if !slices.Contains(p.hostNames(), name) {
			p.failf("the layout has no host %q", name)
		}
	}
	return names
}

func (p *stepParser) optionalNode(i int) string {
	if i >= len(p.args) {
		return ""
	}
	return p.nodes(p.args[i])[0]
}

func (p *stepParser) command(shell string) step {
	line, mark := p.line[1:], p.line[len(p.line)-1]
	isBackground, mayFail := mark == "&", mark == "?"
	if isBackground || mayFail {
		line = line[:len(line)-1]
	}
	if len(line) < 2 || line[0] != "pcs" {
		p.failf("a command begins with pcs")
		return step{}
	}
	if shell != "any" && !slices.Contains(p.hostNames(), shell) {
		p.failf("the layout has no host %q", shell)
	}
	run := func(c *cluster) {
		n := c.liveMember()
		if shell != "any" {
			n = c.node(shell)
		}
		if output, ok := c.administer(n, line[1:]); !ok && !mayFail {
			c.locked(func() { c.failedSteps = append(c.failedSteps, p.line.String()+": "+output) })
		}
	}
	if isBackground {
		return step{isInput: true, run: func(c *cluster) { c.inBackground(func() { run(c) }) }}
	}
	return step{isInput: true, reboots: slices.Contains(line, "reboot"), run: run}
}

func (p *stepParser) renumber() step {
	var ids []int
	for text := range strings.SplitSeq(p.arg(0), ",") {
		id, err := strconv.Atoi(text)
		ids, p.errs = append(ids, id), append(p.errs, err)
	}
	if len(ids) > p.members {
		p.failf("the layout has only %d members", p.members)
	}
	return step{isInput: true, run: func(c *cluster) { c.renumber(ids...) }}
}

func (p *stepParser) fault() step {
	verb, length := p.line[0], p.duration("for")
	if verb == "crash" {
		rsc, on := p.resource(), p.optionalNode(1)
		return step{isInput: true, run: func(c *cluster) { c.crash(rsc, on) }}
	}
	names, peers := p.nodes(p.arg(0)), p.hostNames()
	if p.line.Option("from") != "" {
		peers = p.nodes(p.line.Option("from"))
	}
	isBrief := length <= p.tolerated()*3/4 && !slices.Contains(names, remoteNode) && !slices.Contains(names, guestNode)
	faults := map[string]struct {
		isTolerable, needsLength bool
		inject                   func(*cluster, *node)
	}{
		"restart":  {isBrief, false, func(c *cluster, n *node) { c.restart(n, false, length); c.queryDuringRestart(n) }},
		"kill":     {isBrief, false, func(c *cluster, n *node) { c.restart(n, true, length); c.queryDuringRestart(n) }},
		"upgrade":  {isBrief, false, func(c *cluster, n *node) { c.upgrade(n, length); c.queryDuringRestart(n) }},
		"cut":      {isBrief && length < 5*time.Second, true, func(c *cluster, n *node) { c.cut(n, c.named(peers), length) }},
		"poweroff": {false, false, func(c *cluster, n *node) { c.powerCycle(n, length) }},
		"poweron":  {false, false, func(c *cluster, n *node) { c.boot(n) }},
		"breakkey": {false, true, func(c *cluster, n *node) { c.breakKey(n, length) }},
		"hang":     {false, true, func(c *cluster, n *node) { c.hang(n, length) }},
		"faildisk": {false, true, func(c *cluster, n *node) { c.failDisk(n, length) }},
		"status":   {true, false, (*cluster).checkStatusIfUnchanged},
	}
	f := faults[verb]
	if f.needsLength && length == 0 {
		p.failf("the option for is missing")
	}
	return step{isTolerable: f.isTolerable, isSevere: !f.isTolerable, run: func(c *cluster) {
		for _, n := range c.named(names) {
			c.inBackground(func() { f.inject(c, n) })
		}
	}}
}

// schedule applies the options when and after to a fault.
func (p *stepParser) schedule(inject func(*cluster)) func(*cluster) {
	when, delay := p.line.Option("when"), p.duration("after")
	return func(c *cluster) {
		fire := func() {
			time.Sleep(delay)
			inject(c)
		}
		if when == "" {
			c.inBackground(fire)
			time.Sleep(time.Microsecond) // the fault begins before the next step
			return
		}
		t := &trigger{fire: fire}
		t.text, t.atEnd = strings.CutSuffix(when, " ends")
		if n, err := strconv.Atoi(t.text); err == nil {
			t.text, t.skip = "", n-1
		}
		c.locked(func() { c.schedule.armed = append(c.schedule.armed, t) })
	}
}

func (c *cluster) named(names []string) (nodes []*node) {
	for _, name := range names {
		nodes = append(nodes, c.node(name))
	}
	return nodes
}

// inBackground runs f in a goroutine, which settle waits for.
func (c *cluster) inBackground(f func()) { c.locked(func() { c.inBackgroundLocked(f) }) }

func (c *cluster) inBackgroundLocked(f func()) {
	c.schedule.inProgress++
	go func() {
		f()
		c.locked(func() { c.schedule.inProgress-- })
	}()
}

// triggerLocked starts the faults that wait for a call.
func (c *cluster) triggerLocked(what call, hasEnded bool) {
	c.schedule.armed = slices.DeleteFunc(c.schedule.armed, func(t *trigger) bool {
		if t.atEnd != hasEnded || !strings.Contains(what.String(), t.text) {
			return false
		}
		if t.skip--; t.skip < 0 {
			c.inBackgroundLocked(t.fire)
		}
		return t.skip < 0
	})
}

// fireArmed starts the faults whose call has not occurred, and reports whether there were any.
func (c *cluster) fireArmed() (hasFired bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, t := range c.schedule.armed {
		if t.text != "" {
			c.failedSteps = append(c.failedSteps, fmt.Sprintf("no agent call matches when='%s'", t.text))
		}
		c.inBackgroundLocked(t.fire)
	}
	hasFired, c.schedule.armed = len(c.schedule.armed) > 0, nil
	return hasFired
}

// checkStatusIfUnchanged checks the status on a node, if nothing but tolerated faults has happened since the last rest.
func (c *cluster) checkStatusIfUnchanged(n *node) {
	isUnchanged := false
	c.locked(func() {
		isUnchanged = c.isAvailableLocked(n) && c.faults.touched[n] == 0 && !slices.ContainsFunc(c.events, func(e oracle.Event) bool {
			isInput := e.Kind == oracle.Call || e.Kind == oracle.Report || e.Kind == oracle.Leave || e.Kind == oracle.Fault && e.Effect == oracle.Loss
			return isInput && c.began.Add(e.At).After(c.schedule.restedAt)
		})
	})
	if isUnchanged {
		c.checkStatus(n)
	}
}

// do runs lines of a history.
func (c *cluster) do(lines ...string) {
	for _, line := range lines {
		s, err := parseStep(c.layout, histories.Split(line))
		check(err)
		s.run(c)
	}
}
