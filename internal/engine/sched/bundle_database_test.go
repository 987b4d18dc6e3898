package sched_test

import (
	"slices"
	"strings"
	"testing"

	"gpcs/internal/cib"
	"gpcs/internal/cib/graph"
	"gpcs/internal/cib/model"
	options "gpcs/internal/cib/option"
	"gpcs/internal/engine/sched"
	"gpcs/internal/engine/simulate"
)

// database describes a promotable resource in a bundle with two replicas. store-1 runs on n1 and is promoted.
const database = `
fencing
primitive db notify=true container-attribute-target=host
bundle store db replicas=2 promoted-max=1
db score n1=100 n2=10`

// settled returns the cluster that the lines of a rule case describe, after all its transitions have run.
func settled(t *testing.T, description string) *cib.Document {
	t.Helper()
	s := newTestCluster()
	for line := range strings.Lines(description) {
		if err := s.parseLine(strings.TrimSpace(line)); err != nil {
			t.Fatal(err)
		}
	}
	doc, err := cib.Parse([]byte(s.xml()))
	if err != nil {
		t.Fatal(err)
	}
	for range 5 {
		r := schedule(t, doc)
		if len(r.Graph.Synapses) == 0 {
			return doc
		}
		if !simulate.Run(doc, r.Graph, func(string) bool { return true }, 1700000000).Complete {
			t.Fatal("the transition does not complete")
		}
	}
	t.Fatal("the cluster does not settle")
	return nil
}

// inject records events as crm_simulate does. Each is an option and its value, such as "node-fail n1".
func inject(t *testing.T, doc *cib.Document, events ...string) {
	t.Helper()
	c := schedule(t, doc).Cluster
	agent := func(id string) (simulate.Agent, bool) {
		r := c.Find(id)
		return simulate.Agent{Class: r.Class, Provider: r.Provider, Type: r.Type}, true
	}
	for _, e := range events {
		kind, value, _ := strings.Cut(e, " ")
		if _, errs := simulate.Inject(doc, []simulate.Event{{Kind: kind, Value: value}}, agent, 1700000000); len(errs) > 0 {
			t.Fatal(errs)
		}
	}
}

func graphAction(t *testing.T, r *sched.Result, key, node string) *graph.Action {
	t.Helper()
	for _, s := range r.Graph.Synapses {
		if a := s.Actions[0]; a.Key == key && a.Node == node {
			return a
		}
	}
	t.Fatalf("actions = %v, want %s on %s among them", keys(r), key, node)
	return nil
}

func TestBundle_NotifiesInstances(t *testing.T) {
	doc := settled(t, database)
	inject(t, doc, "node-fail n1")
	r := schedule(t, doc)
	for _, key := range []string{"db_post_notify_demote_0", "db_post_notify_stop_0", "db_pre_notify_promote_0"} {
		graphAction(t, r, key, "store-0")
	}
	attrs := options.Values(graphAction(t, r, "db_post_notify_promote_0", "store-0").Attrs)
	for name, want := range map[string]string{
		"notify": "true", "notify_promote_uname": "store-0", "notify_demote_uname": "store-1", "physical_host": "n2",
		"notify_all_uname": "n1 n2 store-0 store-1", "notify_all_hosts": "n1 n2 n2 n1", "container_attribute_target": "host",
	} {
		if got := attrs.Get("CRM_meta_" + name); got != want {
			t.Errorf("%s = %q, want %q", name, got, want)
		}
	}
}

// After a cleanup, the probe of the container may find it running. The healthy instance must not prepare for a demotion.
func TestBundle_NotificationWaitsForContainerProbe(t *testing.T) {
	doc := settled(t, database)
	history := cib.History(doc, "1", "store-podman-1")
	history.Parent().RemoveChild(history)
	r := schedule(t, doc.Copy())
	probe, notify := graphAction(t, r, "store-podman-1_monitor_0", "n1"), graphAction(t, r, "db_pre_notify_demote_0", "store-1")
	for _, s := range r.Graph.Synapses {
		if s.Actions[0] == notify && !slices.Contains(s.Inputs, probe.ID) {
			t.Errorf("inputs of %s = %v, want the probe %d among them", notify.Key, s.Inputs, probe.ID)
		}
	}
}

// A guest that has not been probed may hold the promoted instance, even if its launcher is banned.
func TestSchedule_PromotionWaitsForUnprobedGuest(t *testing.T) {
	const guest = "fencing\nprimitive vm remote-node=g1\nlocation vm n2=-INFINITY\nprimitive db\nclone dbs db promotable=true"
	for _, test := range []struct {
		cluster, banned, promotable string
		forgotten                   [][2]string // node ID and resource
		first, promoteOn            string
	}{
		{database, "store", "store", [][2]string{{"store-1", "db"}, {"1", "store-podman-1"}}, "store-podman-1_monitor_0", "store-0"},
		{guest, "vm", "dbs", [][2]string{{"g1", "db"}, {"1", "vm"}}, "vm_monitor_0", "n2"},
		{guest, "vm", "dbs", [][2]string{{"g1", "db"}}, "vm_stop_0", "n2"},
	} {
		doc := settled(t, test.cluster)
		for _, f := range test.forgotten {
			history := cib.History(doc, f[0], f[1])
			history.Parent().RemoveChild(history)
		}
		for _, text := range []string{
			`<rsc_location id="ban" rsc="` + test.banned + `" node="n1" score="-INFINITY"/>`,
			`<rsc_location id="promote" rsc="` + test.promotable + `" role="Promoted" node="n2" score="100"/>`,
		} {
			constraint, err := cib.ParseElement([]byte(text))
			if err != nil {
				t.Fatal(err)
			}
			doc.Section("constraints").AddChild(constraint)
		}
		r := schedule(t, doc.Copy())
		inputs := map[int][]int{}
		for _, s := range r.Graph.Synapses {
			inputs[s.Actions[0].ID] = s.Inputs
		}
		first := graphAction(t, r, test.first, "n1").ID
		var waits func(id int) bool
		waits = func(id int) bool { return id == first || slices.ContainsFunc(inputs[id], waits) }
		if !waits(graphAction(t, r, "db_promote_0", test.promoteOn).ID) {
			t.Errorf("db_promote_0 does not wait for %s", test.first)
		}
	}
}

