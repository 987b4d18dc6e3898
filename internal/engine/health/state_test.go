package health

import (
	"fmt"
	"strconv"
	"strings"
	"testing"

	"gpcs/internal/cib"
	"gpcs/internal/cib/graph"
	"gpcs/internal/cib/model"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/engine/lrm"
)

func meta(id string, pairs ...string) string {
	text := `<meta_attributes id="` + id + `-meta">`
	for i := 0; i < len(pairs); i += 2 {
		text += fmt.Sprintf(`<nvpair id="%s-%d" name="%s" value="%s"/>`, id, i, pairs[i], pairs[i+1])
	}
	return text + "</meta_attributes>"
}

func primitive(id string, pairs ...string) string {
	return `<primitive id="` + id + `" class="ocf" provider="pacemaker" type="Stateful">` +
		meta(id, pairs...) + "</primitive>"
}

func testEndpoints(t *testing.T) map[string]Endpoint {
	t.Helper()
	resources := primitive("web", "health-port", "8008") + primitive("private") +
		primitive("api", "health-port", "2224") +
		primitive("manual", "health-port", "8008", "is-managed", "false") +
		`<group id="site">` + meta("site", "health-port", "8008") + primitive("ip") + primitive("app") + `</group>` +
		`<clone id="db-clone">` + meta("db-clone", "health-port", "8008", "promotable", "true") +
		primitive("db") + `</clone>` +
		`<bundle id="box">` + meta("box", "health-port", "8008") + `<podman image="i" replicas="2" promoted-max="1"/>` +
		`<network control-port="3122"/>` + primitive("inner") + `</bundle>`
	doc, err := cib.Parse([]byte(`<cib validate-with="pacemaker-3.9"><configuration><crm_config/><nodes>` +
		`<node id="1" uname="n1"/><node id="2" uname="n2"/></nodes><resources>` + resources +
		`</resources><constraints/></configuration><status/></cib>`))
	if err != nil {
		t.Fatal(err)
	}
	c, err := model.UnpackConfiguration(doc, 1)
	if err != nil {
		t.Fatal(err)
	}
	endpoints := map[string]Endpoint{}
	for _, e := range Endpoints(c) {
		endpoints[e.Resource] = e
	}
	return endpoints
}

func TestEndpoints_OnlyResourcesWithValidPort(t *testing.T) {
	got := testEndpoints(t)
	want := strings.Fields("web manual site ip app db-clone db box inner")
	for _, id := range want {
		if got[id].Port != 8008 {
			t.Errorf("endpoint of %s = %+v, want port 8008", id, got[id])
		}
	}
	if len(got) != len(want) {
		t.Errorf("Endpoints() = %v, want only %q", got, want)
	}
}

// result returns the result that a line "[GUEST/]RESOURCE OPERATION [RC [EXPECTED-RC]]" describes.
func result(line string) ophistory.Result {
	f := append(strings.Fields(line), "0", "0")
	rc, _ := strconv.Atoi(f[2])
	expected, _ := strconv.Atoi(f[3])
	op := ophistory.Op{Rsc: graph.Resource{ID: f[0]}, Operation: f[1]}
	if guest, id, isRemote := strings.Cut(f[0], "/"); isRemote {
		op.Node, op.Rsc.ID = guest, id
	}
	switch {
	case op.Rsc.ID == "box-1":
		op.Rsc = graph.Resource{ID: "box-1", Class: "ocf", Provider: "pacemaker", Type: "remote"}
	case f[1] == "probe":
		op.Operation, expected = ophistory.Monitor, ophistory.RCNotRunning
	}
	if f[1] == ophistory.Monitor {
		op.IntervalMS = 10000
	}
	op.TransitionKey = cib.TransitionKey{TargetRC: expected, UUID: f[1]}.String()
	return ophistory.Result{Op: op, Outcome: ophistory.Outcome{RC: rc}}
}

// play applies a comma-separated list of events. An operation begins and finishes, unless it has the prefix "begin" or
// "finish".
func play(s *State, m *Membership, events string) {
	for event := range strings.SplitSeq(events, ", ") {
		switch verb, rest, _ := strings.Cut(event, " "); verb {
		case "":
		case "lease-ends":
			m.HoldsLease, m.Term = false, m.Term+1
		case "lease-begins":
			m.HoldsLease = true
		case "policy-ignore":
			m.NeedsLease = false
		case "settled":
			s.Confirm(m.Term, strings.Fields(rest))
		case "view":
			m.View++
		case "drain", "drain-promoted":
			s.SetDrains(DrainOrder{View: m.View, Drains: []Drain{{Resource: rest, PromotedOnly: verb != "drain"}}})
		case "undrain":
			s.SetDrains(DrainOrder{View: m.View})
		case "begin":
			s.Begin(result(rest).Op, m.Term)
		case "finish":
			s.Finish(result(rest))
		default:
			s.Begin(result(event).Op, m.Term)
			s.Finish(result(event))
		}
	}
}

// servedRoles returns the roles that are up, and in parentheses those that are draining.
func servedRoles(s *State, e Endpoint, m Membership) string {
	var roles []string
	for _, role := range []model.Role{model.RoleStarted, model.RoleUnpromoted, model.RolePromoted} {
		switch s.Check(e, role, m) {
		case Up:
			roles = append(roles, role.String())
		case Draining:
			roles = append(roles, "("+role.String()+")")
		}
	}
	return strings.Join(roles, " ")
}

