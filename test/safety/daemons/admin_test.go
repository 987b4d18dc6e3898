package daemons

import (
	"cmp"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"gpcs/internal/admin/command"
	"gpcs/internal/auth"
	"gpcs/internal/cli"
	"gpcs/internal/cli/subcommand"
	"gpcs/internal/conf"
	"gpcs/test/safety/histories"
	"gpcs/test/safety/oracle"
)

// adminState is what the administrator knows. cluster.mu guards it.
type adminState struct {
	members []string
	// config is the configuration that was read last.
	config *configuration
	// deadline is when the last delayed effect of a command is due, such as the end of a temporary change.
	deadline time.Time
	changes  changeLog
	// scopes holds what each command so far has explained.
	scopes []oracle.Scope
	// isConfirmed is true if all members are known to have config. A command on a cluster at rest with all its members sets it, and
	// the next command clears it.
	isConfirmed bool
}

var commandTree = sync.OnceValue(cli.Commands)

// isReadOnly reports whether a command changes nothing in the cluster.
func isReadOnly(d *command.Descriptor) bool { return d.ReadOnly || d.Permission == auth.Read }

// request is a command line of pcs that a node runs.
type request struct {
	on   *node
	line histories.Line // without "pcs"
	name string         // of the command, such as "cluster stop"
	args []string       // the words after the name
}

func (r request) has(option string) bool { return slices.Contains(r.line, option) }

// deadline returns the time after which the cluster reverts the request, or zero.
func (r request) deadline() time.Duration {
	for i, word := range r.line[:len(r.line)-1] {
		if word == "--for" || word == "--confirm-within" {
			d, _ := time.ParseDuration(r.line[i+1]) // pcs refuses the command if that is not a duration
			return d
		}
	}
	return 0
}

// administer runs a command of pcs, and tells the oracle what it explains.
func (c *cluster) administer(n *node, line histories.Line) (output string, ok bool) {
	cmd, args := subcommand.Resolve(commandTree(), slices.Clone(line))
	d := subcommand.DescriptorOf(cmd)
	c.note("* on %s: pcs %s", n.Name, line)
	if line, ok = c.withFilePath(line, d.Name == "cluster cib"); !ok {
		return "the CIB has not been saved in that file", false
	}
	r := request{n, line, d.Name, args}
	if isReadOnly(d) || r.has("-f") {
		return c.runPCS(n, line)
	}
	change := c.beginChange(r, d)
	wasIdle := false
	c.locked(func() {
		wasIdle, c.admin.isConfirmed = c.isUndisturbedLocked() && time.Since(c.agents.lastChange) >= quietTime, false
		c.beginRequestLocked(r)
	})
	if output, ok = c.runPCS(n, line); !ok {
		c.note("* the command failed: %s", output)
	}
	after := storedConfiguration(n)
	for i := 0; after == nil && i < c.members; i++ { // its disk has failed
		after = storedConfiguration(c.nodes[i])
	}
	c.locked(func() {
		c.emitLocked(oracle.Event{Kind: oracle.Report, Name: fmt.Sprintf("pcs %s succeeds: %t", r.name, ok)})
		c.endRequestLocked(r, ok)
		c.endChangeLocked(change, after, ok)
		if r.name == "cluster cib-push" || r.name == "config checkpoint restore" || r.has("--force") {
			c.liftOrdersLocked(after, func(string) bool { return true })
		}
		c.observeConfigLocked(after)
		c.observeMembersLocked(n)
		c.admin.isConfirmed = ok && wasIdle && c.isUndisturbedLocked()
		c.explainLocked("the end of the command", oracle.Scope{})
		c.agents.lastChange = time.Now()
	})
	return output, ok
}

// isUndisturbedLocked reports whether all members run, and the period has had no fault. No other change may be pending either.
func (c *cluster) isUndisturbedLocked() bool {
	return len(c.runningMembersLocked()) == len(c.admin.members) && len(c.faults.touched) == 0 && c.schedule.inProgress == 0 &&
		time.Now().After(c.admin.deadline)
}

