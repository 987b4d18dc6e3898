package fence

import (
	"fmt"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/cockroachdb/datadriven"

	"gpcs/internal/cib"
)

// TestPlan runs the scripts in testdata, each of which drives real plans. The output lists the plan's effects.
//
//	plan target=NODE [action=reboot] [members=n1+n2+n3] [delay=SECONDS] [switch-on=DEVICE+...] [silent] [leased]
//	     [off=(DEVICE,...)]
//	                  starts a plan for the configuration in the following lines; see parseConfig. With "silent", the
//	                  target's tolerance ends in 3 s. With "leased", its lease ends in 1 s. "off" is Request.SeenOff
//	queries target=NODE [members=...] [on|off|unlisted|changed=(DEVICE,...)]
//	                  prints the power queries for the given readings
//	answer [ok] [verified] [unfit] [stays] [rebooted] [not-run] [outdated]
//	                  replies to the last job. Without "ok", the job has failed
//	stale             replies to the job before the last
//	lost node=ID      the member has left
//	spare after=SECONDS  the target has rejoined
//	tick              advances the clock to the plan's deadline
func TestPlan(t *testing.T) {
	datadriven.Walk(t, "testdata", func(t *testing.T, path string) {
		var plan *Plan
		var last Run
		now := time.Unix(1000, 0)
		datadriven.RunTest(t, path, func(t *testing.T, d *datadriven.TestData) string {
			switch d.Cmd {
			case "plan":
				req := request(t, d)
				if d.HasArg("silent") {
					req.NotBefore = now.Add(3 * time.Second)
				}
				if d.HasArg("leased") {
					req.LeaseEnd = now.Add(time.Second)
				}
				if d.HasArg("off") {
					d.ScanArgs(t, "off", &req.SeenOff)
				}
				plan = NewPlan(parseConfig(t, d.Input), req)
				return formatEffects(plan.Begin(now), &last)
			case "queries":
				var effects []Effect
				doc := parseConfig(t, d.Input)
				for _, q := range NewPlan(doc, request(t, d)).PowerQueries(readings(d, doc)) {
					effects = append(effects, q)
				}
				return formatEffects(effects, &last)
			case "answer":
				r := Reply{OK: d.HasArg("ok"), Verified: d.HasArg("verified"), Unfit: d.HasArg("unfit"), StaysOff: d.HasArg("stays"),
					RanReboot: d.HasArg("rebooted"), NotRun: d.HasArg("not-run"), Stale: d.HasArg("outdated"), Reason: "no route"}
				return formatEffects(plan.HandleReply(now, last.Seq, r), &last)
			case "stale":
				return formatEffects(plan.HandleReply(now, last.Seq-1, Reply{OK: true}), &last)
			case "lost":
				var id int
				d.ScanArgs(t, "node", &id)
				return formatEffects(plan.Lost(now, uint32(id)), &last)
			case "spare":
				after := 0
				d.ScanArgs(t, "after", &after)
				return formatEffects(plan.Spare(now.Add(time.Duration(after)*time.Second)), &last)
			case "tick":
				now = plan.Deadline()
				return formatEffects(plan.Tick(now), &last)
			}
			t.Fatalf("unknown command %s", d.Cmd)
			return ""
		})
	})
}

// readings returns the readings that the arguments "on", "off" and "unlisted" list by device. Those in "changed" were
// "on" with other parameters.
func readings(d *datadriven.TestData, doc *cib.Document) (list []PowerReading) {
	for _, arg := range d.CmdArgs {
		for _, id := range arg.Vals {
			r := PowerReading{Device: id, Config: ConfigOf(DevicesOf(doc, 0).From("", Device{ID: id})), State: PowerState(arg.Key)}
			if arg.Key == "changed" {
				r.Config, r.State = "earlier", PowerOn
			}
			list = append(list, r)
		}
	}
	return list
}

