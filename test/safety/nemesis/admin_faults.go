package main

import (
	"fmt"
	"slices"
	"time"

	"gpcs/test/internal/failover"
	"gpcs/test/safety/oracle"
	"gpcs/test/testutil/wait"
)

// commandTimeout limits an administrator's command. During a fault, a command may wait for a long time.
const commandTimeout = 12 * time.Second

// repair is a command that reverts an administrative action.
type repair struct {
	node *node
	line string
	// needsAllNodes is true if the command changes the CIB. A change in one partition of a split cluster is
	// acknowledged, but may be replaced when the partitions merge.
	needsAllNodes bool
	// joins is true if the command starts cluster services, and endsMaintenance if it ends a maintenance.
	joins, endsMaintenance bool
}

// administer runs a command on a node and schedules the commands that revert it. They also run if the command
// fails or times out, because it may have taken effect nevertheless.
func (r *run) administer(n *node, line string, revert ...string) (healFunc, error) {
	for _, line := range revert {
		r.repairs = append(r.repairs, repair{node: n, line: line})
	}
	if err := n.shell(commandTimeout, line); err != nil {
		r.Note("%v", err)
	}
	return nothingToHeal, nil
}

// leave stops the cluster services of a node. They are restarted first, because other repairs may need the node.
func leave(r *run, victims []*node) (healFunc, error) {
	r.repairs = slices.Insert(r.repairs, 0, repair{node: victims[0], line: "pcs cluster start", joins: true})
	r.Add(oracle.Event{At: r.Now(), Kind: oracle.Leave, Node: victims[0].name})
	if r.isInMaintenance() { // no guarantee covers the resources that a forced stop leaves running
		return r.administer(victims[0], "pcs cluster stop")
	}
	return r.administer(victims[0], "pcs cluster stop --force")
}

// beginMaintenance runs a command that begins a maintenance. Neither that command nor the one that ends it explains an action.
func (r *run) beginMaintenance(n *node, line, end string) (healFunc, error) {
	r.repairs = append(r.repairs, repair{node: n, line: end, needsAllNodes: true, endsMaintenance: true})
	return r.administer(n, line)
}

func (r *run) isInMaintenance() bool {
	return slices.ContainsFunc(r.repairs, func(p repair) bool { return p.endsMaintenance })
}

func maintainCluster(r *run, victims []*node) (healFunc, error) {
	return r.beginMaintenance(victims[0], "pcs property set maintenance-mode=true", "pcs property set maintenance-mode=false")
}

func maintainNode(r *run, victims []*node) (healFunc, error) {
	n := victims[0]
	return r.beginMaintenance(n, "pcs node maintenance "+n.name, "pcs node unmaintenance "+n.name)
}

// leaveInMaintenance stops the cluster services of a node under its running resources.
func leaveInMaintenance(r *run, victims []*node) (healFunc, error) {
	maintain := []func(*run, []*node) (healFunc, error){maintainCluster, maintainNode}[r.random.IntN(2)]
	if _, err := maintain(r, victims); err != nil {
		return nil, err
	}
	return leave(r, victims)
}

func standby(r *run, victims []*node) (healFunc, error) {
	n := victims[0]
	r.repairs = append(r.repairs, repair{node: n, line: "pcs node unstandby " + n.name, needsAllNodes: true})
	r.recordCause("standby", oracle.Scope{Nodes: []string{n.name}})
	return r.administer(n, "pcs node standby "+n.name)
}

// removeAndAdd removes a node from the cluster, and adds it again when the fault is healed. The node is started only
// with the repairs, so it is configured but absent for a while.
func removeAndAdd(r *run, victims []*node) (healFunc, error) {
	name, admin := victims[0].name, r.nodes[0]
	r.repairs = append(r.repairs, repair{node: victims[0], line: "pcs cluster start", joins: true})
	r.Add(oracle.Event{At: r.Now(), Kind: oracle.Leave, Node: name})
	// A healthy cluster must accept the command, so a failure ends the run instead of skipping the fault.
	removeErr := admin.shell(recoveryTimeout, "pcs cluster node remove "+name)
	return func() error {
		if removeErr != nil {
			return removeErr
		}
		return admin.shell(recoveryTimeout, failover.AuthCommand(name)+" && pcs cluster node add "+name+" --enable")
	}, nil
}

// otherToken returns a totem.token that is shorter or much longer than that of the set-up, and records its tolerance.
func (r *run) otherToken() time.Duration {
	token := []time.Duration{r.setup.baseToken() * 2 / 3, r.setup.baseToken() * 3}[r.random.IntN(2)]
	r.Add(oracle.Event{At: r.Now(), Kind: oracle.Setup, Cluster: r.setup.describe(r.setup.toleranceWith(token))})
	return token
}

func changeToken(r *run, victims []*node) (healFunc, error) {
	update := func(token time.Duration) string { return "pcs cluster config update totem token=" + tokenValue(token) }
	return r.administer(victims[0], update(r.otherToken()), "pcs cluster sync", update(r.setup.token))
}

// changeTokenOnOneNode edits and reloads one node's corosync.conf, as a configuration management tool would.
func changeTokenOnOneNode(r *run, victims []*node) (healFunc, error) {
	edit := func(token time.Duration) string {
		script := `/^ *token:/d`
		if token > 0 {
			script += `; s/^totem {/&\n    token: ` + tokenValue(token) + `/`
		}
		return "sed -i '" + script + "' /etc/corosync/corosync.conf && corosync-cfgtool -R"
	}
	return r.administer(victims[0], edit(r.otherToken()), edit(r.setup.token), "pcs cluster sync")
}

// changeKey replaces the cluster key. The repair replaces it again, in case a node has missed the new key.
func changeKey(r *run, victims []*node) (healFunc, error) {
	const renew = "pcs cluster authkey corosync"
	return r.administer(victims[0], renew, renew)
}

func (r *run) runRepairs() error {
	for _, p := range r.repairs {
		try := func() error {
			if !p.needsAllNodes {
				return p.node.shell(commandTimeout, p.line)
			}
			return r.inFullView(func() error { return p.node.shell(commandTimeout, p.line) })
		}
		if err := wait.Poll(recoveryTimeout, time.Second, try); err != nil {
			return fmt.Errorf("repair still fails %v after the faults were healed: %w", recoveryTimeout, err)
		}
		if p.joins {
			r.Add(oracle.Event{At: r.Now(), Kind: oracle.Join, Node: p.node.name})
		}
		r.recordCause(p.line, oracle.Scope{}) // the time for the recovery counts from here
	}
	r.repairs = nil
	return nil
}
