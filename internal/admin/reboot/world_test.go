package reboot

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"gpcs/internal/admin/node"
	"gpcs/internal/api"
	"gpcs/internal/cib"
	"gpcs/internal/cib/rebootjob"
	"gpcs/internal/cib/txn"
	"gpcs/internal/status/decisions"
)

// world is a simulated cluster with the nodes n1, n2 and so on. The sticky resource web runs on n1, and a clone of ping
// runs everywhere. The local node is n1.
type world struct {
	Cluster
	t     *testing.T
	hosts []api.RebootHost
	log   []string // the texts of the stored steps
}

func newWorld(t *testing.T, count int) *world {
	t.Helper()
	w := &world{t: t, Cluster: Cluster{Now: time.Unix(1700000000, 0), Idle: true, State: api.State{Node: "n1", Running: true,
		View: api.View{Quorate: true}, Quorum: api.Quorum{Expected: count, Needed: count/2 + 1}}}}
	var nodes, states string
	for i := 1; i <= count; i++ {
		name := fmt.Sprintf("n%d", i)
		nodes += fmt.Sprintf(`<node id="%d" uname="%s"/>`, i, name)
		states += fmt.Sprintf(`<node_state id="%d" uname="%s" in_ccm="true" crmd="online" join="member" expected="member"/>`, i, name)
		w.State.View.Members = append(w.State.View.Members, api.Member{ID: uint32(i), Name: name, Online: true, Votes: 1})
		w.hosts = append(w.hosts, api.RebootHost{Node: name, BootID: "boot"})
	}
	var err error
	w.Doc, err = cib.Parse([]byte(`<cib admin_epoch="0" epoch="1" num_updates="0" have-quorum="1" dc-uuid="1"><configuration><crm_config>` +
		`<cluster_property_set id="o"><nvpair id="p-stonith-enabled" name="stonith-enabled" value="false"/></cluster_property_set></crm_config>` +
		`<nodes>` + nodes + `</nodes><resources><primitive id="web" class="ocf" provider="heartbeat" type="Dummy">` +
		`<meta_attributes id="m"><nvpair id="m1" name="resource-stickiness" value="100"/></meta_attributes></primitive>` +
		`<clone id="ping-clone"><primitive id="ping" class="ocf" provider="heartbeat" type="Dummy"/></clone></resources>` +
		`<constraints/></configuration><status>` + states + `</status></cib>`))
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

// add merges XML into the element that path selects.
func (w *world) add(path, xml string) {
	w.t.Helper()
	var err error
	w.Doc, err = txn.Apply(w.Doc, txn.Request{Ops: []cib.Op{{Kind: cib.Modify, Path: path, XML: xml}}}, "")
	w.must(err)
}

func (w *world) setProperty(name, value string) {
	w.add("//cluster_property_set", fmt.Sprintf(`<nvpair id="p-%s" name="%s" value="%s"/>`, name, name, value))
}

func (w *world) setMode(mode string, on bool, name string) {
	node.SetMode(w.Doc, mode, on, []string{name}, false)
}

func (w *world) ban(resource, node string) {
	w.add("//constraints", fmt.Sprintf(`<rsc_location id="ban-%s-%s" rsc="%s" node="%s" score="-INFINITY"/>`, resource, node, resource, node))
}

// fail records a failure of web on n3 at the given time.
func (w *world) fail(at int) {
	w.add("//node_state[@id='3']", fmt.Sprintf(`<transient_attributes id="3"><instance_attributes id="s3">`+
		`<nvpair id="f" name="last-failure-web#monitor_10000" value="%d"/></instance_attributes></transient_attributes>`, at))
}

func (w *world) index(node string) int {
	return slices.IndexFunc(w.hosts, func(h api.RebootHost) bool { return h.Node == node })
}

// leave takes a node out of the cluster cleanly.
func (w *world) leave(node string) {
	decisions.NodesOff([]string{node})(w.Doc, w.Now)
	w.State.View.Members[w.index(node)].Online = false
}

// boot brings a node back with a new boot ID.
func (w *world) boot(node string) {
	decisions.NodesStart([]string{node})(w.Doc, w.Now)
	w.State.View.Members[w.index(node)].Online = true
	w.hosts[w.index(node)].BootID += "+"
}

func (w *world) store(step *Step) {
	w.t.Helper()
	var err error
	w.Doc, err = txn.Apply(w.Doc, step.Request, "")
	w.must(err)
	w.log = append(w.log, step.Text)
}

func (w *world) control(r api.RebootRequest) error {
	r.User = "root"
	step, err := Control(w.Cluster, w.hosts, r, fmt.Sprint("job", len(w.log)))
	if err == nil {
		w.store(step)
	}
	return err
}

func (w *world) start(nodes ...string) {
	w.t.Helper()
	w.must(w.control(api.RebootRequest{Do: api.RebootStart, Nodes: nodes}))
}

// runUntil advances the job, rebooting nodes as required, until the step named last has run or no steps remain.
func (w *world) runUntil(last string) {
	w.t.Helper()
	for len(w.log) == 0 || w.log[len(w.log)-1] != last {
		w.settle()
		step := Next(w.Cluster)
		for i, h := range w.hosts {
			if job := rebootjob.Read(w.Doc); step == nil && IsDue(job, h.Node, h.BootID) {
				w.must(CheckDeparture(w.Cluster, w.hosts, job.ID, h.Node))
				w.leave(h.Node)
				w.boot(h.Node)
			}
			if step == nil && w.IsMember(h.Node) {
				step = Rejoin(w.Cluster, h.Node, w.hosts[i].BootID)
			}
		}
		if step == nil {
			return
		}
		w.store(step)
	}
}

// summary lists each node with a "+" for each reboot, and with "(standby)" if it is in standby.
func (w *world) summary() (text string) {
	for _, h := range w.hosts {
		text += h.Node + h.BootID[len("boot"):]
		if node.InStandby(w.Doc, h.Node) {
			text += "(standby)"
		}
		text += " "
	}
	return text + string(rebootjob.Read(w.Doc).State)
}
