package simulator

import (
	"strings"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/graph"
	"gpcs/internal/cib/txn"
	"gpcs/internal/engine/controller"
	"gpcs/internal/engine/sched"
	"gpcs/test/safety/histories"
	"gpcs/test/safety/oracle"
)

// Mutant names a rule of the simulator's own code that a run disables, to show that the checks detect the fault.
// Mutations of product code are patches in test/safety/mutants.
type Mutant string

// Mutants that disable rules in the code that performs the effects of the state machines.
const (
	// noReplayWindow accepts duplicate heartbeats and treats their acknowledgments as fresh.
	noReplayWindow Mutant = "accept replayed heartbeats"
	// obeyStaleDC runs commands that were decided in another view.
	obeyStaleDC Mutant = "run commands from another view"
	// keepVirtualIPs keeps the virtual IPs on an isolated node.
	keepVirtualIPs Mutant = "keep virtual IPs on an isolated node"
)

// Mutants that disable the rules that keep a stressor from delaying other resources.
const (
	// waitForSlow schedules nothing while any action is pending.
	waitForSlow Mutant = "schedule nothing while an action is in flight"
	// retryForever clears all failures before each scheduler run.
	retryForever Mutant = "clear failures before each scheduler run"
	// keepFailures keeps a fail count after the resource's parameters have changed.
	keepFailures Mutant = "keep fail counts after a parameter change"
	// noTickets hides the ticket state from the scheduler.
	noTickets Mutant = "ignore tickets"
	// noStartThrottle removes the limit on concurrent actions per node.
	noStartThrottle Mutant = "ignore the node action limit"
	// noInterleave makes clone instances wait for the instances on other nodes.
	noInterleave Mutant = "ignore interleave"
	// missDates does not rerun the scheduler when a date rule takes effect.
	missDates Mutant = "do not reschedule when a date rule takes effect"
)

// Mutants that disable rules for remote nodes.
const (
	// keepHistory keeps a remote node's operation history after it reconnects.
	keepHistory Mutant = "keep a remote node's history after it reconnects"
	// staleRouter routes a remote node's actions through its first connection host.
	staleRouter Mutant = "route actions through a remote node's first router"
	// dropDisconnectResults does not report operations whose connection was lost.
	dropDisconnectResults Mutant = "do not report operations whose connection was lost"
	// recoverRemoteWithoutProof recovers a remote node's resources before the node is fenced.
	recoverRemoteWithoutProof Mutant = "recover a remote node's resources without proof of fencing"
	// noRemotePendingRecord starts a remote operation without recording it as pending.
	noRemotePendingRecord Mutant = "do not record remote operations as pending"
	// waitForRemote makes unrelated resources wait for a remote connection.
	waitForRemote Mutant = "make unrelated resources wait for a remote connection"
)

// Mutation pairs a Mutant with the kind of history that can detect it. The other fields have the same meaning as in
// Options.
type Mutation struct {
	Rule                        Mutant
	Engine, Fencing, Stress     bool
	Remote, QuorumDevice, Disks bool
	Stressor                    string // the stressor that exposes the mutant
}

// Mutants returns all mutations.
func Mutants() []Mutation {
	list := []Mutation{{Rule: noReplayWindow}}
	for _, m := range []Mutant{obeyStaleDC, keepVirtualIPs} {
		list = append(list, Mutation{Rule: m, Engine: true})
	}
	for _, m := range []Mutant{recoverWithoutProof, recoverWithoutRecord, skipStatusCheck, firstDeviceOnly, noWaitForAll} {
		list = append(list, Mutation{Rule: m, Engine: true, Fencing: true})
	}
	for _, m := range []Mutant{ignoreSBDMessages, slowWatchdog, feedAlways, skipMsgWait, ignoreWriteErrors, oneDiskSuffices} {
		list = append(list, Mutation{Rule: m, Engine: true, Disks: true})
	}
	for _, m := range qdeviceMutants {
		list = append(list, Mutation{Rule: m, Engine: true, QuorumDevice: true})
	}
	for _, m := range []Mutant{noRemotePendingRecord, keepHistory, staleRouter, dropDisconnectResults, recoverRemoteWithoutProof} {
		list = append(list, Mutation{Rule: m, Engine: true, Remote: true})
	}
	for _, m := range []Mutation{
		{Rule: waitForRemote, Stressor: "an unreachable remote node"},
		{Rule: waitForSlow, Stressor: "a slow database"},
		{Rule: retryForever, Stressor: "an agent that is not installed"},
		{Rule: keepFailures, Stressor: "a wrong parameter that is corrected later"},
		{Rule: noStartThrottle, Stressor: "more starts than a node can run concurrently"},
		{Rule: noTickets, Stressor: "a ticket"},
		{Rule: noInterleave, Stressor: "a clone that is slow on one node"},
		{Rule: missDates, Stressor: "a rule with a date"},
	} {
		m.Engine, m.Stress = true, true
		list = append(list, m)
	}
	return list
}

