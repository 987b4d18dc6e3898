package protect

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"gpcs/internal/api"
	"gpcs/internal/cib"
	"gpcs/internal/cib/option"
	"gpcs/internal/fence"
)

// world describes a cluster. It is the tutorial's pair unless a test changes it.
type world struct {
	Facts
	properties map[string]string
	resources  string
	history    string // lrm_resource elements of n1
	announced  int    // the watchdog timeout in the node states, in ms
}

func newWorld(count int) *world {
	w := &world{Facts: Facts{Now: time.Unix(1780000000, 0), Witness: Witness{Name: "q", Address: "q", IsKnown: true}},
		properties: map[string]string{"stonith-enabled": "false"}}
	file, view := "totem {\n cluster_name: c\n}\nnodelist {\n", api.View{Quorate: true}
	for i := 1; i <= count; i++ {
		file += fmt.Sprintf(" node {\n ring0_addr: n%d\n name: n%[1]d\n nodeid: %[1]d\n }\n", i)
		view.Members = append(view.Members, api.Member{Name: fmt.Sprint("n", i), Online: true})
	}
	file += "}\nquorum {\n provider: corosync_votequorum\n" + map[int]string{2: " two_node: 1\n"}[count] + "}\n"
	for _, m := range view.Members {
		w.Nodes = append(w.Nodes, Node{Name: m.Name, Corosync: []byte(file), State: api.State{Running: true, Enabled: true, View: view},
			Watchdog: api.WatchdogState{Watchdogs: []api.Watchdog{{Device: "/dev/watchdog"}}, CanRelease: true}})
	}
	return w
}

func (w *world) facts(t *testing.T) Facts {
	t.Helper()
	var properties, nodes, states string
	for name, value := range w.properties {
		properties += fmt.Sprintf(`<nvpair id="o-%s" name="%[1]s" value="%s"/>`, name, value)
	}
	for i, n := range w.Nodes {
		nodes += fmt.Sprintf(`<node id="%d" uname="%s"/>`, i+1, n.Name)
		states += fmt.Sprintf(`<node_state id="%d" uname="%s" in_ccm="true" crmd="online" join="member" expected="member" watchdog="%d">
			<lrm id="%[1]d"><lrm_resources>%[4]s</lrm_resources></lrm></node_state>`, i+1, n.Name, w.announced, map[int]string{0: w.history}[i])
	}
	doc, err := cib.Parse([]byte(`<cib crm_feature_set="3.19.0" have-quorum="1"><configuration><crm_config><cluster_property_set id="o">` + properties +
		`</cluster_property_set></crm_config><nodes>` + nodes + `</nodes><resources>` + w.resources + `</resources><constraints/></configuration><status>` +
		states + `</status></cib>`))
	if err != nil {
		t.Fatal(err)
	}
	f := w.Facts
	f.CIB = doc
	return f
}

// storeWitness adds the quorum device to the files of the first nodes.
func (w *world) storeWitness(count int) {
	for i := range count {
		c, _ := WithWitness(w.Nodes[i].Corosync, "q")
		w.Nodes[i].Corosync = c.Bytes()
	}
}

// editFiles replaces text in the corosync.conf of all nodes, and drops the witness.
func (w *world) editFiles(old, text string) {
	w.Witness = Witness{}
	for i, n := range w.Nodes {
		w.Nodes[i].Corosync = []byte(strings.Replace(string(n.Corosync), old, text, 1))
	}
}

func (w *world) vote() {
	w.storeWitness(len(w.Nodes))
	for i := range w.Nodes {
		w.Nodes[i].State.Device = &api.QuorumDevice{Votes: true, State: "Connected"}
	}
}

func (w *world) arm(count int) {
	for i := range count {
		s := &w.Nodes[i].Watchdog
		s.IsEnabled, s.Armed, s.Configured, s.TimeoutS = true, "/dev/watchdog", "/dev/watchdog", 15
	}
}

