package daemons

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/cib/store"
	"gpcs/test/internal/causes"
)

// event is a command of the administrator or a failure of a service. It returns when the command has returned.
type event func(*session)

// session is an administrator's shell on a node.
type session struct {
	*cluster
	on *node
	// isPatient is true if faults may make a command fail. The administrator then repeats it on another node.
	isPatient bool
	isLocal   bool // the command acts on the node on which it runs, so it is repeated there
}

// run runs a command until it succeeds, and then changes the intent.
func (s *session) run(line string, change func(*intent)) {
	for attempt := 1; ; attempt++ {
		s.note("* on %s: pcs %s", s.on.Name, line)
		output, ok := s.pcs(s.on, line)
		if ok {
			s.locked(func() { change(&s.want); s.lastChange = time.Now() })
			return
		}
		if s.note("* the command failed: %s", output); !s.isPatient || attempt == 100 || s.hasEnded() {
			s.violate("lost request: pcs %s: %s", line, output)
			return
		}
		time.Sleep(3 * time.Second)
		if s.isLocal {
			s.rebootIfAsked(s.on)
		} else {
			s.on = s.liveMember(attempt)
		}
	}
}

// configure runs a command that changes the configuration. A partition that lacks the previous change may find nothing to do,
// so that no warning shows the loss of this one. The administrator notices that by the epoch.
func (s *session) configure(line string, change func(*intent)) {
	if s.run(line, change); !s.isPatient {
		return
	}
	text, ok := s.pcs(s.on, "cluster cib")
	if !ok { // an acknowledged change is on the disk
		stored, _ := store.Newest(filepath.Dir(s.on.Root().CIB()))
		text = string(stored)
	}
	doc, err := cib.Parse([]byte(text))
	s.locked(func() {
		if err != nil || doc.Version().Epoch <= s.highestEpoch {
			s.mayHaveUsedOldCIB = true
		} else {
			s.highestEpoch = doc.Version().Epoch
		}
	})
}

func command(line string) event { return func(s *session) { s.run(line, func(*intent) {}) } }

// temporarily runs a command that must leave the configuration as it is, however it ends. It may fail if there are faults.
func temporarily(line string) event {
	return func(s *session) {
		if !s.isPatient {
			command(line)(s)
			return
		}
		s.note("* on %s: pcs %s", s.on.Name, line)
		output, _ := s.pcs(s.on, line)
		s.note("* the command has ended: %s", output)
	}
}

// expiring runs a command whose change the cluster undoes after 20 s, and waits for that time.
func expiring(line string) event {
	return func(s *session) {
		temporarily(line)(s)
		time.Sleep(21 * time.Second)
	}
}

func setMode(rsc, mode string) event {
	return func(s *session) {
		s.configure("resource update "+rsc+" mode="+mode, func(i *intent) { i.modes[rsc] = mode })
	}
}

func setDisabled(rsc string, on bool) event {
	verb := map[bool]string{true: "disable", false: "enable"}[on]
	return func(s *session) { s.configure("resource "+verb+" "+rsc, func(i *intent) { i.disabled[rsc] = on }) }
}

func setStandby(node string, on bool) event {
	verb := map[bool]string{true: "standby", false: "unstandby"}[on]
	return func(s *session) { s.configure("node "+verb+" "+node, func(i *intent) { i.standby[node] = on }) }
}

func setMaintenance(on bool) event {
	return func(s *session) {
		s.locked(func() {
			if s.want.isDetached { // a remote node may still be shown as online
				s.optionalAlerts = []string{nodeAlert(remoteNode, "member"), nodeAlert(guestNode, "member")}
			}
		})
		s.configure(fmt.Sprint("property set maintenance-mode=", on), func(i *intent) { i.inMaintenance, i.isDetached = on, false })
	}
}

func banPrimary(node string) event {
	return func(s *session) {
		s.configure("resource ban db-clone "+node+" --promoted", func(i *intent) { i.banned = node })
	}
}

func clearBans(s *session) { s.configure("resource clear db-clone", func(i *intent) { i.banned = "" }) }

// stopServices stops the cluster services of a node with a command on that node. flag selects one component, or is "".
func stopServices(node, flag string) event {
	return func(s *session) {
		n := s.node(node)
		s.locked(func() { n.score = "" })
		local := session{cluster: s.cluster, on: n, isPatient: s.isPatient, isLocal: true}
		isRouter := s.holdsConnection(n)
		local.run("cluster stop --force "+flag, func(i *intent) {
			i.stopped[node], i.isDetached, n.score = true, i.inMaintenance && isRouter, ""
			if !i.inMaintenance && len(n.instances) > 0 {
				s.violateLocked("the stop of %s has succeeded, but it runs %v", node, slices.Sorted(maps.Keys(n.instances)))
			}
		})
	}
}

