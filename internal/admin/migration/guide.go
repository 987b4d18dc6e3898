package migration

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/model"
	"gpcs/internal/cib/option"
)

// Stack names the cluster software of a node.
type Stack string

// The two stacks. The zero Stack means that the node could not be examined.
const (
	Gpcs      Stack = "gpcs"
	Pacemaker Stack = "Pacemaker"
)

// Stage is the part of a migration that has to be done next.
type Stage string

// The stages, in the order in which a migration passes them.
const (
	Unknown Stage = "unknown" // a node could not be examined
	Prepare Stage = "prepare" // the old stack manages the resources
	Stop    Stage = "stop"    // the old stack runs in maintenance mode
	Install Stage = "install" // the old stack is stopped, and still installed on a node
	Start   Stage = "start"   // the new stack is installed on all nodes, and stopped on a node
	Resume  Stage = "resume"  // the new stack runs on all nodes in maintenance mode
	Done    Stage = "done"
)

// Node holds the state of one node of corosync.conf.
type Node struct {
	Name    string `json:"name"`
	Stack   Stack  `json:"stack,omitempty"`
	Running bool   `json:"running"` // cluster services are running
	// Error says why Stack is unknown or, for a gpcs node, why Check is nil.
	Error string `json:"error,omitempty"`
	// Check is the node's result of Check or CheckBack. It is nil for another node that has Pacemaker, because pcsd
	// cannot run gpcs.
	Check *Result `json:"check,omitempty"`
	SBD   bool    `json:"-"` // SBD is enabled
}

// Cluster is the input of Guide.
type Cluster struct {
	Back  bool // the migration is from gpcs to Pacemaker
	Force bool // items that are not carried over do not hold up the migration
	Nodes []Node
	Local string // name of the local node
	// Live is the CIB of the cluster services on the local node, and LiveStack is their stack. Both are zero if they
	// are stopped. LiveError is set instead if they run, but their CIB cannot be read.
	Live      *cib.Document
	LiveStack Stack
	LiveError string
	// PacemakerGraph is the transition that Pacemaker's own scheduler computes for WithoutMaintenance(Live), or nil.
	PacemakerGraph []byte
	Now            time.Time
}

// Problem is a reason why the migration must not continue yet.
type Problem struct {
	Text   string `json:"text"`
	Advice string `json:"advice,omitempty"`
	// isTemporary is true if the problem normally ends without an administrator.
	isTemporary bool
}

// Step is the state of a migration, and what to do next.
type Step struct {
	To       Stack     `json:"to"`
	Stage    Stage     `json:"stage"`
	Nodes    []Node    `json:"nodes"`
	Notes    []string  `json:"notes,omitempty"`
	Problems []Problem `json:"problems"`
	// Next and Command describe the next step. They are empty if there are problems, and at the end.
	Next    string `json:"next,omitempty"`
	Command string `json:"command,omitempty"`
	// EndsMaintenance is true if the caller has to end maintenance mode and then call Ended. It is never true while
	// Pacemaker runs on the local node. The operation history then has only probes, and repeating them loses nothing.
	EndsMaintenance bool `json:"-"`
}

// guide holds the state of one call of Guide.
type guide struct {
	Cluster
	Step     Step
	from, to Stack
	model    *model.Cluster // of Live, or nil
	// attributeUsers caches transientAttributeUsers(Live).
	attributeUsers map[string][]string
}

// Guide returns the stage of a migration and its next step. It depends only on the present state of the nodes, so a
// migration can be interrupted, continued on another node, or reversed at any stage.
func Guide(c Cluster) Step {
	g := &guide{Cluster: c, from: Pacemaker, to: Gpcs}
	if c.Back {
		g.from, g.to = Gpcs, Pacemaker
	}
	g.readMembership()
	g.Step = Step{To: g.to, Nodes: g.Nodes, Problems: []Problem{}}
	switch {
	case g.names(func(n Node) bool { return n.Stack == "" }) != nil:
		g.reportUnexamined()
	case g.running(g.from) != nil:
		g.leaveOldStack()
	case g.installed(g.from) != nil:
		g.install()
	case len(g.running(g.to)) < len(g.Nodes):
		g.start()
	default:
		g.resume()
	}
	if len(g.Step.Problems) > 0 {
		g.Step.Next, g.Step.Command, g.Step.EndsMaintenance = "", "", false
	}
	return g.Step
}

// readMembership sets g.model, and completes g.Nodes from it. The two stacks cannot communicate, so a member of the local
// node's cluster runs the same stack, whatever its management daemon has reported.
func (g *guide) readMembership() {
	g.Nodes = slices.Clone(g.Nodes)
	if g.Live == nil {
		return
	}
	var err error
	if g.model, err = model.Unpack(g.Live, g.Now.Unix()); err != nil {
		g.model, g.LiveError = nil, err.Error()
		return
	}
	for i, n := range g.Nodes {
		// The steps for the old stack use the management daemons, so a node that did not respond stays unexamined.
		if (n.Name == g.Local || g.isOnline(n.Name)) && (n.Stack != "" || g.LiveStack == g.to) {
			if n.Stack == "" {
				g.Nodes[i].Error = ""
			}
			g.Nodes[i].Stack, g.Nodes[i].Running = g.LiveStack, true
		}
	}
}

