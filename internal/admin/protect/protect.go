// Package protect decides which steps give a running cluster working fencing, for "pcs cluster protect". It performs no I/O.
//
// A plan has only the steps that the facts show to be missing, so an interrupted run can be repeated. Their order ensures that
// nothing relies on a mechanism before it works:
//
//  1. The witness gets a vote. From then on, only one partition can have quorum.
//  2. no-quorum-policy stops the resources in the other partition.
//  3. The watchdogs are armed, so that a node without quorum also stops if it hangs.
//  4. Fencing is enabled, so that the survivor waits for that, or for the release of the resources that allow it.
package protect

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"gpcs/internal/api"
	"gpcs/internal/cib"
	"gpcs/internal/cib/option"
	"gpcs/internal/conf"
	"gpcs/internal/fence"
)

// DefaultWatchdogTimeout outlasts the delay of the vote after its holder has failed during a split, and short stalls of a virtual machine.
const DefaultWatchdogTimeout = 15 * time.Second

// Node holds what one cluster node has reported.
type Node struct {
	Name     string
	State    api.State
	Corosync []byte // its corosync.conf
	Watchdog api.WatchdogState
}

// Witness is the host that the administrator has named.
type Witness struct {
	Name    string // empty if there is none
	Address string // for corosync.conf
	IsKnown bool   // this node has a token for it
	// IsReinstalled is true if the host has another certificate than at the last login, or rejects the token of that login.
	IsReinstalled bool
}

// Facts is the input of Decide.
type Facts struct {
	Now     time.Time
	CIB     *cib.Document
	Nodes   []Node // sorted by name
	Tests   []fence.DeviceTests
	Witness Witness
	// WatchdogTimeout applies to the nodes on which SBD is not enabled yet, or to all if Speed is set. 0 selects the default.
	WatchdogTimeout time.Duration
	Speed           Speed
}

// Kind identifies a step. The values are part of the JSON output.
type Kind string

// The kinds of steps, in their order.
const (
	LogIn         Kind = "log-in"
	SetUpWitness  Kind = "set-up-witness"
	TestWitness   Kind = "test-witness"
	AddDevice     Kind = "add-quorum-device"
	RestorePolicy Kind = "restore-no-quorum-policy"
	ArmWatchdog   Kind = "arm-watchdog"
	EnableFencing Kind = "enable-fencing"
)

// The kinds of steps that only a Speed adds. timeouts.go explains their order.
const (
	SetToken           Kind = "set-token"
	SetDeviceTimeout   Kind = "set-quorum-device-timeout"
	SetWatchdogTimeout Kind = "set-watchdog-timeout"
	ExtendWait         Kind = "extend-watchdog-wait"
)

// Step is one step of a plan.
type Step struct {
	Kind        Kind           `json:"kind"`
	Hosts       []string       `json:"hosts"`
	Description string         `json:"description"`
	Arm         api.ArmRequest `json:"-"` // for ArmWatchdog and SetWatchdogTimeout
}

// Plan is the result of Decide.
type Plan struct {
	// Method is "watchdog" or "devices".
	Method string `json:"method"`
	Steps  []Step `json:"steps"` // empty if the cluster is already protected
	// Notes says what the protection costs, and what it cannot do.
	Notes []string `json:"notes"`
}

// The values of Plan.Method.
const (
	ByWatchdog = "watchdog"
	ByDevices  = "devices"
)

// planner holds the state of one call of Decide.
type planner struct {
	Facts
	Plan
	names    []string
	corosync *conf.Corosync // of the first node
	// longestTimeout is the longest watchdog timeout that a node has or will have.
	longestTimeout time.Duration
}

func (p *planner) add(kind Kind, hosts []string, format string, args ...any) {
	p.Steps = append(p.Steps, Step{Kind: kind, Hosts: hosts, Description: fmt.Sprintf(format, args...)})
}

func (p *planner) note(format string, args ...any) {
	p.Notes = append(p.Notes, fmt.Sprintf(format, args...))
}

// Decide returns the missing steps, or an error that explains why the cluster cannot be protected as it is.
func Decide(f Facts) (Plan, error) {
	p, err := decide(f)
	if err != nil {
		return Plan{}, err
	}
	return p.Plan, nil
}

func decide(f Facts) (*planner, error) {
	p := &planner{Facts: f, Plan: Plan{Steps: []Step{}, Notes: []string{}}}
	for _, part := range []func() error{p.checkMembers, p.chooseMethod, p.checkVotes, p.checkFast, p.planWitness, p.planPolicy,
		p.planWatchdogs, p.planDeviceTimeout, p.planToken, p.planFencing} {
		if err := part(); err != nil {
			return nil, err
		}
	}
	if slices.ContainsFunc(f.Nodes, func(n Node) bool { return !n.State.Enabled }) {
		p.note("A fenced node does not rejoin by itself, because the cluster does not start at boot. To change that, run 'pcs cluster enable --all'.")
	}
	return p, nil
}

