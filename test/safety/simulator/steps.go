package simulator

import (
	"fmt"
	"slices"
	"strings"
	"time"
)

// stepKind defines a step of a history.
type stepKind struct {
	name string
	// argument is the word that follows the name: nodeArgument, remoteArgument, another placeholder, or "" if there is none.
	argument string
	options  string
	// needs reports whether the step applies to a layout. It is nil if it applies to all.
	needs func(w *world) bool
	do    func(w *world, s *step)
	help  string
}

const (
	nodeArgument   = "NODE"
	remoteArgument = "REMOTE"
)

func hasEngine(w *world) bool    { return w.plan != nil }
func hasFencing(w *world) bool   { return w.fences != nil }
func hasDevices(w *world) bool   { return w.fences != nil && w.fences.sbd == nil }
func hasDisks(w *world) bool     { return w.opt.Disks }
func isPair(w *world) bool       { return w.opt.Pair }
func hasQnetd(w *world) bool     { return w.qnetd != nil }
func lacksQnetd(w *world) bool   { return w.qnetd == nil }
func hasRemotes(w *world) bool   { return len(w.remotes) > 0 }
func hasStressors(w *world) bool { return w.opt.Stress }
func hasWorkloads(w *world) bool { return w.opt.Workloads }
func hasSpares(w *world) bool    { return w.reconfigures }
func hasUpgrades(w *world) bool  { return w.hadOutdatedNodes }

// stepKinds lists all steps. It is set by init, because steps run the events that trigger other steps.
var stepKinds []stepKind

