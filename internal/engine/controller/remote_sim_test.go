package controller_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/graph"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/cib/remotenode"
	"gpcs/internal/engine/controller"
	"gpcs/internal/fence"
)

const noFencing = "stonith-enabled=false"

// withRemoteNode returns a cluster with the remote node "far", which is connected from n2 and runs web.
func withRemoteNode(t *testing.T, options ...string) *simCluster {
	t.Helper()
	s := newSimCluster(t, 3, fenceDevice+primitive("far", "remote")+primitive("web", "Dummy"),
		prefers("f", "n3", 50)+prefers("far", "n2", 50)+prefers("web", "far", 100), options...)
	s.up["far"] = true
	s.settle("far")
	return s
}

// withGuestNode returns a cluster with the guest node "inner", which is hosted on n2 and runs web.
func withGuestNode(t *testing.T, options ...string) *simCluster {
	t.Helper()
	s := newSimCluster(t, 3, fenceDevice+primitive("vm", "Dummy", "remote-node=inner")+primitive("web", "Dummy"),
		prefers("f", "n3", 50)+prefers("vm", "n2", 50)+prefers("web", "inner", 100), options...)
	s.guests["vm"] = "inner"
	s.settle("inner")
	return s
}

func (s *simCluster) settle(node string) {
	s.t.Helper()
	s.view()
	s.pass(time.Minute)
	if s.where("web") != node || s.routers[node] != 2 || !s.c.Idle() {
		s.t.Fatalf("router of %s = %d, idle = %t; want 2, true and web running there; actions: %s", node, s.routers[node], s.c.Idle(), s.drainLog())
	}
	s.drainLog()
}

// Recovery after the loss of a router, a guest or a guest's host matches Pacemaker's. Concurrent actions are listed in
// the order in which the controller sends them.
func TestRemote_RecoversFromRouterOrGuestLoss(t *testing.T) {
	for _, c := range []struct {
		name  string
		begin func(*testing.T, ...string) *simCluster
		with  string
		dies  func(*simCluster)
		does  string
		web   string
	}{
		{"the router", withRemoteNode, "", func(s *simCluster) { s.loseNodes(2) },
			"fence n2, n1 far_start_0, n1 far_monitor_10000, far web_monitor_0, far web_monitor_10000", "far"},
		{"the router, without fencing", withRemoteNode, noFencing, func(s *simCluster) { s.loseNodes(2) },
			"n1 far_start_0, n1 far_monitor_10000, far web_monitor_0, far web_monitor_10000", "far"},
		{"the guest", withGuestNode, "", func(s *simCluster) { s.breakConnection("inner") },
			"n2 inner_stop_0, n2 vm_stop_0, vm takes [web] with it, n2 vm_start_0, n2 vm_monitor_10000, n2 inner_start_0, " +
				"inner web_monitor_0, n2 inner_monitor_30000, inner web_start_0, inner web_monitor_10000", "inner"},
		{"the member with the guest", withGuestNode, "", func(s *simCluster) { s.loseNodes(2) },
			"fence n2, n1 vm_start_0, n1 vm_monitor_10000, n1 inner_start_0, inner web_monitor_0, n1 inner_monitor_30000, " +
				"inner web_start_0, inner web_monitor_10000", "inner"},
	} {
		var options []string
		if c.with != "" {
			options = append(options, c.with)
		}
		s := c.begin(t, options...)
		c.dies(s)
		s.pass(time.Minute)
		if actions := s.drainLog(); actions != c.does || s.where("web") != c.web || !s.c.Idle() {
			t.Errorf("%s: web is on %q, idle = %t, actions:\n%s\nwant\n%s", c.name, s.where("web"), s.c.Idle(), actions, c.does)
		}
	}
}