// checkMembers fails unless all nodes are online and have quorum.
func (p *planner) checkMembers() (err error) {
	for _, n := range p.Nodes {
		p.names = append(p.names, n.Name)
		if !n.State.Running {
			return fmt.Errorf("cluster services are not running on %s. Run 'pcs cluster start %[1]s' first", n.Name)
		}
	}
	if len(p.Nodes) < 2 {
		return fmt.Errorf("a cluster of one node has no other node to protect its resources from. Add a node first")
	}
	for _, n := range p.Nodes {
		if at := slices.IndexFunc(n.State.View.Members, func(m api.Member) bool { return !m.Online }); at >= 0 {
			return fmt.Errorf("%s does not see %s as online. All nodes must be online; see 'pcs status'", n.Name, n.State.View.Members[at].Name)
		}
		if !n.State.View.Quorate {
			return fmt.Errorf("%s has no quorum; see 'pcs status' on that node", n.Name)
		}
	}
	if p.corosync, err = conf.ParseCorosync(p.Nodes[0].Corosync); err != nil {
		return fmt.Errorf("corosync.conf on %s is invalid: %w", p.names[0], err)
	}
	return nil
}

// chooseMethod prefers the fence devices, unless the administrator has named a witness or the watchdogs already work.
func (p *planner) chooseMethod() error {
	hasDisks := slices.ContainsFunc(p.Nodes, func(n Node) bool { return n.Watchdog.HasDisks })
	hasDevices := !slices.ContainsFunc(fence.ReadinessOf(p.CIB, p.names, p.names, nil, p.Now.Unix()),
		func(r fence.TargetReadiness) bool { return len(r.Devices) == 0 || r.Readiness == fence.Unfenceable })
	switch {
	case hasDisks && !hasDevices:
		return fmt.Errorf("SBD has shared disks, but no fence device uses them. Run 'pcs stonith create sbd fence_sbd devices=DISK' first")
	case hasDisks, hasDevices && p.Witness.Name == "" && !p.hasWorkingWatchdogs():
		if p.Method = ByDevices; p.corosync.Quorum().TwoNode && p.Witness.Name == "" {
			p.note("After a split, the two nodes try to fence each other. Unless the devices switch off at once, set a delay; see 'pcs doctor'.")
		}
	case p.Witness.Name != "" || p.corosync.Device() != nil || p.breaksTies():
		p.Method = ByWatchdog
	default:
		return fmt.Errorf("%s", strings.Join([]string{
			fmt.Sprintf("%d nodes cannot be made safe by themselves. If the network splits them in half, neither side can tell whether the other "+
				"has failed. Either both run the resources, or neither does. The cluster needs one of these:", len(p.Nodes)),
			"  * A third host with gpcs installed. It can be small, and can serve many clusters: pcs cluster protect --witness HOST",
			"  * A fence device for each node, such as a BMC or the hypervisor: pcs stonith create, then run this command again",
			"  * A shared disk: pcs stonith sbd enable device=DISK"}, "\n"))
	}
	return nil
}

func (p *planner) hasWorkingWatchdogs() bool {
	return fence.ByWatchdogs(p.CIB, p.Now.Unix()) && !p.corosync.Quorum().TwoNode
}

// breaksTies reports whether exactly one half of a split has quorum without a quorum device.
func (p *planner) breaksTies() bool {
	q := p.corosync.Quorum()
	return !q.TwoNode && (len(p.Nodes)%2 == 1 || q.AutoTieBreaker)
}

// checkVotes fails if a minority could have quorum, or if the loss of one node would leave the others without it. They could
// then not fence it, and their watchdogs would reset them.
func (p *planner) checkVotes() error {
	q, total, most := p.corosync.Quorum(), 0, 0
	for _, votes := range p.corosync.Votes() {
		total, most = total+votes, max(most, votes)
	}
	if q.ExpectedVotes < total {
		return fmt.Errorf("expected_votes is %d, but the nodes have %d votes, so both sides of a split could have quorum. Remove it from "+
			"corosync.conf, and run 'pcs cluster sync'", q.ExpectedVotes, total)
	}
	if q.TwoNode || p.Witness.Name != "" || p.corosync.Device() != nil || 2*(total-most) > q.ExpectedVotes {
		return nil
	}
	return fmt.Errorf("the loss of one node can leave only %d of %d votes, so that no node has quorum and none takes over. "+
		"See 'pcs quorum status'. Add a node, or a witness with 'pcs cluster protect --witness HOST'", total-most, q.ExpectedVotes)
}

func (p *planner) planPolicy() error {
	if ignoresQuorum(p.CIB, p.Now) {
		p.add(RestorePolicy, p.names, "remove no-quorum-policy=ignore, so that a node without quorum stops its resources")
	}
	return nil
}

func ignoresQuorum(doc *cib.Document, now time.Time) bool {
	return strings.EqualFold(option.Read(doc, now.Unix()).Get("no-quorum-policy"), "ignore")
}