func request(t *testing.T, d *datadriven.TestData) Request {
	r := Request{TimeoutMS: 60000, Random: 0.5, Action: Reboot}
	d.ScanArgs(t, "target", &r.Target)
	if d.HasArg("action") {
		d.ScanArgs(t, "action", &r.Action)
	}
	if d.HasArg("switch-on") {
		var devices string
		d.ScanArgs(t, "switch-on", &devices)
		r.SwitchOn = strings.Split(devices, "+")
	}
	if d.HasArg("delay") {
		var s int64
		d.ScanArgs(t, "delay", &s)
		r.DelayMS = s * 1000
	}
	members := "n1 n2 n3"
	if d.HasArg("members") {
		d.ScanArgs(t, "members", &members)
		members = strings.ReplaceAll(members, "+", " ")
	}
	for _, name := range strings.Fields(members) {
		id, err := strconv.Atoi(name[1:])
		if err != nil {
			t.Fatal(err)
		}
		r.Members = append(r.Members, Member{ID: uint32(id), Name: name})
	}
	return r
}

// parseConfig builds a CIB from lines of these forms: "device ID NAME=VALUE...", "level INDEX KIND=VALUE DEVICES", "ban
// DEVICE NODE", "works DEVICE NODE" and "attr NODE NAME VALUE".
func parseConfig(t *testing.T, text string) *cib.Document {
	t.Helper()
	var resources, levels, bans, nodes, status strings.Builder
	for i, line := range strings.Split(text, "\n") {
		w := strings.Fields(line)
		switch {
		case len(w) == 0:
		case w[0] == "device":
			attrs, meta, agent := "", "", "fence_x"
			if strings.HasPrefix(w[1], "fence_") {
				agent = w[1]
			}
			for _, p := range w[2:] {
				name, value, _ := strings.Cut(p, "=")
				nv := fmt.Sprintf(`<nvpair id="%s-%s" name="%s" value="%s"/>`, w[1], name, name, value)
				if name == "priority" || name == "target-role" || name == "provides" || name == "trust-power-status" {
					meta += nv
				} else {
					attrs += nv
				}
			}
			fmt.Fprintf(&resources, `<primitive id="%s" class="stonith" type="%s"><instance_attributes id="%s-i">%s</instance_attributes>`+
				`<meta_attributes id="%s-m">%s</meta_attributes></primitive>`, w[1], agent, w[1], attrs, w[1], meta)
		case w[0] == "level":
			kind, value, _ := strings.Cut(w[2], "=")
			if kind == "attr" {
				name, v, _ := strings.Cut(value, "=")
				kind, value = "target-attribute", name+`" target-value="`+v
			}
			fmt.Fprintf(&levels, `<fencing-level id="l%d" index="%s" %s="%s" devices="%s"/>`, i, w[1], kind, value, w[3])
		case w[0] == "ban":
			fmt.Fprintf(&bans, `<rsc_location id="b%d" rsc="%s" node="%s" score="-INFINITY"/>`, i, w[1], w[2])
		case w[0] == "works":
			fmt.Fprintf(&status, `<node_state id="%s" uname="%s"><lrm><lrm_resources><lrm_resource id="%s"><lrm_rsc_op id="o%d" `+
				`operation="start" rc-code="0" call-id="4"/></lrm_resource></lrm_resources></lrm></node_state>`, w[2][1:], w[2], w[1], i)
		case w[0] == "attr":
			fmt.Fprintf(&nodes, `<node id="%s" uname="%s"><instance_attributes id="a%d"><nvpair id="av%d" name="%s" value="%s"/></instance_attributes></node>`,
				w[1][1:], w[1], i, i, w[2], w[3])
		default:
			t.Fatalf("unknown line %q", line)
		}
	}
	for _, n := range "1234" {
		if !strings.Contains(nodes.String(), fmt.Sprintf(`<node id="%c"`, n)) {
			fmt.Fprintf(&nodes, `<node id="%c" uname="n%c"/>`, n, n)
		}
	}
	doc, err := cib.Parse([]byte(`<cib><configuration><crm_config/><nodes>` + nodes.String() + `</nodes><resources>` + resources.String() +
		`</resources><constraints>` + bans.String() + `</constraints><fencing-topology>` + levels.String() +
		`</fencing-topology></configuration><status>` + status.String() + `</status></cib>`))
	if err != nil {
		t.Fatal(err)
	}
	return doc
}