// A lost remote node is fenced. Its resources start elsewhere at once, without waiting for reconnection attempts.
func TestRemote_LostNodeIsFenced(t *testing.T) {
	s := withRemoteNode(t)
	s.killHost("far")
	if actions := s.drainLog(); actions[:len("fence far")] != "fence far" || s.where("web") == "" {
		t.Errorf("web is on %q after %q, want far fenced first and web running", s.where("web"), actions)
	}
	if state := cib.NodeState(s.doc, "far"); state.SelectAttrValue("node_fenced", "") != fmt.Sprint(s.now.Unix()) || len(cib.Histories(state)) > 0 {
		t.Errorf("node_state = %s, want node_fenced set and no history", cib.Print(state))
	}
}

// A remote node announces its shutdown with a node attribute. Its resources move away, and then the connection stops.
// The cluster tries to reconnect afterwards, because the host may only be restarting.
func TestRemote_Shutdown(t *testing.T) {
	s := withRemoteNode(t)
	s.slow["far_start_0"] = true
	state := cib.NewElement("node_state", "id", "far")
	state.AddChild(cib.NewTransient("far", cib.NewTransientPair("far", "shutdown", fmt.Sprint(s.now.Unix()))))
	s.change(cib.ModifyStatus(state))
	s.pass(time.Minute)
	s.want("the shutdown", s.drainLog(), "far web_stop_0, n2 far_stop_0, n1 web_start_0, n1 web_monitor_10000, n2 far_start_0")
	if state := cib.NodeState(s.doc, "far"); len(s.routers) > 0 || state.SelectAttrValue("in_ccm", "") != "false" || len(cib.Transient(state)) > 0 {
		t.Errorf("routers = %v, node_state = %s; want far disconnected and without attributes", s.routers, cib.Print(state))
	}
	s.slow = map[string]bool{}
	s.pending[0]()
	s.pass(time.Minute)
	s.want("web", s.where("web"), "far")
}

// A member that left before the connection's stop was recorded there would be fenced.
func TestRemote_RouterStaysUntilItsConnectionHasMoved(t *testing.T) {
	s := withRemoteNode(t)
	s.slow["far_migrate_from_0"] = true
	state := cib.NewElement("node_state", "id", "2")
	state.AddChild(cib.NewTransient("2", cib.NewTransientPair("2", "shutdown", fmt.Sprint(s.now.Unix()))))
	s.change(cib.ModifyStatus(state))
	s.pass(time.Second)
	s.change(cib.Op{Kind: cib.Modify, XML: `<crm_config><cluster_property_set id="other"/></crm_config>`})
	s.pass(time.Second)
	if log := s.drainLog(); len(s.pending) != 1 || strings.Contains(log, "shutdown") {
		t.Fatalf("actions during the move = %s, want a pending migrate_from and no shutdown", log)
	}
	s.slow = map[string]bool{}
	s.pending[0]()
	s.pass(time.Second)
	if _, after, _ := strings.Cut(s.drainLog(), "n2 far_stop_0"); !strings.Contains(after, "shutdown") {
		t.Errorf("actions after the stop on n2 = %q, want its shutdown", after)
	}
}

// The DC records a remote node's maintenance state in its node_state, where the router reads it.
func TestRemote_RecordsMaintenance(t *testing.T) {
	for name, begin := range map[string]func(*testing.T, ...string) *simCluster{"far": withRemoteNode, "inner": withGuestNode} {
		s := begin(t)
		for _, on := range []bool{true, false} {
			s.change(cib.Op{Kind: cib.Modify, XML: fmt.Sprintf(`<crm_config><cluster_property_set id="p"><nvpair id="m" name="maintenance-mode" value="%t"/>`+
				`</cluster_property_set></crm_config>`, on)})
			version := s.doc.Version()
			s.pass(time.Hour)
			if recorded := cib.NodeState(s.doc, name).SelectAttrValue("node_in_maintenance", ""); recorded != map[bool]string{true: "1", false: "0"}[on] {
				t.Errorf("%s: maintenance %t is recorded as %q", name, on, recorded)
			}
			if s.doc.Version() != version {
				t.Errorf("%s: maintenance %t is written repeatedly", name, on)
			}
		}
	}
}