func init() {
	const node, remote = nodeArgument, remoteArgument
	stepKinds = []stepKind{
		{"wait", "DURATION", "", nil, (*world).waitStep, "let time pass"},
		{"heal", "", "", nil, func(w *world, _ *step) { w.healAll() }, "end all faults now"},
		{"settle", "", "", nil, func(w *world, _ *step) { w.settle() }, "wait until the faults have ended and the cluster is at rest"},
		{"keep", "RESOURCE", "", hasEngine, (*world).keepStep, "require that the resource is not stopped, even under overlapping faults"},
		{"limit-fencing", node, "to", hasFencing, (*world).limitFencingStep, "likewise, limit the number of fencings of a node"},
		{"check", "NAME", "", nil, (*world).checkStep, "check one guarantee on the settled cluster; only checks may follow"},

		{"partition", "", "nodes third for pause", nil, (*world).partition, "separate some nodes, and a third group, from the rest"},
		{"isolate", node, "for direction", nil, (*world).isolate, "drop the traffic of a node"},
		{"outage", "", "for", nil, (*world).outage, "drop all traffic between the nodes"},
		{"cut", node, "to for both", nil, (*world).cutLink, "drop the traffic to one other node"},
		{"drop-datagrams", node, "to for", nil, (*world).dropDatagrams, "drop the heartbeats to one other node"},
		{"block-streams", node, "for", nil, (*world).blockStreams, "drop the TCP traffic of a node"},
		{"reset-streams", node, "", nil, (*world).resetStreams, "reset some connections"},
		{"noise", "", "loss jitter for", nil, (*world).noise, "drop and delay packets at random"},
		{"replay", node, "for", nil, (*world).replay, "send old heartbeats to a node"},

		{"restart", node, "for", nil, (*world).restartStep, "kill the daemon, and start it again"},
		{"upgrade", node, "for", hasUpgrades, (*world).upgradeStep, "like restart, and raise the feature level of an outdated node"},
		{"crash-loop", node, "times", nil, (*world).crashLoop, "restart the daemon again and again"},
		{"pause", node, "for", nil, (*world).pauseStep, "stall the machine"},
		{"stop-clock", node, "for", isPair, (*world).stopClock, "pause the machine together with its clocks and its watchdog"},
		{"stall-loop", node, "for", lacksQnetd, (*world).stallLoop, "stall the membership loop, but not the heartbeats"},
		{"power-cut", node, "for", nil, (*world).powerCut, "cut the mains of the machine and its BMC"},
		{"blackout", "", "", nil, (*world).blackout, "cut the mains of all nodes"},
		{"set-clock", node, "to", nil, (*world).setClock, "set the clock to a time after the start of the history"},
		{"slow-disk", node, "latency for", nil, (*world).slowDisk, "delay the writes to the system disk"},
		{"full-disk", node, "for", nil, (*world).fullDisk, "make those writes fail"},
		{"hung-disk", node, "for", nil, (*world).hangDisk, "make those writes wait"},
		{"new-disk", node, "for", nil, (*world).newDisk, "replace the system disk, if the other nodes have all changes"},
		{"agent", node, "resource fault", hasEngine, (*world).agentFails, "kill a resource, or make its next operation fail"},

		{"leave", node, "for", nil, (*world).requestLeave, "stop the cluster services, and start them again"},
		{"standby", node, "via", hasEngine, (*world).toggleStandby, "begin or end standby"},
		{"maintenance", node, "via cluster for", hasWorkloads, (*world).beginMaintenance, "put the node or the cluster into maintenance"},
		{"configure", node, "via change percent start", hasSpares, (*world).reconfigure, "add a spare node, or change corosync.conf"},
		{"local-token", node, "percent for", lacksQnetd, (*world).changeTokenOnOneNode, "change the token on one node only"},
		{"fence", node, "via", hasFencing, (*world).fenceStep, "request a fencing"},
		{"confirm", node, "for", hasFencing, (*world).confirmManually, "unplug a lost node, and confirm that it is off"},

		{"device", node, "device fault for", hasDevices, (*world).fenceDeviceFault, "make a fence device misbehave"},
		{"switch-off", node, "for", hasDevices, (*world).switchOff, "switch the machine off, but not its BMC"},
		{"mislead", node, "for", hasFencing, (*world).misleadDevices, "pause the machine briefly while a device reports it as off"},
		{"sbd-disk", node, "disk fault for", hasDisks, (*world).diskFails, "make shared disks fail"},
		{"isolated-crash-loop", node, "for", hasFencing, (*world).partitionWithCrashLoop, "isolate a node whose daemon keeps crashing"},

		{"block-qnetd", "", "nodes direction for", hasQnetd, (*world).blockQnetd, "drop the traffic between qnetd and some nodes"},
		{"partition-qnetd", "", "nodes reached-by for pause", hasQnetd, (*world).partitionWithQnetd, "partition the nodes and qnetd"},
		{"partition-restart-qnetd", "", "nodes for", hasQnetd, (*world).restartQnetdDuringPartition, "restart qnetd during a partition"},
		{"qnetd", "", "fault for erase " + triggerOptions, hasQnetd, (*world).qnetdFails, "make qnetd fail"},
		{"heuristics", node, "for", hasQnetd, (*world).failHeuristics, "make the heuristics fail"},

		{"remote", remote, "fault for", hasRemotes, (*world).remoteFails, "make a remote node, or its router, fail"},
		{"remote-cut", remote, "nodes direction for", hasRemotes, (*world).partitionRemote, "drop its traffic with some nodes"},
		{"remote-agent", remote, "resource fault", hasRemotes, (*world).agentFails, "like agent, on a remote node"},

		{"disturb", "", "", hasStressors, (*world).disturb, "change the state of some stressors"},
		{"round", node, "fault", hasStressors, (*world).runRound, "apply and repair one fault, with a time limit for each recovery"},
	}
}

// Help describes the layouts and the steps of history files.
func Help() string {
	var b strings.Builder
	fmt.Fprintf(&b, "Options of a layout: %s\n\nSteps:\n", layoutOptions)
	for _, k := range stepKinds {
		usage := strings.TrimSpace(k.name + " " + k.argument)
		for name := range strings.FieldsSeq(k.options) {
			usage += " " + name + "="
		}
		fmt.Fprintf(&b, "  %-50s %s\n", usage, k.help)
	}
	return b.String() + "\n" + triggerHelp
}

func findStepKind(name string) *stepKind {
	if i := slices.IndexFunc(stepKinds, func(k stepKind) bool { return k.name == name }); i >= 0 {
		return &stepKinds[i]
	}
	return nil
}

func (k *stepKind) appliesTo(w *world) bool { return k.needs == nil || k.needs(w) }

// step is one line of a history.
type step struct {
	options
	kind *stepKind
	h    *host // the node that the argument names, or nil
}

func (s *step) argument() string { return s.line[1] }

// between returns a duration option, which is drawn from least to most. The default is most.
func (s *step) between(name string, least, most time.Duration) time.Duration {
	return s.duration(name, s.w.drawDuration(least, most), most)
}