func (g *guide) isOnline(name string) bool {
	n := g.model.Node(name)
	return n != nil && n.Online && !n.Unclean && !n.Pending
}

func (g *guide) names(match func(Node) bool) (names []string) {
	for _, n := range g.Nodes {
		if match(n) {
			names = append(names, n.Name)
		}
	}
	return names
}

func (g *guide) installed(s Stack) []string {
	return g.names(func(n Node) bool { return n.Stack == s })
}

func (g *guide) running(s Stack) []string {
	return g.names(func(n Node) bool { return n.Stack == s && n.Running })
}

func (g *guide) addNote(format string, args ...any) {
	g.Step.Notes = append(g.Step.Notes, fmt.Sprintf(format, args...))
}

func (g *guide) refuse(text, advice string) {
	g.Step.Problems = append(g.Step.Problems, Problem{Text: text, Advice: advice})
}

func (g *guide) await(text, advice string) {
	g.Step.Problems = append(g.Step.Problems, Problem{Text: text, Advice: advice, isTemporary: true})
}

func list(names []string) string { return strings.Join(names, ", ") }

// checkCommand returns the command that shows the findings of a node.
func (g *guide) checkCommand() string {
	if g.Back {
		return "'gpcs migrate check --back'"
	}
	return "'gpcs migrate check'"
}

func (g *guide) reportUnexamined() {
	g.Step.Stage = Unknown
	for _, n := range g.Nodes {
		if n.Stack == "" {
			g.refuse(n.Name+" could not be examined: "+n.Error,
				"check that the node is up and that 'systemctl status pcsd' is active there. If its token is missing, run 'pcs host auth "+n.Name+"'")
		}
	}
}

// requireLive reports whether g.model describes the cluster of the stack s, which runs on at least one node. If not,
// it adds a problem.
func (g *guide) requireLive(s Stack) bool {
	switch nodes := g.running(s); {
	case g.model != nil && g.LiveStack == s:
		return true
	case slices.Contains(nodes, g.Local):
		g.await("the CIB of this node cannot be read: "+g.LiveError, "check 'pcs status'")
	default:
		g.refuse(fmt.Sprintf("%s does not run on this node, so its cluster cannot be examined from here", s), "run this command on "+nodes[0])
	}
	return false
}

// leaveOldStack handles the stages in which the old stack still runs.
func (g *guide) leaveOldStack() {
	g.Step.Stage = Unknown
	if others := g.running(g.to); others != nil {
		g.addNote("Warning: %s runs on %s while %s runs on %s. They are two separate clusters. Keep both in maintenance mode.",
			g.from, list(g.running(g.from)), g.to, list(others))
	}
	if !g.requireLive(g.from) {
		return
	}
	g.reviewChecks()
	g.awaitOperations()
	g.requireLocksReleased()
	if g.model.Config.Maintenance {
		g.stop()
	} else {
		g.prepare()
	}
}

// requireLocksReleased adds a problem if a user of the DLM is active. The check of the files sees only that such a resource is
// disabled, which does not stop it in maintenance mode.
func (g *guide) requireLocksReleased() {
	var active []string
	read := option.NewReader(g.Live)
	for _, r := range g.model.All {
		if r.Kind != model.Primitive || len(r.RunningOn) == 0 || r.XML == nil {
			continue
		}
		if e, _ := read.Primitive(r.XML); needsLocks(e) && !slices.Contains(active, cib.ID(r.XML)) {
			active = append(active, cib.ID(r.XML))
		}
	}
	if active == nil {
		return
	}
	advice := "disable these resources, and wait until 'pcs status' shows them as stopped"
	switch {
	case g.installed(g.to) != nil: // the old stack would fence the nodes that have the new one
		advice = "keep maintenance mode. Stop these resources manually, and run 'pcs resource refresh'"
	case g.model.Config.Maintenance:
		advice = "end maintenance mode, because nothing stops in it. Then " + advice
	}
	g.refuse("users of the lock manager (DLM) are still active: "+shortList(active)+
		". A node that holds locks must be rebooted after corosync has stopped", advice)
}

func (g *guide) prepare() {
	g.Step.Stage = Prepare
	for _, name := range g.installed(g.from) {
		if !g.isOnline(name) {
			g.refuse(name+" is not online, so it would not learn of maintenance mode", "bring it back into the cluster first; see 'pcs status'")
		}
	}
	g.Step.Next, g.Step.Command = "Enable maintenance mode. Resources do not fail over until it ends.", "pcs property set maintenance-mode=true"
	if unchecked := g.names(func(n Node) bool { return n.Check == nil && n.Stack == g.from }); unchecked != nil {
		g.Step.Next = fmt.Sprintf("Run %s on %s, whose files cannot be checked from here. If it exits with status 0, enable maintenance mode. "+
			"Resources do not fail over until it ends.", g.checkCommand(), list(unchecked))
	}
}