// A start is in flight on a remote node when the router is lost or something else changes. The resource must not start
// on another node before the outcome is known.
func TestRemote_StartInFlightIsNotDuplicated(t *testing.T) {
	begin := func(t *testing.T) *simCluster {
		s := newSimCluster(t, 3, fenceDevice+primitive("far", "remote")+primitive("web", "Dummy"),
			prefers("f", "n3", 50)+prefers("far", "n2", 50)+prefers("web", "far", 100))
		s.up["far"], s.slow["web_start_0"] = true, true
		s.view()
		s.pass(time.Second)
		if len(s.pending) != 1 || s.c.Idle() {
			t.Fatalf("want the start of web in flight; actions: %s", s.drainLog())
		}
		s.drainLog()
		return s
	}
	t.Run("the router is lost", func(t *testing.T) {
		s := begin(t)
		s.runs["far"] = map[string]bool{"web": true} // the start succeeded, but the result is lost
		s.loseNodes(2)
		s.pass(time.Minute)
		s.want("web", s.where("web"), "far")
		if !s.c.Idle() {
			t.Error("the DC still waits for a lost result")
		}
	})
	t.Run("the connection must move", func(t *testing.T) {
		s := begin(t)
		s.change(cib.Op{Kind: cib.Modify, XML: `<constraints><rsc_location id="ban" rsc="far" node="n2" score="-INFINITY"/></constraints>`})
		s.pass(time.Second)
		s.want("before the result", s.drainLog(), "")
		s.slow = map[string]bool{}
		s.pending[0]()
		s.pass(time.Minute)
		if s.where("web") != "far" || s.routers["far"] == 2 {
			t.Errorf("web is on %q, router of far = %d; want far and a router other than 2; actions: %s", s.where("web"), s.routers["far"], s.drainLog())
		}
	})
	t.Run("the router is lost, and the remote node is unreachable", func(t *testing.T) {
		s := begin(t)
		s.runs["far"] = map[string]bool{"web": true}
		s.up["far"], s.stalledTarget, s.slow = false, "far", map[string]bool{}
		s.loseNodes(2)
		s.pass(10 * time.Minute)
		s.want("web", s.where("web"), "far")
	})
	t.Run("another DC follows", func(t *testing.T) {
		s := begin(t)
		s.newDC("v")
		s.view()
		s.pass(time.Second)
		s.want("before the result", s.drainLog(), "")
	})
}

func (s *simCluster) requestFencing(target, action string, confirm bool) string {
	s.t.Helper()
	s.do(s.c.RequestFencing(s.now, controller.FenceRequest{ID: "a", Target: target, Action: action, Client: "stonith_admin", Origin: "n1", Confirm: confirm}))
	s.pass(time.Second)
	answer, answered := s.answers["a"]
	delete(s.answers, "a")
	if !answered {
		return "no answer"
	}
	return answer
}

// withBundle returns a cluster with a bundle that has one container on each member.
func withBundle(t *testing.T, options ...string) *simCluster {
	t.Helper()
	s := newSimCluster(t, 3, fenceDevice+`<bundle id="box"><podman image="i" replicas="3"/><network control-port="3121"/>`+primitive("app", "Dummy")+`</bundle>`,
		prefers("f", "n3", 50), options...)
	for i := range 3 {
		s.guests[fmt.Sprintf("box-podman-%d", i)] = fmt.Sprintf("box-%d", i)
	}
	s.view()
	s.pass(time.Minute)
	s.want("app", s.where("app"), "box-0 box-1 box-2")
	s.drainLog()
	return s
}

