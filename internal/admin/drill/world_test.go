package drill

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"gpcs/internal/admin/reboot"
	"gpcs/internal/api"
	"gpcs/internal/cib"
	"gpcs/internal/cib/drilljob"
	"gpcs/internal/cib/txn"
	"gpcs/internal/fence"
	"gpcs/internal/status/decisions"
)

// world is a simulated cluster with the nodes n1, n2 and n3, and with fencing. The sticky resource web runs on n1.
type world struct {
	Cluster
	t   *testing.T
	log []string // the texts of the stored updates
}

func newWorld(t *testing.T) *world {
	t.Helper()
	w := &world{t: t, Cluster: Cluster{Tolerance: 8 * time.Second, Cluster: reboot.Cluster{Now: time.Unix(1700000000, 0),
		Idle: true, State: api.State{Node: "n1", Running: true, View: api.View{Quorate: true},
			Quorum: api.Quorum{Expected: 3, Needed: 2}}}}}
	var nodes, states string
	for i := 1; i <= 3; i++ {
		name := fmt.Sprint("n", i)
		nodes += fmt.Sprintf(`<node id="%d" uname="%s"/>`, i, name)
		states += fmt.Sprintf(`<node_state id="%d" uname="%s" in_ccm="true" crmd="online" join="member" expected="member"/>`,
			i, name)
		w.State.View.Members = append(w.State.View.Members, api.Member{ID: uint32(i), Name: name, Online: true, Votes: 1})
		w.Hosts = append(w.Hosts, Host{Node: name, BootID: "boot", StartsAtBoot: true, HasPermit: true})
	}
	var err error
	w.Doc, err = cib.Parse([]byte(`<cib admin_epoch="0" epoch="1" num_updates="0" have-quorum="1" dc-uuid="1">
		<configuration><crm_config><cluster_property_set id="o"/></crm_config><nodes>` + nodes + `</nodes><resources>
		<primitive id="web" class="ocf" provider="heartbeat" type="Dummy">
		<meta_attributes id="m"><nvpair id="m1" name="resource-stickiness" value="100"/></meta_attributes>
		<operations><op id="op" name="monitor" interval="10s"/></operations></primitive>
		<primitive id="bmc" class="stonith" type="fence_ipmilan"><instance_attributes id="i">
		<nvpair id="i1" name="pcmk_host_list" value="n1 n2 n3"/></instance_attributes></primitive>
		</resources><constraints/></configuration><status>` + states + `</status></cib>`))
	w.must(err)
	w.settle()
	return w
}

func (w *world) must(err error) {
	w.t.Helper()
	if err != nil {
		w.t.Fatal(err)
	}
}

func (w *world) settle() {
	_, err := decisions.Settle(w.Doc, w.Now.Unix())
	w.must(err)
}

func (w *world) apply(r txn.Request) {
	w.t.Helper()
	var err error
	w.Doc, err = txn.Apply(w.Doc, r, "")
	w.must(err)
}

// add merges XML into the element that path selects.
func (w *world) add(path, xml string) {
	w.t.Helper()
	w.apply(txn.Request{Ops: []cib.Op{{Kind: cib.Modify, Path: path, XML: xml}}})
}

func (w *world) set(path, name, value string) {
	w.add(path, fmt.Sprintf(`<nvpair id="p-%s" name="%[1]s" value="%s"/>`, name, value))
}

func (w *world) setAttribute(id, name, value string) {
	w.Doc.Root().FindElement("//*[@id='"+id+"']").CreateAttr(name, value)
}

func (w *world) ban(node string) {
	w.add("//constraints", fmt.Sprintf(`<rsc_location id="ban-%s" rsc="web" node="%[1]s" score="-INFINITY"/>`, node))
}

func (w *world) failOperation(node, operation string) {
	decisions.NodeAttribute(node, "last-failure-web#"+operation, "1")(w.Doc, w.Now)
	decisions.NodeAttribute(node, "fail-count-web#"+operation, "1")(w.Doc, w.Now)
}

func (w *world) recordFencing(node, state string) {
	w.Now = w.Now.Add(time.Second)
	w.apply(txn.Request{Ops: fence.Append(w.Doc, fence.Record{ID: fmt.Sprint("f", w.Now.Unix()), Target: node,
		Action: fence.Reboot, State: state, Reason: "no route", CompletedMS: w.Now.UnixMilli()})})
}

func (w *world) job() *drilljob.Job { return drilljob.Read(w.Doc) }

func (w *world) store(update *reboot.Step) {
	w.t.Helper()
	w.apply(update.Request)
	w.log = append(w.log, update.Text)
}

func (w *world) control(r api.DrillRequest) error {
	r.User = "root"
	update, err := Control(w.Cluster, r, "id")
	if err == nil {
		w.store(update)
	}
	return err
}

// start starts a drill on n1.
func (w *world) start(scenarios ...string) error {
	r := api.DrillRequest{Do: api.DrillStart, Nodes: []string{"n1"}, Scenarios: scenarios}
	if slices.Contains(scenarios, "kill") {
		r.Resource = "web"
	}
	return w.control(r)
}

// runUntil stores updates until the job is in the given phase or has to wait. It does not simulate any fault.
func (w *world) runUntil(phase drilljob.Phase) {
	w.t.Helper()
	for job := w.job(); job.Current() == nil || job.Current().Phase != phase; job = w.job() {
		w.settle()
		update := Next(w.Cluster)
		if update == nil {
			update = Inject(w.Cluster, "n1", "boot")
		}
		if update == nil {
			return
		}
		w.store(update)
	}
}

func (w *world) run() { w.runUntil("") }

func (w *world) configuration() string { return string(cib.Print(w.Doc.Section("configuration"))) }