func formatEffects(effects []Effect, last *Run) string {
	var b strings.Builder
	for _, e := range effects {
		switch e := e.(type) {
		case Run:
			*last = e
			fmt.Fprintf(&b, "run %s %s of %s on %s", e.Device.ID, e.Action, e.Device.Plug(e.Target), e.Node.Name)
			if e.NeedsHostCheck {
				b.WriteString(" if it fences it")
			}
			fmt.Fprintf(&b, " within %dms", e.TimeoutMS)
			if e.Retries != 2 {
				fmt.Fprintf(&b, " in %d tries", e.Retries)
			}
			if e.DelayMS > 0 {
				fmt.Fprintf(&b, " after %dms", e.DelayMS)
			}
			if delay := e.Device.Params["delay"]; delay != "" && e.Action != Status {
				fmt.Fprintf(&b, " with delay=%s", delay)
			}
			b.WriteString("\n")
		case Proven:
			fmt.Fprintf(&b, "proven: %s, %s by %s\n", e.Proof, strings.Join(e.Devices, "+"), e.Delegate)
		case Ended:
			fmt.Fprintf(&b, "ended ok=%v\n", e.OK)
			for _, f := range e.Failures {
				fmt.Fprintf(&b, "  %s\n", f)
			}
		}
	}
	if b.Len() == 0 {
		return "nothing\n"
	}
	return b.String()
}

func TestDevice_DelayMS(t *testing.T) {
	for _, c := range []struct {
		base, max string
		random    float64
		want      int64
	}{
		{"", "", 0.9, 0}, {"5", "", 0.9, 5000}, {"n1:1s;n2:3", "", 0, 3000}, {"n1:1s", "", 0, 0},
		{"2s", "4s", 0.5, 3000}, {"4s", "2s", 0.5, 2000}, {"", "10", 0.25, 2500},
	} {
		d := Device{Params: map[string]string{"pcmk_delay_base": c.base, "pcmk_delay_max": c.max}}
		if got := d.DelayMS("n2", c.random); got != c.want {
			t.Errorf("%+v: DelayMS() = %d", c, got)
		}
	}
}

// Run.Claim lets the next DC conclude that the target was fenced. It is set only for the last device of a level, and is
// valid only if the target's incarnation is known.
func TestPlan_OnlyLastDeviceClaimsProof(t *testing.T) {
	doc := parseConfig(t, "device a pcmk_host_list=n2\ndevice b pcmk_host_list=n2\nlevel 1 target=n2 a,b")
	now := time.Unix(1000, 0)
	p := NewPlan(doc, Request{Target: "n2", Action: Reboot, TimeoutMS: 1000, Members: []Member{{1, "n1"}, {2, "n2"}}})
	first, ok := p.Begin(now)[0].(Run)
	if _, claims := first.Claim.ProvedBy(Reply{OK: true, Verified: true, TargetIncarnation: 7}); !ok || claims {
		t.Fatalf("first job = %+v, want no claim for the first of two devices", first)
	}
	second, ok := p.HandleReply(now, first.Seq, Reply{OK: true, Verified: true})[0].(Run)
	if !ok {
		t.Fatal("got no job for the second device")
	}
	for _, c := range []struct {
		reply Reply
		want  string
	}{
		{Reply{OK: true, Verified: true, TargetIncarnation: 7}, "off verified by status by a,b, on with a,b"},
		{Reply{OK: true, TargetIncarnation: 7}, "off reported by the agent by a,b, on with a,b"},
		{Reply{OK: true, Verified: true, TargetIncarnation: 7, StaysOff: true}, "off verified by status by a,b, on with a"},
		{Reply{OK: true, Verified: true}, ""},
		{Reply{TargetIncarnation: 7}, ""},
	} {
		got := ""
		if proven, ok := second.Claim.ProvedBy(c.reply); ok {
			got = fmt.Sprintf("%s by %s, on with %s", proven.Proof, strings.Join(proven.Devices, ","), strings.Join(proven.SwitchOn, ","))
		}
		if got != c.want {
			t.Errorf("%+v: %q, want %q", c.reply, got, c.want)
		}
	}
}