// An administrator requests or confirms the fencing of remote and guest nodes.
func TestRequestFencing_RemoteAndGuestNodes(t *testing.T) {
	for _, c := range []struct {
		name           string
		begin          func(*testing.T, ...string) *simCluster
		before         func(*simCluster)
		target, action string
		confirm        bool
		answer, does   string
	}{
		{"a remote node", withRemoteNode, nil, "far", "reboot", false, "",
			"fence far, n2 far_stop_0, n1 web_start_0, n2 far_start_0, n1 web_monitor_10000"},
		{"confirming a connected node", withRemoteNode, nil, "far", "off", true, "node far is currently connected to the cluster, so it is not off", ""},
		{"confirming after failed fencing", withRemoteNode, func(s *simCluster) { s.broken = true; s.killHost("far") }, "far", "off",
			true, "", "fence far, n2 far_stop_0, n1 web_start_0"},
		{"a guest node", withGuestNode, nil, "inner", "reboot", false, "", "n2 inner_stop_0, n2 vm_stop_0, vm takes [web] with it, n2 vm_start_0"},
		{"powering off a guest node", withGuestNode, nil, "inner", "off", false,
			"guest node 'inner' can be powered off only by stopping resource 'vm'. Run 'pcs resource disable vm'", ""},
		{"a container", withBundle, nil, "box-0", "reboot", false, "",
			"n1 box-0_stop_0, n1 box-podman-0_stop_0, box-podman-0 takes [app] with it, n1 box-podman-0_start_0"},
		{"powering off a container", withBundle, nil, "box-0", "off", false,
			"guest node 'box-0' can be powered off only by stopping resource 'box'. Run 'pcs resource disable box'", ""},
		{"an unknown node", withRemoteNode, nil, "nobody", "off", true, "there is no node 'nobody'", ""},
	} {
		s := c.begin(t)
		if c.before != nil {
			c.before(s)
		}
		if answer := s.requestFencing(c.target, c.action, c.confirm); answer != c.answer {
			t.Errorf("%s: response = %q, want %q", c.name, answer, c.answer)
		}
		if actions := s.drainLog(); !strings.HasPrefix(actions, c.does) || c.does == "" && actions != "" {
			t.Errorf("%s: actions %s\nwant %s", c.name, actions, c.does)
		}
		if records := fence.Records(s.doc); c.does != "" && c.target == "far" && (len(records) == 0 || records[len(records)-1].State != fence.Success) {
			t.Errorf("%s: records = %+v, want a success last", c.name, records)
		}
	}
}

func TestRequestFencing_UnmanagedConnectionDoesNotFail(t *testing.T) {
	s := withRemoteNode(t)
	setMaintenance := func(on bool) {
		s.change(cib.Op{Kind: cib.Modify, XML: fmt.Sprintf(`<crm_config><cluster_property_set id="p">`+
			`<nvpair id="m" name="maintenance-mode" value="%t"/></cluster_property_set></crm_config>`, on)})
		s.pass(time.Minute)
	}
	setMaintenance(true)
	s.drainLog()
	s.want("response", s.requestFencing("far", "reboot", false), "")
	s.pass(time.Minute)
	s.want("actions in maintenance", s.drainLog(), "fence far")
	if count := s.doc.Root().FindElement("status//nvpair[@name='fail-count-far#asyncmon_0']"); count != nil {
		t.Errorf("fail count of the connection = %s, want none", cib.PairValue(count))
	}
	s.up["far"] = true
	setMaintenance(false)
	if actions := s.drainLog(); s.where("web") != "far" || strings.Contains(actions, "fence") {
		t.Errorf("after maintenance, web runs on %q; want far, without fencing; actions: %s", s.where("web"), actions)
	}
}

// A member that has fenced a remote node for a lost DC reports the result to the next DC.
func TestRemote_ProofSurvivesDCChange(t *testing.T) {
	for _, again := range []bool{false, true} { // whether the node has reconnected since
		s := withRemoteNode(t)
		struck := remotenode.Incarnation(s.doc, "far")
		s.fencingStalls = true
		s.killHost("far")
		s.want("before", s.drainLog(), "fence far")
		if again {
			struck--
		}
		s.newDC("v")
		s.up["far"] = true
		s.do(s.c.Fenced(s.now, controller.FencingResult{Target: "far", Action: fence.Reboot,
			Proven: fence.Proven{Proof: "off", Devices: []string{"f"}, TargetIncarnation: struck}}))
		s.view()
		if fenced := !strings.Contains(s.drainLog(), "fence far"); fenced == again {
			t.Errorf("reconnected = %t: treated as fenced = %t, want the opposite", again, fenced)
		}
	}
}