func (w *world) addDevice(testError string) {
	w.Witness = Witness{}
	w.resources = `<primitive id="pdu" class="stonith" type="fence_apc"><instance_attributes id="i">
		<nvpair id="i1" name="pcmk_host_list" value="n1 n2"/></instance_attributes></primitive>`
	test := fence.Test{TriedMS: 1, GoodMS: 1, Error: testError}
	w.Tests = []fence.DeviceTests{{Device: "pdu", Nodes: []fence.NodeTest{
		{Node: "n1", Online: true, Tested: true, Test: test}, {Node: "n2", Online: true, Tested: true, Test: test}}}}
}

// addDisks adds a tested fence_sbd device, and enables SBD with disks on the first nodes.
func (w *world) addDisks(count int) {
	w.addDevice("")
	w.resources = strings.Replace(w.resources, "fence_apc", "fence_sbd", 1)
	w.arm(count)
	for i := range count {
		w.Nodes[i].Watchdog.HasDisks = true
	}
}

func (w *world) failStop() {
	w.resources = `<primitive id="db" class="ocf" provider="pacemaker" type="Dummy"/>`
	w.history = `<lrm_resource id="db" class="ocf" provider="pacemaker" type="Dummy"><lrm_rsc_op id="db_last_0" operation_key="db_stop_0" operation="stop"
				transition-key="1:1:0:x" transition-magic="0:1;1:1:0:x" call-id="2" rc-code="1" op-status="0" interval="0"/></lrm_resource>`
}