// The executor may replace off by reboot only if the device is alone and is meant to start the target again. The next DC
// must then neither power the target on nor take a new incarnation for the fenced one.
func TestPlan_MayReboot(t *testing.T) {
	for _, c := range []struct {
		action, config string
		want           bool
	}{
		{Reboot, "device a", true},
		{Off, "device a", false},
		{Reboot, "device a provides=unfencing", false},
		{Reboot, "device a\ndevice b\nlevel 1 target=n2 a,b", false},
	} {
		p := NewPlan(parseConfig(t, c.config), Request{Target: "n2", Action: c.action, Members: []Member{{1, "n1"}}})
		run := p.Begin(time.Unix(1000, 0))[0].(Run)
		if run.Action != Off || run.MayReboot != c.want {
			t.Errorf("%s with %q: job = %+v, want off with MayReboot = %t", c.action, c.config, run.Job, c.want)
		}
		if proven, _ := run.Claim.ProvedBy(Reply{OK: true, RanReboot: true, TargetIncarnation: 7}); c.want && (!proven.Rebooted || proven.SwitchOn != nil) {
			t.Errorf("ProvedBy() after a reboot = %+v, want Rebooted without SwitchOn", proven)
		}
	}
}

// The reboot of an agent for a storage switch is off and on, which would reconnect a node that is still running.
func TestPlan_NodeOnlyCutsItselfOff(t *testing.T) {
	for config, want := range map[string]string{"device a": Reboot, "device a provides=unfencing": Off} {
		p := NewPlan(parseConfig(t, config), Request{Target: "n1", Action: Reboot, Members: []Member{{1, "n1"}}})
		if run := p.Begin(time.Unix(1000, 0))[0].(Run); run.Action != want || run.MayReboot {
			t.Errorf("%q: job = %+v, want %s", config, run.Job, want)
		}
	}
}

func TestJobStillValid(t *testing.T) {
	for _, c := range []struct{ wasQuorate, wasMember, quorate, isMember, want bool }{
		{true, false, true, false, true},
		{true, false, false, true, false},
		{false, true, false, true, true},
		{false, true, false, false, false},
		{false, true, true, false, true},
		{false, false, false, false, true}, // quorum is ignored, or an administrator requested the fencing
	} {
		if got := JobStillValid(c.wasQuorate, c.wasMember, c.quorate, c.isMember); got != c.want {
			t.Errorf("%+v: got %v", c, got)
		}
	}
}

func TestDevice_Plug(t *testing.T) {
	d := Device{Params: map[string]string{"pcmk_host_map": `n1:7;n2:My\ machine\;2 N3=c`}}
	for node, want := range map[string]string{"n1": "7", "n2": "My machine;2", "n3": "c", "n4": "n4"} {
		if got := d.Plug(node); got != want {
			t.Errorf("Plug(%s) = %q, want %q", node, got, want)
		}
	}
}

// The target runs its own fence device only if it is the only member.
func TestPlan_LastMemberFencesItself(t *testing.T) {
	doc := parseConfig(t, "device d pcmk_host_list=n1")
	for want, members := range map[string][]Member{"n1": {{1, "n1"}}, "n2": {{1, "n1"}, {2, "n2"}}} {
		run, ok := NewPlan(doc, Request{Target: "n1", Action: Off, TimeoutMS: 1000, Members: members}).Begin(time.Unix(0, 0))[0].(Run)
		if !ok || run.Node.Name != want {
			t.Errorf("members %v: executor = %v, want %s", members, run.Node, want)
		}
	}
	if effects := NewPlan(doc, Request{Target: "n1", Action: Off, TimeoutMS: 1000}).Begin(time.Unix(0, 0)); len(effects) == 0 {
		t.Error("Begin returned no effects")
	} else if run, ok := effects[0].(Run); ok {
		t.Errorf("got the job %v although there is no member", run)
	}
}
