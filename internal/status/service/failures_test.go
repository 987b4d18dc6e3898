package service

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"gpcs/internal/agent/postgresql"
	"gpcs/internal/api"
	"gpcs/internal/cib"
	"gpcs/internal/fence"
	"gpcs/internal/status/decisions"
	"gpcs/internal/status/replication/replicationtest"
)

func assessDatabase(t *testing.T, change func(*replicationtest.Cluster)) api.ServiceVerdict {
	t.Helper()
	c := replicationtest.Healthy()
	change(&c)
	services, err := Assess(Cluster{CIB: c.CIB(), Now: now})
	if err != nil || len(services) != 1 {
		t.Fatalf("Assess() = %+v, %v, want one service", services, err)
	}
	return services[0]
}

func TestAssess_StalledCommitsAreAnOutage(t *testing.T) {
	type cluster = replicationtest.Cluster
	for want, change := range map[string]func(*cluster){
		"down 7 commits are blocked: the primary on n1 gets no confirmation from n2, n3": func(*cluster) {},
		"down 7 commits are blocked: the primary waits for n2": func(c *cluster) {
			c.Record.Standbys, c.Nodes[1] = []string{"n2"}, replicationtest.Node{Offline: true}
		},
		"at-risk 0": func(c *cluster) { c.Record.Standbys = nil }, // the primary has just continued alone
	} {
		v := assessDatabase(t, func(c *cluster) { c.Nodes[0].Status.StalledSinceMS = 7; change(c) })
		if got := fmt.Sprint(v.State, " ", v.BlockedSinceMS, " ", v.Reason); !strings.HasPrefix(got, want) {
			t.Errorf("verdict = %q, want %q", got, want)
		}
	}
}

func TestAssess_ExhaustedConnectionsAreAnOutageIfTested(t *testing.T) {
	for setting, want := range map[string]string{"auto": "down 7 the primary on n1 refuses new clients", "none": "up 0"} {
		v := assessDatabase(t, func(c *replicationtest.Cluster) {
			c.Nodes[0].Status.FullSinceMS, c.Meta = 7, append(c.Meta, "client-test="+setting)
		})
		if got := fmt.Sprint(v.State, " ", v.BlockedSinceMS, " ", v.Reason); !strings.HasPrefix(got, want) {
			t.Errorf("with client-test=%s: verdict = %q, want %q", setting, got, want)
		}
	}
}

func TestAssess_FailingArchiveIsARisk(t *testing.T) {
	v := assessDatabase(t, func(c *replicationtest.Cluster) { c.Nodes[0].Status.IsArchiveFailing = true })
	if v.State != api.ServiceAtRisk || !v.IsFault || v.Reason != "the WAL archive of db is failing on n1" {
		t.Errorf("verdict = %+v, want a risk that names the archive", v)
	}
}

func TestAssess_RejoiningStandbyIsARecovery(t *testing.T) {
	for state, want := range map[postgresql.State]bool{postgresql.Copying: true, "": false} {
		v := assessDatabase(t, func(c *replicationtest.Cluster) { c.Record.Standbys, c.Nodes[2].Status.State = []string{"n2"}, state })
		if v.State != api.ServiceAtRisk || v.IsRecovering != want {
			t.Errorf("with n3 in the state %q: verdict = %+v, want at-risk and IsRecovering = %t", state, v, want)
		}
	}
}

const bmc = `<primitive id="bmc" class="stonith" type="fence_ipmilan"><instance_attributes id="bmc-a">` +
	`<nvpair id="bmc-hosts" name="pcmk_host_list" value="n1"/></instance_attributes></primitive>`

func prefer(id, node string, score int) string {
	return fmt.Sprintf(`<rsc_location id="prefer-%s-%s" rsc="%[1]s" node="%[2]s" score="%d"/>`, id, node, score)
}

func TestAssess_FailedDeviceOutweighsEarlierTests(t *testing.T) {
	tests := []fence.Test{{Device: "bmc", Node: "n3", TriedMS: 1, GoodMS: 1}, {Device: "bmc", Node: "n2", TriedMS: 2, Error: "timeout"}}
	for want, constraints := range map[string]string{
		"web up": ban("bmc", "n2"), // it runs on n3
		"web at-risk! if n1 is lost, it cannot be fenced: the last test of bmc on n2 failed (timeout)": "",
	} {
		s := scenario{nodes: 3, properties: []string{"stonith-enabled", "true"}, resources: web() + bmc,
			constraints: ban("bmc", "n1") + prefer("web", "n1", 10) + constraints}
		if constraints == "" {
			s.before = events(decisions.NodeAttribute("n2", "fail-count-bmc#start_0", "INFINITY"),
				decisions.NodeAttribute("n3", "fail-count-bmc#start_0", "INFINITY"))
		}
		doc := s.build(t)
		if got := summarize(t, Cluster{CIB: doc, FenceTests: fence.TestsByDevice(doc, []string{"n1", "n2", "n3"}, tests, now.Unix())}); got != want {
			t.Errorf("verdict = %q, want %q", got, want)
		}
	}
}