func TestDecide(t *testing.T) {
	const witness, rest = "set-up-witness test-witness add-quorum-device ", "arm-watchdog arm-watchdog enable-fencing"
	for _, c := range []struct {
		name   string
		nodes  int
		change func(*world)
		want   string // the kinds of the steps, or a part of the error
		note   string
	}{
		{"tutorial", 2, func(*world) {}, witness + rest, "after they have last heard it"},
		{"unknown witness", 2, func(w *world) { w.Witness.IsKnown = false }, "log-in " + witness + rest, ""},
		{"quorum is ignored", 2, func(w *world) { w.properties["no-quorum-policy"] = "ignore" }, witness + "restore-no-quorum-policy " + rest, ""},
		{"freeze stays", 2, func(w *world) { w.properties["no-quorum-policy"] = "freeze" }, witness + rest, ""},
		{"file stored on one node", 2, func(w *world) { w.storeWitness(1) }, witness + rest, ""},
		{"file not reloaded", 2, func(w *world) { w.storeWitness(2) }, witness + rest, ""},
		{"vote has outlasted the witness", 2, func(w *world) { w.vote(); w.Nodes[1].State.Device.State = "Connect failed" }, witness + rest, ""},
		{"one node armed", 2, func(w *world) { w.vote(); w.arm(1) }, "arm-watchdog enable-fencing", "On n2, cluster services start"},
		{"armed but not enabled", 2, func(w *world) { w.vote(); w.arm(2); w.Nodes[1].Watchdog.IsEnabled = false }, "arm-watchdog enable-fencing", ""},
		{"wait too short", 2, func(w *world) {
			w.vote()
			w.arm(2)
			w.properties = map[string]string{"stonith-watchdog-timeout": "20s", "have-watchdog": "true"}
		}, "enable-fencing", ""},
		{"done", 2, func(w *world) {
			w.vote()
			w.arm(2)
			w.properties = map[string]string{"stonith-watchdog-timeout": "30s", "have-watchdog": "true", "takeover": "lease"}
		}, "", ""},
		{"softdog", 2, func(w *world) { w.Nodes[1].Watchdog.Watchdogs = []api.Watchdog{{Module: "softdog", IsSoftware: true}} }, witness + rest,
			"of n2 is softdog"},
		{"three nodes", 3, func(w *world) { w.Witness = Witness{} }, "arm-watchdog " + rest, ""},
		{"tested devices", 2, func(w *world) { w.addDevice("") }, "enable-fencing", ""},
		{"shared disks", 2, func(w *world) { w.addDisks(2) }, "enable-fencing", ""},
		{"not enabled at boot", 2, func(w *world) { w.Nodes[0].State.Enabled = false }, witness + rest, "pcs cluster enable --all"},

		{"nothing to work with", 2, func(w *world) { w.Witness = Witness{} }, "error: 2 nodes cannot be made safe", ""},
		{"four nodes", 4, func(w *world) { w.Witness = Witness{} }, "error: 4 nodes cannot be made safe", ""},
		{"pair with a tie breaker", 2, func(w *world) { w.editFiles("two_node", "auto_tie_breaker") }, "error: the loss of one node", ""},
		{"pair that needs to ignore quorum", 2, func(w *world) { w.addDevice(""); w.editFiles(" two_node: 1\n", "") }, "error: the loss of one node", ""},
		{"half of the votes on one node", 3, func(w *world) { w.editFiles("nodeid: 1", "nodeid: 1\n quorum_votes: 2") }, "error: the loss of one node", ""},
		{"too few expected votes", 3, func(w *world) { w.editFiles("provider", "expected_votes: 1\n provider") }, "error: expected_votes is 1", ""},
		{"three nodes and a witness", 3, func(*world) {}, "error: 3 nodes need no witness", ""},
		{"witness is a node", 2, func(w *world) { w.Witness.Name = "n2" }, "error: n2 is a node of this cluster", ""},
		{"witness with a port", 2, func(w *world) { w.Witness = Witness{Name: "q:1", Address: "q:1"} }, "error: 'q:1' is not a host name", ""},
		{"another witness", 2, func(w *world) { w.vote(); w.Witness = Witness{Name: "r", Address: "r"} }, "error: the cluster already uses q", ""},
		{"device without a vote", 2, func(w *world) { w.storeWitness(2); w.Witness = Witness{} }, "error: the quorum device does not vote for n1", ""},
		{"files differ", 2, func(w *world) { w.Nodes[1].Corosync = append([]byte("system {\n a: b\n}\n"), w.Nodes[1].Corosync...) },
			"error: corosync.conf differs between n1 and n2", ""},
		{"node stopped", 2, func(w *world) { w.Nodes[1].State.Running = false }, "error: cluster services are not running on n2", ""},
		{"split", 2, func(w *world) { w.Nodes[0].State.View.Members[1].Online = false }, "error: n1 does not see n2", ""},
		{"no watchdog", 2, func(w *world) { w.Nodes[1].Watchdog.Watchdogs = nil }, "error: n2 has no usable watchdog", ""},
		{"busy watchdog", 2, func(w *world) { w.Nodes[1].Watchdog.Watchdogs[0].Problem = "it is busy" }, "error: n2 has no usable watchdog", ""},
		{"vote can take longer than the watchdog", 2, func(w *world) { w.vote(); w.editFiles("device {", "device {\n sync_timeout: 30000") },
			"error: the watchdog of n1 could reset a healthy node", ""},
		{"broken watchdog", 2, func(w *world) { w.arm(2); w.Nodes[1].Watchdog.Problem = "no" }, "error: SBD does not work on n2", ""},
		{"disks without a device", 2, func(w *world) { w.Nodes[0].Watchdog.HasDisks = true }, "error: SBD has shared disks", ""},
		{"failing device", 2, func(w *world) { w.addDevice("login refused") }, "error: the fence device of n1 has failed", ""},
		{"failing device and watchdogs with two_node", 2, func(w *world) {
			w.addDevice("login refused")
			w.arm(2)
			w.properties = map[string]string{"stonith-watchdog-timeout": "30s", "have-watchdog": "true"}
		}, "error: the fence device of n1 has failed", ""},
		{"fence_sbd without SBD", 2, func(w *world) { w.addDisks(0) }, "error: SBD is not enabled with disks and a watchdog on n1", ""},
		{"SBD on one node", 2, func(w *world) { w.addDisks(1) }, "error: SBD is not enabled with disks and a watchdog on n2", ""},
		{"SBD disabled", 2, func(w *world) { w.addDisks(2); w.Nodes[1].Watchdog.IsEnabled = false }, "error: SBD is not enabled", ""},
		{"SBD without a watchdog", 2, func(w *world) { w.addDisks(2); w.Nodes[1].Watchdog.Armed = "/dev/null" }, "error: SBD is not enabled", ""},
		{"untested device", 2, func(w *world) { w.addDevice(""); w.Tests = nil }, "error: no other node has tested", ""},
		{"remote node", 2, func(w *world) { w.resources = `<primitive id="far" class="ocf" provider="pacemaker" type="remote"/>` },
			"error: far could not be fenced", ""},
		{"device on a node", 2, func(w *world) {
			w.Witness = Witness{}
			c, _ := WithWitness(w.Nodes[0].Corosync, "n2")
			w.Nodes[0].Corosync = c.Bytes()
		}, "error: the quorum device n2 is a node", ""},
		{"device on the IP address of a node", 2, func(w *world) {
			w.vote()
			w.editFiles("host: q", "host: 192.0.2.2")
			w.Nodes[0].State.Links = []api.Link{{Peer: 2, Address: "192.0.2.2"}}
		}, "error: the quorum device 192.0.2.2 is a node", ""},
		{"failed stop in maintenance", 2, func(w *world) { w.failStop(); w.properties["maintenance-mode"] = "true" }, "error: the stop of db has failed on n1", ""},
		{"failed stop", 2, (*world).failStop, "error: with fencing enabled, the cluster would fence (reboot) n1, because the stop of db failed", ""},
	} {
		w := newWorld(c.nodes)
		c.change(w)
		plan, err := Decide(w.facts(t))
		var kinds []string
		for _, s := range plan.Steps {
			kinds = append(kinds, string(s.Kind))
		}
		if got := strings.Join(kinds, " "); err == nil && got != c.want || err != nil && (c.want == "" || !strings.HasPrefix("error: "+err.Error(), c.want)) {
			t.Errorf("%s: got %q, %v, want %q", c.name, got, err, c.want)
		}
		if notes := strings.Join(plan.Notes, "\n"); !strings.Contains(notes, c.note) {
			t.Errorf("%s: the notes lack %q:\n%s", c.name, c.note, notes)
		}
	}
}