// withFilePath replaces the name of a CIB file with its path. It returns false if the line needs a file that no command has saved,
// because pcs would start from an empty configuration.
func (c *cluster) withFilePath(line histories.Line, savesFile bool) (histories.Line, bool) {
	i := slices.IndexFunc(line, func(word string) bool { return strings.HasSuffix(word, ".xml") })
	if i < 0 {
		return line, true
	}
	line = slices.Clone(line)
	if line[i] = filepath.Join(c.dir, line[i]); savesFile {
		check(os.RemoveAll(line[i]))
	}
	_, err := os.Stat(line[i])
	return line, savesFile || err == nil
}

// targetsLocked returns the nodes that a command names. Without any, it acts on the node on which it runs.
func (c *cluster) targetsLocked(r request) (targets []*node) {
	for _, n := range c.nodes {
		if slices.Contains(r.args, n.Name) || r.has("--all") && slices.Contains(c.admin.members, n.Name) {
			targets = append(targets, n)
		}
	}
	if len(targets) == 0 {
		return []*node{r.on}
	}
	return targets
}

// beginRequestLocked explains the actions that a command causes without a lasting change of the configuration.
func (c *cluster) beginRequestLocked(r request) {
	var scope oracle.Scope
	targets := c.targetsLocked(r)
	switch r.name {
	case "cluster stop", "cluster kill", "cluster node remove", "cluster node delete":
		for _, n := range targets {
			c.beginStopLocked(n, r)
			scope.Nodes = append(scope.Nodes, n.Name)
		}
		if !c.isSurelyQuorateLocked() {
			scope = c.quorumLossLocked()
		}
	case "cluster start", "cluster node add":
		c.injectAbsencesLocked()
		for _, n := range targets {
			if n.services == stopped {
				n.services, n.isJoining = uncertain, true
			}
			c.emitLocked(oracle.Event{Kind: oracle.Join, Node: n.Name})
			scope.Nodes = append(scope.Nodes, n.Name)
		}
	case "stonith fence":
		scope.Nodes = []string{targets[0].Name}
		c.injectRequestLocked(r.name, targets[0])
	case "stonith confirm":
		c.injectRequestLocked(r.name, targets[0])
		if scope.Nodes = []string{targets[0].Name}; targets[0].IsOn() {
			c.emitLocked(oracle.Event{Kind: oracle.Waiver, Assumption: oracle.NoFalseConfirm})
		}
	case "resource cleanup", "resource refresh", "stonith cleanup", "stonith refresh":
		for _, f := range c.agents.failures {
			c.explainLocked("the cleanup", oracle.Scope{Resources: []string{f.rsc}, Nodes: f.scope(f.onFail).Nodes})
		}
		c.forgetParametersLocked(c.nodes...)
	case "cluster cib-push", "undo", "apply": // these can replace the promotion scores in the configuration
		for i := 0; c.permanentScores && i < len(c.nodes); i++ {
			c.nodes[i].score, scope.Resources = "", []string{"db"}
		}
	case "cluster drill", "cluster reboot":
		scope = oracle.Scope{Everything: true, Fenced: c.admin.members}
	default:
		if slices.Contains(temporaryCommands, r.name) {
			for _, word := range r.args {
				scope.Resources = append(scope.Resources, c.admin.config.primitives(word)...)
			}
			scope.Everything = len(scope.Resources) == 0
		}
	}
	c.admin.scopes = append(c.admin.scopes, scope)
	c.explainLocked("pcs "+r.name, scope)
}

// temporaryCommands lists the commands that revert their own changes of the configuration.
var temporaryCommands = []string{"resource restart", "resource move", "resource relocate run", "resource switchover"}

func (c *cluster) beginStopLocked(n *node, r request) {
	if n.services == running {
		n.services = uncertain
		c.emitLocked(oracle.Event{Kind: oracle.Leave, Node: n.Name})
	}
	n.score, n.hasSeenAll = "", false
	if r.name == "cluster kill" {
		c.injectRequestLocked(r.name, n)
	}
	if r.name == "cluster kill" && c.isProtected { // the watchdog stays armed
		c.postponeRestLocked(c.tolerance() + protectedWatchdogWait)
	}
}

