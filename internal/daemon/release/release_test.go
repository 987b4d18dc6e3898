package release

import (
	"context"
	"errors"
	"log/slog"
	"os"
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"gpcs/internal/base/paths"
	"gpcs/internal/cib"
	"gpcs/internal/cib/txn"
	"gpcs/internal/cluster"
	"gpcs/internal/cluster/membership"
	"gpcs/internal/cluster/quorum"
	"gpcs/internal/engine/runner"
)

// testNode is the cluster, the runner and the watchdog of the member n1. Its group has vip and web, and other is unrelated.
type testNode struct {
	t       *testing.T
	root    paths.Root
	changed chan struct{}

	doc        *cib.Document
	state      cluster.State
	lacksLease bool
	submitErr  error // the request is applied in spite of it
	readErr    error

	promised, unkillable []string

	hasOldWatchdog, hasNoWatchdog, isInherited, wasReset bool
}

func newTestNode(t *testing.T, properties ...string) *testNode {
	var pairs string
	for _, property := range properties {
		name, text, _ := strings.Cut(property, "=")
		pairs += `<nvpair id="` + name + `" name="` + name + `" value="` + text + `"/>`
	}
	doc, err := cib.Parse([]byte(`<cib><configuration><crm_config><cluster_property_set id="o">` + pairs + `</cluster_property_set>
		</crm_config><resources><group id="g"><primitive id="vip" class="ocf" provider="heartbeat" type="IPaddr2"/>
		<primitive id="web" class="ocf" provider="heartbeat" type="nginx"/></group>
		<primitive id="other" class="ocf" provider="heartbeat" type="IPaddr2"/></resources></configuration>
		<status><node_state id="1" uname="n1" crmd="online" watchdog="8000"/>
		<node_state id="2" uname="n2" in_ccm="false" expected="member"/></status></cib>`))
	if err != nil {
		t.Fatal(err)
	}
	n := &testNode{t: t, root: paths.Root(t.TempDir()), doc: doc, changed: make(chan struct{})}
	n.setPeerOnline(true)
	return n
}

// leaseProperties make the resources without data releasable.
var leaseProperties = []string{"takeover=lease"}

func (n *testNode) setPeerOnline(isOnline bool) {
	n.state.Open = true
	n.state.View = &membership.View{Quorum: quorum.Outcome{Quorate: true, Majority: isOnline}}
	n.state.Members = []cluster.Member{{ID: 1, Online: true}, {ID: 2, Online: isOnline}}
}

func (n *testNode) CachedState() cluster.State                    { return n.state }
func (n *testNode) Watch() (<-chan cluster.State, func())         { return nil, func() {} }
func (n *testNode) HoldsLease() bool                              { return !n.lacksLease }
func (n *testNode) Document() *cib.Document                       { return n.doc }
func (n *testNode) WatchDocument() (<-chan *cib.Document, func()) { return nil, func() {} }
func (n *testNode) Read(context.Context) (*cib.Document, error)   { return n.doc, n.readErr }

func (n *testNode) Submit(_ context.Context, r txn.Request) (cib.Version, error) {
	n.apply(r.Ops...)
	for _, id := range strings.Fields(n.announced()) {
		if !slices.Contains(n.promised, id) {
			n.t.Errorf("%s is announced before it is promised", id)
		}
	}
	return cib.Version{}, n.submitErr
}

func (n *testNode) apply(ops ...cib.Op) {
	doc, err := txn.Apply(n.doc, txn.Request{Ops: ops}, "")
	if err != nil {
		n.t.Fatal(err)
	}
	n.doc = doc
}

func (n *testNode) EnableRelease(o runner.ReleaseOptions) { n.promised = o.Promised }
func (n *testNode) Unkillable() []string                  { return slices.Clone(n.unkillable) }
func (n *testNode) HoldingsChanged() <-chan struct{}      { return n.changed }
func (n *testNode) Release() []string                     { return n.unkillable }

func (n *testNode) Promise(primitives []string) bool {
	if !n.lacksLease {
		n.promised = primitives
	}
	return !n.lacksLease
}

func (n *testNode) IsReliable() bool    { return !n.hasNoWatchdog }
func (n *testNode) IsInherited() bool   { return n.isInherited }
func (n *testNode) ChecksRelease() bool { return !n.hasOldWatchdog }
func (n *testNode) SetMustRelease(bool) {}

func (n *testNode) announced() string { return cib.Value(cib.NodeState(n.doc, "1"), "releases") }

func (n *testNode) newAnnouncer() *Announcer {
	return New(Options{Root: n.root, Log: slog.New(slog.DiscardHandler), NodeID: "1", NodeName: "n1", Cluster: n, Runner: n,
		Watchdog: n, Reset: func() error { n.wasReset = true; return nil }})
}

func (n *testNode) start() *Announcer {
	a := n.newAnnouncer()
	go func() { _ = a.Run(n.t.Context()) }()
	return a
}