// A partition without quorum fences remote nodes only if fence-remote-without-quorum is set.
func TestRemote_FencingWithoutQuorum(t *testing.T) {
	for option, want := range map[string]bool{"no-quorum-policy=freeze": false, "fence-remote-without-quorum=true": true} {
		s := withRemoteNode(t, "no-quorum-policy=freeze", option)
		s.minority = true
		s.loseNodes(3)
		s.killHost("far")
		s.pass(time.Minute)
		if actions := s.drainLog(); strings.Contains(actions, "fence far") != want {
			t.Errorf("%s: actions = %q, want far fenced = %t", option, actions, want)
		}
	}
}

// A remote node is fenced after a failed stop, like a cluster node.
func TestRemote_FailedStopFencesNode(t *testing.T) {
	s := withRemoteNode(t)
	s.fails["web_stop_0"] = true
	s.change(cib.Op{Kind: cib.Modify, XML: `<constraints><rsc_location id="ban" rsc="web" node="far" score="-INFINITY"/></constraints>`})
	s.pass(time.Minute)
	s.want("web", s.drainLog(), "far web_stop_0, fence far, n1 web_start_0, n1 web_monitor_10000")
}

// makeReachable makes a remote node accept connections again, and clears its connection's failures as the daemon does.
func (s *simCluster) makeReachable(host string) {
	s.t.Helper()
	s.up[host] = true
	gone, ops, err := controller.Forget(s.doc, s.now.Unix(), controller.Refresh{Resource: host})
	if err != nil || len(gone) == 0 {
		s.t.Fatalf("Forget() = %v, %v, want the history of the connection", gone, err)
	}
	s.change(ops...)
}

// A failed connection attempt must not cause fencing, which would power the host on. This applies to a host that was
// shut down, and to one that was fenced and has not returned.
func TestRemote_PoweredOffHostIsNotFencedAgain(t *testing.T) {
	for name, goes := range map[string]func(*simCluster){"shut down": func(s *simCluster) { s.shutDown("far") },
		"fenced": func(s *simCluster) { s.killHost("far") }} {
		s := withRemoteNode(t)
		s.leaves = map[string]bool{"far": true}
		goes(s)
		s.pass(2 * time.Hour)
		if actions, want := strings.Count(s.drainLog(), "fence far"), map[string]int{"fenced": 1}[name]; actions != want || s.where("web") != "n1" {
			t.Errorf("%s: fenced %d times, web is on %q; want %d and n1", name, actions, s.where("web"), want)
		}
		s.makeReachable("far")
		s.pass(time.Minute)
		s.want(name+", and is back", s.where("web"), "far")
	}
}

// Starts on other nodes do not wait for a probe on a host that was shut down. If that host starts a resource at boot, the
// probe after the reconnection finds the second copy.
func TestRemote_ResourceStartedAtBootIsFound(t *testing.T) {
	s := withRemoteNode(t)
	s.leaves = map[string]bool{"far": true}
	s.shutDown("far")
	s.pass(time.Hour)
	s.runs["far"]["web"] = true
	s.drainLog()
	s.makeReachable("far")
	s.pass(time.Minute)
	if actions := s.drainLog(); !strings.Contains(actions, "far web_stop_0") || s.where("web") != "far" {
		t.Errorf("web is on %q after %q, want both copies stopped and one started on far", s.where("web"), actions)
	}
}

// Without fencing, an unreachable remote node may still run its resources. They are not started elsewhere until an
// administrator confirms that the node is off, or the node is reachable again.
func TestRemote_UnreachableNodeBlocksRecoveryWithoutFencing(t *testing.T) {
	for name, ends := range map[string]func(*simCluster){
		"confirmed": func(s *simCluster) {
			clear(s.runs["far"])
			if answer := s.requestFencing("far", "off", true); answer != "" {
				t.Errorf("response to the confirmation = %q, want success", answer)
			}
		},
		"reached again": func(s *simCluster) {
			s.makeReachable("far")
		},
	} {
		s := withRemoteNode(t, noFencing)
		s.up["far"] = false // partitioned, but still running
		s.breakConnection("far")
		s.pass(time.Hour)
		s.want(name+", before", s.where("web"), "far")
		ends(s)
		s.pass(time.Minute)
		want := map[string]string{"confirmed": "n1", "reached again": "far"}[name]
		s.want(name, s.where("web"), want)
	}
}