// quorumLossLocked returns what the loss of quorum explains.
func (c *cluster) quorumLossLocked() oracle.Scope {
	return oracle.Scope{Everything: true, Fenced: c.hostNames()}
}

// forgetParametersLocked notes that the cluster may no longer know with which parameters the nodes' instances were started.
func (c *cluster) forgetParametersLocked(nodes ...*node) {
	for _, n := range nodes {
		for _, i := range n.instances {
			i.mayBeOutdated = true
		}
	}
}

func (c *cluster) endRequestLocked(r request, ok bool) {
	if d := r.deadline(); d > 0 {
		c.postponeRestLocked(d + time.Second)
	}
	targets := c.targetsLocked(r)
	switch {
	case !ok && r.name == "cluster stop":
		for _, n := range targets {
			n.mayStop = true
		}
	case !ok:
	case r.name == "cluster stop" || r.name == "cluster kill":
		for _, n := range targets {
			if n.services == uncertain {
				c.markStoppedLocked(n)
			} else if n.services == running { // it has booted during the command
				n.services = uncertain
			}
			if r.has("--force") && !c.hasDevice() {
				c.waiveLeftRunningLocked(n)
			}
		}
	case r.name == "cluster start":
		for _, n := range targets {
			n.services, n.leftRunning, n.mayStop = running, nil, false
		}
	case (r.name == "resource cleanup" || r.name == "resource refresh") && !slices.ContainsFunc(r.args, func(s string) bool { return strings.Contains(s, "=") }):
		c.agents.failures = slices.DeleteFunc(c.agents.failures, func(f failure) bool {
			isNamed := len(r.args) == 0 || slices.Contains(c.admin.config.primitives(r.args[0]), f.rsc)
			return isNamed && f.node.services == running && f.node.IsOn() && len(c.faults.touched) == 0 && time.Since(f.at) > time.Second
		})
	}
}

// waiveLeftRunningLocked tells the oracle which resources and roles a forced stop has left running on a node.
func (c *cluster) waiveLeftRunningLocked(n *node) {
	for rsc, i := range n.instances {
		c.emitLocked(oracle.Event{Kind: oracle.Waiver, Assumption: oracle.NoForcedStop, Resource: rsc})
		if i.isPromoted {
			c.emitLocked(oracle.Event{Kind: oracle.Waiver, Assumption: oracle.NoForcedStop, Resource: oracle.Promoted(rsc)})
		}
	}
}

func (c *cluster) postponeRestLocked(d time.Duration) {
	if deadline := time.Now().Add(d); deadline.After(c.admin.deadline) {
		c.admin.deadline = deadline
	}
}

func (c *cluster) markStoppedLocked(n *node) {
	n.services, n.score = stopped, ""
	n.leftRunning = slices.Concat(n.leftRunning, slices.Collect(maps.Keys(n.instances)), slices.Collect(maps.Keys(n.vanished)))
}

// observeConfigLocked tells the oracle about the differences from the last configuration that was read. next may be nil.
func (c *cluster) observeConfigLocked(next *configuration) {
	old := c.admin.config
	if next == nil || old != nil && len(next.changed(old)) == 0 {
		c.admin.config = cmp.Or(next, old)
		return
	}
	if old != nil {
		c.liftOrdersLocked(next, func(rsc string) bool {
			return slices.ContainsFunc(c.nodes, func(n *node) bool { return n.instances[rsc] != nil && !old.manages(rsc, n) })
		})
	}
	c.admin.config = next
	c.describeConfigLocked(false)
	if old != nil {
		scope := next.scopeOfChange(old)
		c.admin.scopes = append(c.admin.scopes, scope)
		c.explainLocked("the changed configuration", scope)
		c.explainFailuresLocked(scope.Resources...)
		for _, f := range c.agents.failures { // the response to a failure waits until the resource is managed
			if (f.action == "stop" || f.node.instances[f.rsc] != nil) && !old.manages(f.rsc, f.node) && next.manages(f.rsc, f.node) {
				c.explainLocked("the postponed failure of "+f.rsc, f.scope(f.onFail))
			}
		}
	}
}