// Options returns the options for a history that runs with this mutation.
func (m Mutation) Options(seed uint64) Options {
	return Options{Seed: seed, Engine: m.Engine, Fencing: m.Fencing, Stress: m.Stress, Remote: m.Remote,
		QuorumDevice: m.QuorumDevice, Disks: m.Disks, Stressor: m.Stressor, Mutant: m.Rule}
}

// mutantHistories holds a history for each mutant that random histories detect only rarely, or only by a needless fencing.
var mutantHistories = map[Mutant]string{
	keepHistory:           "layout remote clients=1\nremote r1 fault=power for=3.4s",
	noRemotePendingRecord: "layout remote\nstandby n1 via=n1\nstandby n2 via=n1\nwait 20ms\nremote r1 fault=router-daemon for=100ms",
}

// Detect returns the violation that the mutation causes in one history, or nil if there is none or if the history also fails
// without it. Seed 0 selects the mutant's entry in mutantHistories, if it has one. In a random history, a needless fencing does
// not count, because any change of the timing can lead to one of the known issues.
func (m Mutation) Detect(seed uint64) error {
	run, opt := Run, m.Options(seed)
	h, parseErr := histories.Parse(mutantHistories[m.Rule])
	isRandom := seed > 0 || parseErr != nil
	if !isRandom {
		run = func(opt Options) (Stats, error) { return Replay(h, opt) }
	}
	_, err := run(opt)
	if err == nil || isRandom && err.(Violation).Rule == oracle.NeedlessFencing {
		return nil
	}
	opt.Mutant = ""
	if _, baseline := run(opt); baseline != nil {
		return nil
	}
	return err
}

// schedule runs the scheduler and applies the mutants that concern stressors.
func (w *world) schedule(doc *cib.Document, now int64) (*graph.Graph, error) {
	m := w.opt.Mutant
	switch m {
	case waitForSlow:
		if doc.Find("status").FindElement("//lrm_rsc_op[@op-status='-1']") != nil {
			return &graph.Graph{RecheckByS: now + 1}, nil
		}
	case retryForever:
		if _, ops, err := controller.Forget(doc, now, controller.Refresh{Failed: true}); err == nil && len(ops) > 0 {
			if doc, err = txn.Apply(doc, txn.Request{Ops: ops}, ""); err != nil {
				return nil, err
			}
		}
	case keepFailures: // without a digest, a failure cannot be attributed to earlier parameters
		doc = doc.Copy()
		for _, e := range doc.Find("status").FindElements("//lrm_rsc_op") {
			if strings.HasSuffix(cib.ID(e), "_last_failure_0") {
				e.RemoveAttr("op-digest")
			}
		}
	case noTickets:
		doc = doc.Copy()
		if tickets := doc.Find("status").SelectElement("tickets"); tickets != nil {
			doc.Find("status").RemoveChild(tickets)
		}
	}
	if w.opt.OnSchedule != nil {
		w.opt.OnSchedule(w.now-time.Second, doc)
	}
	r, err := sched.Schedule(doc, sched.Options{Now: now, PacemakerCompat: m == noInterleave || m == waitForRemote})
	if err != nil {
		return nil, err
	}
	if m == missDates {
		r.Graph.RecheckByS = 0
	}
	return r.Graph, nil
}

func processors(w *world) int {
	if w.opt.Mutant == noStartThrottle {
		return 1000
	}
	return cpusPerHost
}