// drawDuration returns a random duration for a step. It has few digits, so that people can read it.
func (w *world) drawDuration(least, most time.Duration) time.Duration {
	d := least + time.Duration(w.choices.Int64N(int64(max(most-least, 0))+1))
	if most < token/50 {
		return d.Truncate(time.Millisecond / 10)
	}
	return d.Truncate(time.Millisecond)
}

// oneIn returns a flag that is drawn with the probability 1/n.
func (s *step) oneIn(name string, n int) bool { return s.flag(name, s.w.choices.IntN(n) == 0) }

// oneOf returns an option that has one of the given values. The first one is the default.
func (s *step) oneOf(name string, values ...string) string {
	return values[s.choice(name, s.w.choices.IntN(len(values)), values...)]
}

// node returns an option that names a cluster node. The default is the first one.
func (s *step) node(name string) *host { return s.w.hostNamed(s.oneOf(name, namesOf(s.w.hosts)...)) }

// someNodes returns a list of nodes, in which each one is drawn with the probability 1/n.
func (s *step) someNodes(name string, n int) []*host {
	return s.nodes(name, slices.DeleteFunc(slices.Clone(s.w.hosts), func(*host) bool { return s.w.choices.IntN(n) != 0 }))
}

// runStep runs a step, or arms it if it has a trigger.
func (w *world) runStep(s *step) {
	if w.violation != nil || !s.parse() {
		return
	}
	if name := s.kind.name; name != "check" && name != "settle" {
		w.faultsEnded = false
	}
	if s.line.Option("when") != "" {
		w.arm(s)
	} else if s.resolveNode(nil) {
		s.run()
	}
}

// parse sets s.kind, and reports whether the line is valid.
func (s *step) parse() bool {
	words := s.line[1:]
	switch s.kind = findStepKind(s.line[0]); {
	case s.kind == nil:
		s.reject("unknown step")
	case !s.kind.appliesTo(s.w):
		s.reject("the step does not apply to this layout")
	case s.w.isFinished && s.kind.name != "check":
		s.reject("only checks may follow a check")
	case s.kind.argument == "":
		s.checkNames(words, s.kind.options)
	case len(words) == 0:
		s.reject("%s is missing", s.kind.argument)
	case s.kind.argument == nodeArgument && s.kind.name != "round":
		s.checkNames(words[1:], s.kind.options+" "+triggerOptions)
	default:
		s.checkNames(words[1:], s.kind.options)
	}
	return s.w.violation == nil
}

// resolveNode sets s.h, and reports whether the step can run. subject is the node that has triggered the step, or nil.
func (s *step) resolveNode(subject *host) bool {
	w := s.w
	if s.kind.argument != nodeArgument && s.kind.argument != remoteArgument {
		return true
	}
	switch name := s.argument(); {
	case name == "it" && subject != nil:
		s.h = subject
	case name == "dc" && s.kind.argument == nodeArgument:
		if dc := w.quorateDC(); dc != nil {
			s.h = dc.h
		}
	case w.hostNamed(name) == nil || w.hostNamed(name).isRemote() != (s.kind.argument == remoteArgument):
		s.reject("%s is not a valid %s", name, s.kind.argument)
	default:
		s.h = w.hostNamed(name)
	}
	return s.h != nil
}

func (s *step) run() {
	if name := s.kind.name; !slices.Contains([]string{"wait", "heal", "settle", "keep", "limit-fencing"}, name) {
		s.w.logf("STEP %s", s.line[:1+min(len(s.kind.argument), 1)])
		s.w.period.hasStep = true
		s.w.stats.Faults++
		s.w.stats.ByKind[name]++
	}
	s.kind.do(s.w, s)
}

func (w *world) waitStep(s *step) {
	d, err := parseDuration(s.argument())
	if err != nil {
		s.reject("%v", err)
	}
	w.runUntil(w.now+d, nil)
}

// nodesOrAll returns a list of nodes that has all of them by default. Another list is drawn with the probability 1/n.
func (s *step) nodesOrAll(name string, n int) []*host {
	if !s.isGenerated || s.w.choices.IntN(n) == 0 {
		if list := s.someNodes(name, 2); len(list) > 0 {
			return list
		}
	}
	return s.w.hosts
}