// liftOrdersLocked tells the oracle which of the deleted resources may stop in any order; see docs/reference/special-cases.md.
func (c *cluster) liftOrdersLocked(next *configuration, isAbrupt func(rsc string) bool) {
	isLifted := func(rsc string) bool { return next != nil && next.find("resources", rsc) == nil && isAbrupt(rsc) }
	for _, r := range c.admin.config.describe() {
		if isLifted(r.Name) || slices.ContainsFunc(r.After, isLifted) {
			r.With, r.After = slices.Concat(r.With, r.After), nil
			c.describeLocked(r)
		}
	}
}

// describeConfigLocked describes the resources to the oracle. A former clone becomes exclusive only once its other instances have
// stopped.
func (c *cluster) describeConfigLocked(isAtRest bool) {
	resources := c.admin.config.describe()
	for i, r := range resources {
		if old, isKnown := c.agents.resources[r.Name]; isKnown && !old.IsExclusive && (!isAtRest || len(c.activeOnLocked(r.Name)) > 1) {
			resources[i].IsExclusive = false
		}
	}
	c.describeLocked(resources...)
}

// explainFailuresLocked applies the current values of on-fail to the earlier failures of resources, as the scheduler does.
func (c *cluster) explainFailuresLocked(resources ...string) {
	for _, f := range c.agents.failures {
		for _, onFail := range c.admin.config.responses(f.rsc) {
			if onFail != f.onFail && slices.Contains(resources, f.rsc) {
				c.explainLocked("on-fail="+onFail, f.scope(onFail))
				c.injectFailureLocked(f) // pcs history may blame the old failure again
			}
		}
	}
}

// observeMembersLocked reads the members from a node's corosync.conf, if it has one.
func (c *cluster) observeMembersLocked(n *node) {
	text, _ := os.ReadFile(n.Root().CorosyncConf())
	if file, err := conf.ParseCorosync(text); err == nil && len(file.NodeNames()) > 0 && !slices.Equal(file.NodeNames(), c.admin.members) {
		c.setMembersLocked(file.NodeNames())
	}
}

func (c *cluster) setMembersLocked(names []string) {
	c.admin.members = names
	current := c.layout
	current.members = len(names)
	c.emitLocked(oracle.Event{Kind: oracle.Setup, Cluster: &oracle.Cluster{Members: names, Fencing: !c.isUnfenced, MaySplit: len(names) == 2,
		Tolerated: current.tolerated(), Recovery: c.recoveryBound()}})
}

// runningMembersLocked returns the members whose cluster services should be running.
func (c *cluster) runningMembersLocked() (nodes []*node) {
	for _, name := range c.admin.members {
		if n := c.node(name); n.IsOn() && n.services == running {
			nodes = append(nodes, n)
		}
	}
	return nodes
}

// isSurelyQuorateLocked reports whether the running members have quorum once the faults have ended.
func (c *cluster) isSurelyQuorateLocked() bool {
	nodes := c.runningMembersLocked()
	switch {
	case 2*len(nodes) > len(c.admin.members):
		return true
	case len(nodes) == 0 || len(c.admin.members) > 2:
		return false
	case c.isProtected:
		return c.witness.IsOn()
	}
	return nodes[0].hasSeenAll // wait_for_all
}

// liveMember returns a member whose cluster services should be running, or else the first one.
func (c *cluster) liveMember() *node {
	c.mu.Lock()
	defer c.mu.Unlock()
	return append(c.runningMembersLocked(), c.nodes[0])[0]
}

func (c *cluster) activeOnLocked(rsc string) (names []string) {
	for _, n := range c.nodes {
		if n.instances[rsc] != nil {
			names = append(names, n.Name)
		}
	}
	return names
}