// No cleanup or refresh may allow the resources of an unreachable remote node to start elsewhere before the node is
// fenced or probed.
func TestForget_DoesNotUnblockUnreachableRemoteNode(t *testing.T) {
	for name, forgotten := range map[string]controller.Refresh{
		"cleanup": {Failed: true}, "refresh": {}, "cleanup of the connection": {Resource: "far", Failed: true}, "refresh of the resource": {Resource: "web"},
	} {
		for _, ends := range []string{"fenced", "reached again", "reached again without fencing"} {
			var options []string
			if strings.HasSuffix(ends, "without fencing") {
				options = append(options, noFencing)
			}
			s := withRemoteNode(t, options...)
			s.stalledTarget, s.up["far"] = "far", false // partitioned, but still running
			s.result(2, ophistory.Result{Op: s.monitors["web"], Outcome: ophistory.Outcome{RC: ophistory.RCError, Status: cib.ExecNotConnected}})
			s.breakConnection("far")
			s.pass(time.Second)
			_, ops, err := controller.Forget(s.doc, s.now.Unix(), forgotten)
			if err != nil {
				t.Fatal(err)
			}
			s.change(append(ops, fence.Forget(s.doc, "")...)...)
			s.pass(time.Minute)
			s.want(name+", before it is "+ends, s.where("web"), "far")
			if ends == "fenced" {
				s.completeFencing(s.fenceRequests[len(s.fenceRequests)-1])
			} else {
				s.makeReachable("far")
			}
			s.pass(time.Minute)
			if web := s.where("web"); web == "" || (web == "far") == (ends == "fenced") {
				t.Errorf("%s, %s: web is on %q, want far unless it was fenced; actions: %s", name, ends, web, s.drainLog())
			}
		}
	}
}

// A lost member stays unclean after any cleanup or refresh, and after a change of the DC.
func TestForget_DoesNotUnblockLostMember(t *testing.T) {
	for _, forgotten := range []controller.Refresh{{Failed: true}, {}, {Resource: "web", Node: "n2"}} {
		s := newSimCluster(t, 3, fenceDevice+primitive("web", "Dummy"), prefers("f", "n3", 50)+prefers("web", "n2", 100))
		s.view()
		s.pass(time.Minute)
		s.stalledTarget = "n2"
		s.result(2, ophistory.Result{Op: s.monitors["web"], Outcome: ophistory.Outcome{RC: ophistory.RCError, Status: cib.ExecTimeout}})
		s.loseNodes(2)
		_, ops, err := controller.Forget(s.doc, s.now.Unix(), forgotten)
		if err != nil {
			t.Fatal(err)
		}
		s.change(ops...)
		s.pass(time.Minute)
		s.newDC("v")
		s.view()
		s.pass(time.Minute)
		s.want("before n2 is fenced", s.where("web"), "n2")
		s.completeFencing(s.fenceRequests[len(s.fenceRequests)-1])
		s.pass(time.Minute)
		s.want("after n2 is fenced", s.where("web"), "n1")
	}
}