// expect lets the announcer act, and checks the announcement and the promise.
func (n *testNode) expect(when, announced, promised string) {
	n.t.Helper()
	n.changed <- struct{}{}
	synctest.Wait()
	if got := strings.Join(slices.Sorted(slices.Values(n.promised)), " "); n.announced() != announced || got != promised {
		n.t.Errorf("%s: announced %q and promised %q, want %q and %q", when, n.announced(), got, announced, promised)
	}
}

const allAnnounced, allPromised = "vip web other", "other vip web"

func TestAnnouncer_RetractsForGood(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newTestNode(t, leaseProperties...)
		a := n.start()
		n.expect("running", allAnnounced, allPromised)
		a.Retract(t.Context())
		n.expect("after Retract", "", "")
	})
}

func TestAnnouncer_OmitsResourcesRelatedToUnkillableOne(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newTestNode(t, leaseProperties...)
		n.start()
		n.unkillable = []string{"web"}
		n.expect("started by hand", "other", "other")
		n.unkillable = nil
		n.expect("restarted by the cluster", allAnnounced, allPromised)
	})
}

func TestAnnouncer_KeepsPromiseUntilAllSurvivorsKnow(t *testing.T) {
	for name, obstruct := range map[string]func(n *testNode, isOn bool){
		"unacknowledged": func(n *testNode, isOn bool) {
			n.submitErr, n.readErr = nil, nil
			if isOn {
				n.submitErr, n.readErr = errors.New("timeout"), errors.New("timeout")
			}
		},
		"quorum through the device": func(n *testNode, isOn bool) { n.setPeerOnline(!isOn) },
		"lost peer until it is fenced": func(n *testNode, isOn bool) {
			n.setPeerOnline(false)
			if !isOn {
				n.apply(cib.ModifyStatus(cib.NewElement("node_state", "id", "2", "expected", "down")))
			}
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				n := newTestNode(t, leaseProperties...)
				n.start()
				n.expect("running", allAnnounced, allPromised)
				obstruct(n, true)
				n.unkillable = []string{"web"}
				n.expect("first attempt", "other", allPromised)
				n.expect("second attempt", "other", allPromised)
				obstruct(n, false)
				n.expect("acknowledged", "other", "other")
			})
		})
	}
}

func TestAnnouncer_ChangesNothingWithoutLease(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newTestNode(t, leaseProperties...)
		a := n.start()
		n.lacksLease = true
		n.expect("before the first lease", "", "")
		n.lacksLease, n.state.View = false, nil
		n.expect("with an inherited lease", "", "")
		n.setPeerOnline(true)
		n.expect("with the lease", allAnnounced, allPromised)
		n.lacksLease = true
		a.Retract(t.Context())
		n.expect("after Retract", allAnnounced, allPromised)
	})
}

func TestAnnouncer_NeedsWatchdogThatChecksRelease(t *testing.T) {
	for _, c := range []struct {
		name                          string
		properties                    []string
		hasOldWatchdog, hasNoWatchdog bool
		announced, promised           string
	}{
		{name: "old process", properties: leaseProperties, hasOldWatchdog: true},
		{name: "no watchdog", properties: leaseProperties, hasNoWatchdog: true},
		{name: "old process with stateless-requires alone", properties: []string{"stateless-requires=quorum"}, hasOldWatchdog: true,
			announced: allAnnounced, promised: allPromised},
	} {
		synctest.Test(t, func(t *testing.T) {
			n := newTestNode(t, c.properties...)
			n.hasOldWatchdog, n.hasNoWatchdog = c.hasOldWatchdog, c.hasNoWatchdog
			n.start()
			n.expect(c.name, c.announced, c.promised)
		})
	}
}

func TestAnnouncer_PromiseLastsAsLongAsWatchdog(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newTestNode(t, leaseProperties...)
		n.start()
		n.expect("running", allAnnounced, allPromised)
		n.isInherited = true
		if n.newAnnouncer(); len(n.promised) != 3 {
			t.Errorf("promise after a crash = %v, want %s", n.promised, allPromised)
		}
		n.isInherited = false
		a := n.newAnnouncer()
		if n.apply(a.JoinChanges(n.doc)...); len(n.promised) != 0 || n.announced() != "" {
			t.Errorf("after a stop and a join: promised %v and announced %q, want nothing", n.promised, n.announced())
		}
	})
}

func TestAnnouncer_AnnouncesNothingThatNextDaemonWouldForget(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newTestNode(t, leaseProperties...)
		if err := os.WriteFile(n.root.Join("/run"), nil, 0o600); err != nil {
			t.Fatal(err)
		}
		n.start()
		n.expect("without /run", "", "")
	})
}

func TestAnnouncer_ResetsExcludedNodeOnlyIfKillFails(t *testing.T) {
	n := newTestNode(t, leaseProperties...)
	a := n.newAnnouncer()
	if a.Excluded(); n.wasReset {
		t.Error("the machine was reset after a successful release")
	}
	n.unkillable = []string{"web"}
	if a.Excluded(); !n.wasReset {
		t.Error("the machine was not reset although web keeps running")
	}
}