func TestEnable_RequiresEveryEarlierStep(t *testing.T) {
	for name, c := range map[string]struct {
		change func(*world)
		want   string
	}{
		"ready":              {func(*world) {}, ""},
		"vote lost":          {func(w *world) { w.Nodes[1].State.Device.Votes = false }, "no longer in effect"},
		"watchdog disarmed":  {func(w *world) { w.Nodes[1].Watchdog.Armed = "" }, "no longer in effect"},
		"not announced":      {func(w *world) { w.announced = 0 }, ErrNotAnnounced.Error()},
		"DC has no watchdog": {func(w *world) { w.properties["have-watchdog"] = "false" }, ErrNotAnnounced.Error()},
	} {
		w := newWorld(2)
		w.vote()
		w.arm(2)
		w.Nodes[1].Watchdog.TimeoutS, w.announced = 20, 15000 // the device has rounded its timeout up
		w.properties = map[string]string{"fencing-enabled": "false", "have-watchdog": "true"}
		c.change(w)
		f := w.facts(t)
		err := Enable(f)
		options := option.Read(f.CIB, 0)
		switch isEnabled := options.Flag("fencing-enabled"); {
		case c.want != "" && (isEnabled || !strings.Contains(fmt.Sprint(err), c.want)):
			t.Errorf("%s: got %v and fencing-enabled=%v, want the error %q", name, err, isEnabled, c.want)
		case c.want == "" && (err != nil || !isEnabled || options.Get("fencing-watchdog-timeout") != "40s"):
			t.Errorf("%s: got %v and %s, want fencing with a wait of 40s", name, err, cib.Print(f.CIB.Find("crm_config")))
		}
	}
}