// holdsConnection reports whether a member is connected to a remote or guest node during maintenance.
func (s *session) holdsConnection(n *node) (holds bool) {
	var inMaintenance bool
	if s.locked(func() { inMaintenance, holds = s.want.inMaintenance, n.instances["vm"] != nil }); !inMaintenance || !s.remote {
		return holds
	}
	output, _ := s.pcs(n, "resource status "+remoteNode)
	return holds || strings.Contains(output, n.Name)
}

func startServices(node string) event {
	return func(s *session) {
		s.locked(func() { delete(s.want.stopped, node) })
		command("cluster start")(&session{cluster: s.cluster, on: s.node(node), isPatient: s.isPatient, isLocal: true})
	}
}

// setNodeIDs changes the node list in corosync.conf. A member without an ID is removed, and must be stopped.
func setNodeIDs(ids ...int) event {
	return func(s *session) {
		s.locked(func() {
			for i, old := range s.nodeIDs { // a member reports an old ID as lost only if it has not reloaded yet
				if i >= len(ids) || ids[i] != old {
					s.optionalAlerts = append(s.optionalAlerts, nodeAlert(memberName(i), "lost"))
				}
			}
			s.nodeIDs = ids
		})
		for _, n := range s.nodes[:len(ids)] {
			check(os.WriteFile(n.Root().CorosyncConf(), []byte(s.corosyncConf(ids)), 0o600))
		}
		command("cluster reload corosync")(s)
	}
}

// harmless marks an event that must cause no agent call, unless there are faults.
func harmless(e event) event {
	return func(s *session) {
		s.locked(func() { s.isHarmless = true })
		e(s)
	}
}

// crashService ends a service, or the primary of db. If failStart is true, its next start on that node fails too.
func crashService(rsc string, failStart bool) event {
	return func(s *session) {
		s.locked(func() {
			for _, n := range s.nodes {
				if i := n.instances[rsc]; i != nil && i.isExclusive {
					s.note("* %s crashes on %s", rsc, n.Name)
					delete(n.instances, rsc)
					s.injectLocked(causes.Fault{Resource: rsc, Operation: ophistory.Monitor, Node: n.Name})
					if n.failNext[rsc+" start"] = failStart; failStart {
						s.injectLocked(causes.Fault{Resource: rsc, Operation: ophistory.Start, Node: n.Name})
					}
				}
			}
		})
	}
}

// randomEpisode returns events that end with nothing disabled, banned or in standby. Commands for one node name member.
// serial makes the parameters unique.
// Unless isHealthy is true, it omits the procedures that require all nodes to be reachable.
func randomEpisode(r *rand.Rand, l layout, member string, serial int, isHealthy bool) []event {
	pick := func(choices ...string) string { return choices[r.IntN(len(choices))] }
	mode := fmt.Sprint("m", serial+1)
	anyNode := member
	if l.remote {
		anyNode = pick(member, remoteNode)
	}
	changed, unmonitored := pick("solo", "fs"), pick("solo", "fs")
	if serial == 0 { // later, an instance may have been demoted; as in Pacemaker, a change then does not restart it
		changed = pick("solo", "fs", "db", "db")
	}
	if !isHealthy && (l.remote || l.guest) { // a remote node that is probed after a long absence is taken to have the new parameters
		unmonitored = "fs"
	}
	episodes := [][]event{
		{setMode(changed, mode)},
		{setDisabled("web", true), setDisabled("web", false)},
		{setStandby(anyNode, true), setStandby(anyNode, false)},
		{banPrimary(member), clearBans},
		{setMaintenance(true), setMode(unmonitored, mode), setMaintenance(false)},
		{crashService(pick("solo", "fs", "db"), false), command("resource cleanup")},
		{crashService("solo", true), command("resource cleanup")},
		{harmless(command("cluster reload corosync"))},
		{stopServices(member, ""), startServices(member)},
		{stopServices(member, pick("--pacemaker", "--corosync")), startServices(member)},
		{temporarily("resource restart " + pick("solo", "fs", "db-clone", "db-clone "+member))},
		{temporarily("resource relocate run solo")},
		{expiring("node standby " + anyNode + " --for 20s")},
		{expiring("apply --confirm-within 20s -- resource disable web")},
	}
	if l.guest {
		episodes = append(episodes, []event{setDisabled("vm", true), setDisabled("vm", false)})
	}
	if isHealthy {
		renumbered := l.memberIDs()
		renumbered[r.IntN(l.members)] += 10
		episodes = append(episodes, []event{harmless(setNodeIDs(renumbered...)), harmless(setNodeIDs(l.memberIDs()...))},
			[]event{setMaintenance(true), harmless(stopServices(member, "")), harmless(startServices(member)), harmless(setMaintenance(false))})
	}
	if isHealthy && l.members == 3 {
		episodes = append(episodes, []event{stopServices("node3", ""), harmless(setNodeIDs(1, 2)), harmless(setNodeIDs(1, 2, 3)), startServices("node3")})
	}
	return episodes[r.IntN(len(episodes))]
}