func (g *guide) stop() {
	g.Step.Stage = Stop
	for _, name := range g.running(g.from) {
		if !g.isOnline(name) {
			g.refuse(name+" runs cluster services but is not online here, so it may not be in maintenance mode", "check 'pcs status' there")
		}
	}
	for _, r := range g.model.All {
		if r.Kind == model.Primitive && r.Managed && len(r.RunningOn) > 0 {
			g.refuse(r.ID+" is still managed, so stopping the cluster would stop it", "remove its is-managed and maintenance meta attributes")
		}
	}
	g.Step.Next, g.Step.Command = "Stop cluster services. Your resources keep running.", "pcs cluster stop --all"
	if g.installed(g.to) != nil { // the other cluster may not be in maintenance mode
		g.Step.Command = "pcs cluster stop --force " + strings.Join(g.running(g.from), " ")
	}
}

func (g *guide) install() {
	g.Step.Stage = Install
	g.reviewChecks()
	if nodes := g.running(g.to); nodes != nil && g.model != nil && !g.model.Config.Maintenance {
		g.refuse(fmt.Sprintf("%s already runs on %s without maintenance mode. It may fence the other nodes, or start their resources again", g.to, list(nodes)),
			"run: pcs property set maintenance-mode=true")
	}
	g.noteStoredMaintenance()
	page := "docs/migrate/from-pacemaker.md"
	if g.Back {
		page = "docs/migrate/back-to-pacemaker.md"
	}
	g.Step.Next = fmt.Sprintf("Install %s on %s, as %s in the gpcs manual shows. If you have done that, restart pcsd there.",
		g.to, list(g.installed(g.from)), page)
}

func (g *guide) start() {
	g.Step.Stage = Start
	g.reviewChecks()
	g.noteStoredMaintenance()
	with, without := g.names(func(n Node) bool { return n.SBD }), g.names(func(n Node) bool { return !n.SBD })
	if with != nil && without != nil {
		g.refuse(fmt.Sprintf("SBD is enabled on %s, but not on %s", list(with), list(without)),
			"follow 'SBD' in docs/migrate/from-pacemaker.md of the gpcs manual")
	}
	g.Step.Next, g.Step.Command = "Start cluster services.", "pcs cluster start --all"
}

// noteStoredMaintenance warns if a node's stored CIB is not in maintenance mode. That is not a problem, because a cluster
// may also be migrated while its resources are stopped.
func (g *guide) noteStoredMaintenance() {
	if nodes := g.names(func(n Node) bool { return n.Check != nil && n.Check.Version != "" && !n.Check.Maintenance }); nodes != nil {
		g.addNote("Warning: the CIB on %s is not in maintenance mode. The cluster will manage its resources as soon as it starts, "+
			"and may fence a node that does not join. Start all nodes together.", list(nodes))
	}
}

// reviewChecks adds a problem for each node that should have a check but has none, and for each finding that must be
// resolved first. A finding that several nodes share is reported once.
func (g *guide) reviewChecks() {
	var blocking []Finding
	nodes, differences := map[Finding][]string{}, map[Finding]bool{}
	for _, n := range g.Nodes {
		if n.Check == nil {
			if n.Stack == g.from && g.Back || n.Stack == g.to && !g.Back {
				g.refuse("the files of "+n.Name+" could not be checked: "+n.Error, "run "+g.checkCommand()+" there to see the cause")
			}
			continue
		}
		for _, f := range n.Check.List {
			if f.Effect == Lost || f.Effect == Differs && f.Code == lockManagerCode && g.running(g.from) != nil {
				if nodes[f] = append(nodes[f], n.Name); len(nodes[f]) == 1 {
					blocking = append(blocking, f)
				}
			} else if f.Effect == Differs && f.Code != "NO_MAINTENANCE" {
				differences[f] = true
			}
		}
	}
	for _, f := range blocking {
		if text := fmt.Sprintf("%s: %s: %s", list(nodes[f]), f.Subject, f.Text); g.Force && f.Code != lockManagerCode {
			g.addNote("Accepted with --force: %s.", text)
		} else {
			g.refuse(text, f.Advice)
		}
	}
	if len(differences) > 0 && g.model != nil && !g.model.Config.Maintenance {
		g.addNote("Read the differences that %s lists.", g.checkCommand())
	}
}

// awaitOperations adds a problem if an operation other than a recurring monitor is in flight.
func (g *guide) awaitOperations() {
	var pending []string
	for _, state := range cib.NodeStates(g.Live) {
		for _, history := range cib.Histories(state) {
			for _, op := range cib.Operations(history) {
				if h := cib.ReadEntry(op); h.ExecStatus == cib.ExecPending && h.IntervalMS == 0 {
					pending = append(pending, fmt.Sprintf("%s of %s on %s", h.Task, cib.ID(history), cib.NodeName(state)))
				}
			}
		}
	}
	if pending != nil {
		g.await("operations are in flight: "+shortList(pending), "wait until they have ended")
	}
}

// shortList is like list, but names only the first few items.
func shortList(items []string) string {
	const shown = 5
	if len(items) <= shown {
		return list(items)
	}
	return fmt.Sprintf("%s and %d more", list(items[:shown]), len(items)-shown)
}