// web avoids the node of other, which moves from n1 to n2.
func TestAssess_MoveBetweenHealthyNodesNeedsTheFencing(t *testing.T) {
	const other = `<primitive id="other" class="ocf" provider="pacemaker" type="Dummy"/>`
	const apart = `<rsc_colocation id="apart" rsc="web" with-rsc="other" score="-INFINITY"/>`
	s := scenario{nodes: 3, properties: []string{"stonith-enabled", "true"}, resources: other + web() + strings.Replace(bmc, `"n1"`, `"n2 n3"`, 1),
		constraints: apart + prefer("other", "n1", 2000) + prefer("other", "n2", 1000) + prefer("web", "n2", 10)}
	const risk = "web at-risk if n1 is lost, it cannot be fenced"
	if got := summarize(t, Cluster{CIB: s.build(t)}); !strings.Contains(got, risk) {
		t.Errorf("verdicts = %q, want %q", got, risk)
	}
	s.constraints = ban("web", "n1")
	s.before, s.after = events(standby("n2"), standby("n3")), events(decisions.NodeAttribute("n3", "standby", "off"), decisions.NodeLost("n1"))
	const outage = "web down! its recovery waits for the fencing of n1"
	if got := summarize(t, Cluster{CIB: s.build(t)}); !strings.Contains(got, outage) {
		t.Errorf("verdicts = %q, want %q", got, outage)
	}
}

func TestAssess_RebalancingNeedsTheFencing(t *testing.T) {
	const sticky = `<meta_attributes id="web-m"><nvpair id="web-s" name="resource-stickiness" value="1"/></meta_attributes></primitive>`
	for _, test := range []struct{ resources, constraints, want string }{
		{web(), "", "web at-risk if n1 is lost, it cannot be fenced"},
		{web(), prefer("web", "n2", 10), "web up"},
		{strings.Replace(web(), "</primitive>", sticky, 1), "", "web up"},
	} {
		s := scenario{nodes: 3, properties: []string{"stonith-enabled", "true"}, resources: test.resources + strings.Replace(bmc, `"n1"`, `"n2 n3"`, 1),
			constraints: ban("web", "n1") + prefer("bmc", "n3", 10) + test.constraints}
		if got := summarize(t, Cluster{CIB: s.build(t)}); !strings.HasPrefix(got, test.want) {
			t.Errorf("with %s%s: verdict = %q, want %q", test.resources, test.constraints, got, test.want)
		}
	}
}

func TestAssess_RemedyDependsOnWhetherFencingCanSucceed(t *testing.T) {
	const wait, confirm = "wait for the automatic recovery", "only then run 'pcs stonith confirm n1'"
	for _, test := range []struct{ hosts, watchdog, want string }{{`"n1"`, "false", wait}, {`"n2"`, "true", wait}, {`"n2"`, "false", confirm}} {
		s := scenario{nodes: 3, properties: []string{"stonith-enabled", "true", "have-watchdog", test.watchdog, "stonith-watchdog-timeout", "10"},
			resources: web() + strings.Replace(bmc, `"n1"`, test.hosts, 1), constraints: prefer("web", "n1", 10), after: events(decisions.NodeLost("n1"))}
		if services, err := Assess(Cluster{CIB: s.build(t), Now: now}); err != nil || !strings.Contains(services[0].Remedy, test.want) {
			t.Errorf("with %+v: Assess() = %+v, %v", test, services, err)
		}
	}
}

func TestPause_OnlyInLargeCluster(t *testing.T) {
	var many string
	for n := range 100 {
		many += primitive(fmt.Sprint("r", n), "pacemaker:Dummy")
	}
	small, large := scenario{}.build(t), scenario{resources: many}.build(t)
	for _, test := range []struct {
		doc        *cib.Document
		took, want time.Duration
	}{{small, time.Second, 0}, {large, time.Millisecond, 0}, {large, 100 * time.Millisecond, 10 * time.Second}, {large, time.Second, maxPause}} {
		if got := Pause(test.doc, test.took); got != test.want {
			t.Errorf("Pause(large: %t, %v) = %v, want %v", test.doc == large, test.took, got, test.want)
		}
	}
}