// Refreshing an unreachable remote or guest node fails with an error that names the resource which may be active.
func TestForget_RejectsUnreachableRemoteNode(t *testing.T) {
	for node, begin := range map[string]func(*testing.T, ...string) *simCluster{"far": withRemoteNode, "inner": withGuestNode} {
		s := begin(t)
		if gone, _, err := controller.Forget(s.doc, s.now.Unix(), controller.Refresh{Node: node}); err != nil || len(gone) == 0 {
			t.Errorf("%s is connected: Forget() = %v, %v, want its history", node, gone, err)
		}
		s.fencingStalls, s.slow["vm_stop_0"], s.up[node] = true, true, false
		s.breakConnection(node)
		if gone, ops, err := controller.Forget(s.doc, s.now.Unix(), controller.Refresh{Node: node}); err == nil ||
			!strings.Contains(err.Error(), "'web' may run there") || len(ops) > 0 {
			t.Errorf("%s is unreachable: Forget() = %v, %v, want an error that names web", node, gone, err)
		}
	}
}

// If the DC changes during the reboot of a remote node, the next DC powers the node on.
func TestRemote_NextDCCompletesReboot(t *testing.T) {
	s := withRemoteNode(t)
	s.fencingStalls = true
	s.killHost("far")
	s.do(s.c.Proven(s.now, s.fenceRequests[0].Seq, fence.Proven{Proof: "off", Devices: []string{"f"}, Delegate: "n1", SwitchOn: []string{"f"}}))
	s.want("web", s.where("web"), "n1")
	s.newDC("v")
	s.view()
	last := s.fenceRequests[len(s.fenceRequests)-1]
	if len(s.fenceRequests) != 2 || last.Request.Target != "far" || !slices.Equal(last.Request.SwitchOn, []string{"f"}) {
		t.Fatalf("last fencing request = %+v, want a second one that powers far on with device f", last.Request)
	}
	s.do(s.c.Ended(s.now, last.Seq, fence.Ended{OK: true}))
	s.pass(time.Minute)
	if on := cib.NodeState(s.doc, "far").SelectAttrValue("switch-on", ""); on != "" || len(s.fenceRequests) != 2 {
		t.Errorf("switch-on = %q after %d fencing requests, want none and 2", on, len(s.fenceRequests))
	}
}

// A remote node that cannot be fenced blocks only the recovery of its own resources.
func TestRemote_FailedFencingBlocksOnlyItsResources(t *testing.T) {
	s := newSimCluster(t, 3, fenceDevice+primitive("far", "remote")+primitive("web", "Dummy")+primitive("db", "Dummy"),
		prefers("f", "n3", 50)+prefers("far", "n2", 50)+prefers("web", "far", 100)+prefers("db", "n3", 100))
	s.up["far"] = true
	s.settle("far")
	s.broken = true
	s.killHost("far")
	s.pass(time.Minute)
	s.drainLog()
	delete(s.runs["n3"], "db")
	s.result(3, ophistory.Result{Op: ophistory.Op{Rsc: graph.Resource{ID: "db", Class: "ocf", Provider: "heartbeat", Type: "Dummy"}, Operation: ophistory.Monitor,
		IntervalMS: 10000, TransitionKey: "1:1:0:u"}, Outcome: ophistory.Outcome{RC: ophistory.RCNotRunning}})
	s.pass(time.Second)
	if s.where("db") != "n3" || s.where("web") != "" {
		t.Errorf("db is on %q, web on %q; want n3 and no node; actions: %s", s.where("db"), s.where("web"), s.drainLog())
	}
}

// A missing agent aborts the transition only if the resource was going to run on that node.
func TestController_MissingAgentAbortsOnlyIfItMatters(t *testing.T) {
	for lacking, want := range map[string]struct {
		node    string
		aborted bool
	}{"n3": {"n2", false}, "n2": {"n3", true}} {
		s := newSimCluster(t, 3, fenceDevice+primitive("web", "Dummy"), prefers("web", "n2", 100)+prefers("web", "n3", 50))
		s.lacks = map[string]bool{lacking + " web": true}
		s.view()
		s.pass(time.Minute)
		log := s.drainLog()
		if s.where("web") != want.node || (s.aborts > 0) != want.aborted || strings.Contains(log, lacking+" web_start_0") || !s.c.Idle() {
			t.Errorf("agent missing on %s: web runs on %s after %d aborts, want %+v; actions: %s", lacking, s.where("web"), s.aborts, want, log)
		}
	}
}