func TestState_Check(t *testing.T) {
	const (
		primary, replica     = "db start, db promote, ", "box-podman-1 start, box-1 start, box-1/inner start, "
		promoted, unpromoted = "Started Promoted", "Started Unpromoted"
	)
	endpoints := testEndpoints(t)
	for _, c := range []struct{ resource, events, want string }{
		{"web", "", ""},
		{"web", "begin web start", ""},
		{"web", "web start", "Started"},
		{"web", "web start 1", ""},
		{"web", "web start, begin web stop", ""},
		{"web", "web start, begin web stop, finish web monitor", ""},
		{"web", "web start, begin web migrate_to", ""},
		{"web", "web start, web stop, web start", "Started"},
		{"web", "web start, web monitor 7", ""},
		{"web", "settled web, web start, web monitor 1, web monitor", "Started"},
		{"web", "web start, web monitor 190", "Started"},
		{"web", "web start, web reload", "Started"},
		{"web", "web start, web notify 1", "Started"},
		{"web", "web start, web probe 7", ""},
		{"web", "settled web, web probe", "Started"},
		{"web", "settled web, web monitor 0 7", ""},
		{"site", "ip start", ""},
		{"site", "ip start, app start", "Started"},
		{"site", "ip start, app start, ip monitor 7", ""},

		{"db-clone", "db start", unpromoted},
		{"db-clone", "db start, begin db promote", "Started"},
		{"db-clone", "db start, db promote 1", ""},
		{"db-clone", "db start, db monitor 8", ""},
		{"db", primary, promoted},
		{"db", primary + "db monitor 8 8, db reload-agent", promoted},
		{"db", primary + "db monitor 0 8", ""},
		{"db", primary + "begin db demote, finish db monitor 8 8", "Started"},
		{"db", primary + "db demote", unpromoted},

		{"db", primary + "lease-ends", ""},
		{"db", primary + "settled db, lease-ends, lease-begins, db probe 8", ""},
		{"db", primary + "lease-ends, lease-begins, settled db", promoted},
		{"db", primary + "lease-ends, lease-begins, settled web", ""},
		{"site", "ip start, app start, lease-ends, lease-begins, settled ip", ""},
		{"site", "ip start, app start, lease-ends, lease-begins, settled ip, settled app", "Started"},
		{"db", primary + "lease-ends, lease-begins, db demote, db promote", promoted},
		{"db", primary + "policy-ignore, lease-ends", promoted},
		{"manual", "manual probe, lease-ends", "Started"},

		{"db", primary + "drain db", "(Started) (Promoted)"},
		{"db", primary + "drain-promoted db", "Started (Promoted)"},
		{"db", primary + "drain-promoted db, begin db demote", "Started (Promoted)"},
		{"db", primary + "drain-promoted db, db demote", unpromoted},
		{"db", primary + "drain db, db monitor 9 8", ""},
		{"db", primary + "drain db, db monitor 9 8, begin db demote", ""},
		{"db", primary + "drain db, lease-ends", ""},
		{"web", "drain web", ""},
		{"web", "web start, drain web, begin web stop", "(Started)"},
		{"web", "web start, drain web, web stop", ""},
		{"web", "web start, drain web, web stop 1", ""},
		{"db", primary + "drain web", promoted},
		{"db", primary + "drain db, undrain", promoted},
		{"db", primary + "drain db, view", promoted},

		{"box", "box-podman-1 start, box-1 start", ""},
		{"box", replica, unpromoted},
		{"inner", replica + "box-1/inner promote", promoted},
		{"box", replica + "box-podman-1 monitor 7", ""},
		{"box", replica + "box-1 monitor 1, box-1 stop, box-1 start", ""},
	} {
		s, m := &State{}, Membership{View: 1, Term: 1, HoldsLease: true, NeedsLease: true}
		play(s, &m, c.events)
		if got := servedRoles(s, endpoints[c.resource], m); got != c.want {
			t.Errorf("after %q, %s serves %q, want %q", c.events, c.resource, got, c.want)
		}
	}
}

func TestState_Restore(t *testing.T) {
	db := testEndpoints(t)["db"]
	promote, failure := result("db promote"), result("db monitor 9 8")
	for name, c := range map[string]struct {
		entry lrm.Entry
		want  string
	}{
		"promoted": {lrm.Entry{Active: true, Last: &promote}, "Started Promoted"},
		"failed":   {lrm.Entry{Active: true, Last: &promote, Failure: &failure}, ""},
		"notified": {lrm.Entry{Active: true, Last: &promote, InFlight: &lrm.InFlight{Op: result("db notify").Op}}, "Started Promoted"},
		"demoting": {lrm.Entry{Active: true, Last: &promote, InFlight: &lrm.InFlight{Op: result("db demote").Op}}, ""},
	} {
		s := &State{}
		s.Restore([]lrm.Entry{c.entry})
		s.Resume(1)
		if got := servedRoles(s, db, Membership{Term: 1, HoldsLease: true, NeedsLease: true}); got != c.want {
			t.Errorf("%s: db serves %q, want %q", name, got, c.want)
		}
	}
}