func TestAssess_UnwritableWALIsAnOutageEvenInMaintenance(t *testing.T) {
	for _, meta := range []string{"maintenance=false", "maintenance=true"} {
		v := assessDatabase(t, func(c *replicationtest.Cluster) {
			c.Nodes[0].Status.WALStalledSinceMS, c.Meta = 7, append(c.Meta, meta)
		})
		if v.State != api.ServiceDown || v.BlockedSinceMS != 7 || !strings.HasSuffix(v.Reason, "n1 cannot write its WAL") {
			t.Errorf("with %s: verdict = %+v, want an outage that names the WAL", meta, v)
		}
	}
}

func TestAssess_StandbyWithoutLibraryIsARisk(t *testing.T) {
	v := assessDatabase(t, func(c *replicationtest.Cluster) {
		c.Nodes[0].Status.Provides, c.Nodes[2].Status.Lacks = "x+is+missing=shop", "x+is+missing=shop"
	})
	const want = "if n1 is lost, db could fail some clients on n3: for the database shop, x is missing"
	if v.State != api.ServiceAtRisk || !v.IsFault || v.Reason != want {
		t.Errorf("verdict = %+v, want the risk %q", v, want)
	}
}

func TestAssess_FrozenReceiverIsAFault(t *testing.T) {
	v := assessDatabase(t, func(c *replicationtest.Cluster) { c.Record.Standbys, c.Nodes[0].Status.Disconnected = nil, "n2 n3" })
	if v.State != api.ServiceAtRisk || !v.IsFault {
		t.Errorf("verdict = %+v, want a risk that needs a repair", v)
	}
}

func TestAssess_RefusedLoginsAreAnOutageOnlyIfAllAre(t *testing.T) {
	for refused, want := range map[postgresql.RefusedLogin]api.ServiceState{{Text: "x"}: api.ServiceUp, {LockedOutSinceMS: 1}: api.ServiceDown,
		{LockedOutSinceMS: 1, IsDoubtful: true}: api.ServiceUnknown} {
		v := assessDatabase(t, func(c *replicationtest.Cluster) {
			c.Nodes[0].Status.Refused = refused
			c.Meta = append(c.Meta, "client-test=auto")
		})
		if v.State != want {
			t.Errorf("verdict = %+v, want %s", v, want)
		}
	}
}

func TestAssess_IgnoresFailedTestOfNodeWithoutNetwork(t *testing.T) {
	doc := scenario{nodes: 2}.build(t)
	tests, _ := Tests(doc, now)
	in := Cluster{CIB: doc,
		ClientTests:    []api.ClientTest{{Service: "web", Target: tests[0].Target, Placement: tests[0].Placement, Node: "n2", Error: "x", HasPassed: true}},
		StartObstacles: []api.StartObstacle{{Resource: tests[0].AddressResource, Node: "n2", Kind: api.ProblemInterface, IsWatched: true}}}
	if got := summarize(t, in); !strings.HasPrefix(got, "web at-risk") {
		t.Errorf("verdict = %q, want a risk", got)
	}
}

func TestAssess_ErrorsOfTheDoctorAreARisk(t *testing.T) {
	doc := scenario{resources: `<group id="site">` + vip("vip") + web() + `</group>` + primitive("other", "heartbeat:Dummy")}.build(t)
	for resource, want := range map[string]string{
		"web":  "site at-risk the doctor's check unit-enabled fails on n2: x\nother up",
		"site": "site at-risk the doctor's check unit-enabled fails on n2: x\nother up",
		"gone": "site up\nother up",
	} {
		in := Cluster{CIB: doc, Errors: []api.Finding{{Code: "unit-enabled", Resource: resource, Nodes: []string{"n2"}, Text: "x"}}}
		if got := summarize(t, in); got != want {
			t.Errorf("with an error of %s: verdicts = %q, want %q", resource, got, want)
		}
	}
}

func TestAssess_UnexaminedDatabaseIsNoPass(t *testing.T) {
	v := assessDatabase(t, func(c *replicationtest.Cluster) { c.Nodes[1].Status.Unexamined = "shop" })
	if v.State != api.ServiceAtRisk || v.IsFault {
		t.Errorf("verdict = %+v, want a risk without an alert", v)
	}
}