// Agents read the status in their notifications, so an instance in a dead container must not look healthy.
func TestBundle_InstanceStaysFailedAfterConnectionStop(t *testing.T) {
	doc := settled(t, database)
	cib.NodeState(doc, "store-1").CreateAttr("incarnation", "1")
	inject(t, doc, "op-inject store-1_monitor_30000@n1=1", "op-inject store-1_stop_0@n1=0")
	c, err := model.Unpack(doc, 1700000000)
	if err != nil {
		t.Fatal(err)
	}
	if db := c.Resource("db:1"); !db.Failed || c.Node("store-1").Online || c.Node("store-1").Unclean {
		t.Errorf("instance = %+v on node %+v, want a failed instance on a clean, offline node", db.ResourceStatus, c.Node("store-1").NodeStatus)
	}
}

// Pacemaker starts the dependent too early if notify=true is set on the bundle instead of its primitive.
func TestBundle_WithNotifyCompletesBeforeDependents(t *testing.T) {
	s := newTestCluster()
	for _, line := range []string{"nodes n1", "primitive db", "bundle store db replicas=1 notify=true", "primitive app",
		`<rsc_order id="o" first="store" then="app"/>`} {
		if err := s.parseLine(line); err != nil {
			t.Fatal(err)
		}
	}
	doc, err := cib.Parse([]byte(s.xml()))
	if err != nil {
		t.Fatal(err)
	}
	var order []string
	for _, a := range simulate.Run(doc, schedule(t, doc).Graph, func(string) bool { return true }, 1700000000).Actions {
		order = append(order, a.Key)
	}
	if db, app := slices.Index(order, "db:0_start_0"), slices.Index(order, "app_start_0"); db < 0 || app < db {
		t.Errorf("order of actions = %v, want the start of app after the start of db", order)
	}
}

// A connection without an address of its own uses the host's address, so its parameters change with the host.
func TestBundle_ConnectionFailureClearedWithHost(t *testing.T) {
	doc := settled(t, database)
	entry := func(id string) *cib.Element {
		return cib.NodeState(doc, "1").FindElement(".//lrm_rsc_op[@id='" + id + "']")
	}
	digest := cib.Value(entry("store-1_monitor_30000"), "op-digest")
	inject(t, doc, "op-inject store-1_monitor_30000@n1=1")
	entry("store-1_monitor_30000").CreateAttr("op-digest", digest)
	entry("store-1_last_failure_0").CreateAttr("op-digest", digest)
	cleared := func() bool {
		return slices.ContainsFunc(keys(schedule(t, doc)), func(k string) bool { return strings.Contains(k, "store-1_clear_failcount_0") })
	}
	if cleared() {
		t.Error("the failure is cleared although the container stays on its host")
	}
	inject(t, doc, "op-inject store-podman-1_stop_0@n1=0", "op-inject store-podman-1_start_0@n1=1", "op-inject store-podman-1_stop_0@n1=0")
	if !cleared() {
		t.Errorf("actions = %v, want the failure cleared because the container cannot stay on its host", keys(schedule(t, doc)))
	}
}

// The assignment of r0 leads to the bundle, and from the container on r1 to the connection r1.
func TestBundle_ColocationAppliesToHostOfContainer(t *testing.T) {
	doc := settled(t, `fencing
primitive r0 agent=ocf:pacemaker:remote
primitive r1 agent=ocf:pacemaker:remote
primitive db container-attribute-target=host
bundle store db replicas=2 promoted-max=1
location r1 n2=100
location store n1=-INFINITY r0=-INFINITY
db score n2=100`)
	constraints := doc.Root().FindElement("configuration/constraints")
	constraints.AddChild(cib.NewElement("rsc_colocation", "id", "x", "rsc", "r0", "with-rsc", "store", "score", "1"))
	constraints.AddChild(cib.NewElement("rsc_colocation", "id", "y", "rsc", "r1", "with-rsc", "store", "with-rsc-role", "Promoted",
		"score", "-INFINITY"))
	graphAction(t, schedule(t, doc), "r1_migrate_from_0", "n1")
}

// The promotion of the clone restarts the bundle, whose own promotion in turn restarts the virtual IP.
func TestBundle_RestartReachesDependentOfPromotion(t *testing.T) {
	doc := settled(t, `nodes n1 n2 n3
fencing
primitive disk
clone disks disk promotable=true
primitive db notify=true container-attribute-target=host
bundle store db replicas=3 promoted-max=1
primitive vip
colocation vip with store score=INFINITY with-rsc-role=Promoted
order promote store then start vip
order promote disks then start store
disk score n1=100 n2=10
db score n3=100`)
	inject(t, doc, "node-fail n1")
	r := schedule(t, doc)
	graphAction(t, r, "vip_stop_0", "n3")
	graphAction(t, r, "vip_start_0", "n3")
}
