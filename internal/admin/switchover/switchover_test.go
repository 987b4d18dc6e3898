package switchover

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/history"
	"gpcs/internal/status/decisions"
)

var now = time.Unix(1_790_000_000, 0)

func primitive(id, agent, extra string) string {
	provider, name, _ := strings.Cut(agent, ":")
	return fmt.Sprintf(`<primitive id="%s" class="ocf" provider="%s" type="%s">%s<operations>
<op id="%[1]s-monitor" name="monitor" interval="10s"/></operations></primitive>`, id, provider, name, extra)
}

func meta(id, name, value string) string {
	return fmt.Sprintf(`<meta_attributes id="%s-%s-set"><nvpair id="%[1]s-%[2]s" name="%[2]s" value="%s"/></meta_attributes>`, id, name, value)
}

func promotable(content string) string {
	return `<clone id="c">` + meta("c", "promotable", "true") + content + `</clone>`
}

func database(agent string) string { return promotable(primitive("db", agent, "")) }

func bundle(extra string) string {
	return `<bundle id="c"><podman image="i" replicas="3" promoted-max="1"/><network control-port="3121"/>` +
		primitive("db", stateful, extra) + `</bundle>`
}

func group(stickiness string) string {
	return `<group id="c">` + meta("c", "resource-stickiness", stickiness) + primitive("a", dummy, "") + primitive("b", dummy, "") + `</group>`
}

func location(id, node, score, extra string) string {
	return fmt.Sprintf(`<rsc_location id="%s-%s" rsc="%[1]s" node="%[2]s" score="%s" %s/>`, id, node, score, extra)
}

const (
	stateful   = "pacemaker:Stateful"
	hana       = "suse:SAPHanaController"
	dummy      = "heartbeat:Dummy"
	vipFollows = `<rsc_colocation id="with" rsc="vip" with-rsc="c" with-rsc-role="Promoted" score="INFINITY"/>`
)

var (
	vip        = primitive("vip", dummy, meta("vip", "resource-stickiness", "5000"))
	fixedVIP   = primitive("vip", dummy, meta("vip", "resource-stickiness", "INFINITY"))
	hostScores = meta("db", "container-attribute-target", "host")
)

// newCluster returns the settled CIB of three nodes. See apply for the format of events.
func newCluster(t *testing.T, resources, constraints, events string) *cib.Document {
	t.Helper()
	var nodes, states string
	for n := 1; n <= 3; n++ {
		nodes += fmt.Sprintf(`<node id="%d" uname="n%[1]d"/>`, n)
		states += fmt.Sprintf(`<node_state id="%d" uname="n%[1]d" in_ccm="true" crmd="online" join="member" expected="member"/>`, n)
	}
	doc, err := cib.Parse([]byte(`<cib validate-with="pacemaker-3.9" admin_epoch="0" epoch="1" num_updates="0" have-quorum="1"
dc-uuid="1"><configuration><crm_config><cluster_property_set id="o"><nvpair id="o1" name="stonith-enabled" value="false"/>
</cluster_property_set></crm_config><nodes>` + nodes + `</nodes><resources>` + resources + `</resources><constraints>` + constraints +
		`</constraints></configuration><status>` + states + `</status></cib>`))
	if err != nil {
		t.Fatal(err)
	}
	apply(t, doc, "settle "+events+" settle")
	return doc
}

// apply runs events: "settle", "advance", "NODE=SCORE" for the promotion score of db, "NODE/ATTRIBUTE=VALUE", or "lose:NODE".
// An empty value deletes the attribute.
func apply(t *testing.T, doc *cib.Document, events string) {
	t.Helper()
	for event := range strings.FieldsSeq(events) {
		target, value, isAttribute := strings.Cut(event, "=")
		node, name, named := strings.Cut(target, "/")
		if !named {
			name = "master-db"
		}
		switch lost, isLoss := strings.CutPrefix(event, "lose:"); {
		case isLoss:
			decisions.NodesOff([]string{lost})(doc, now)
		case event == "advance":
			if _, err := Advance(doc, "c", now); err != nil {
				t.Fatal(err)
			}
		case isAttribute:
			decisions.NodeAttribute(node, name, value)(doc, now)
			for _, pair := range cib.Transient(cib.NodeStateByName(doc, node)) {
				if cib.PairValue(pair) == "" {
					pair.Parent().RemoveChild(pair)
				}
			}
		default:
			if _, err := decisions.Settle(doc, now.Unix()); err != nil {
				t.Fatal(err)
			}
		}
	}
}

func TestPrepare(t *testing.T) {
	pair := promotable(`<group id="g">` + primitive("db", stateful, "") + primitive("log", stateful, "") + `</group>`)
	for name, c := range map[string]struct {
		resources, constraints, events, id, node string
		want                                     string // "FROM>TO", followed by " restart" if the old primary stops
		wantError                                string
	}{
		"highest score":     {resources: database("heartbeat:pgsqlms"), events: "n1=1001 n2=990 n3=1000", want: "n1>n3"},
		"named lower score": {resources: database("heartbeat:pgsqlms"), events: "n1=1001 n2=990 n3=1000", node: "n2", want: "n1>n2"},
		"inner ID":          {resources: database(stateful), events: "n1=10 n2=5", id: "db", want: "n1>n2"},
		"sticky follower":   {resources: database(stateful) + vip, constraints: vipFollows, events: "n1=10 n2=5", want: "n1>n2"},
		"follower is banned from the best node": {resources: database(stateful) + vip, events: "n1=10 n2=6 n3=5",
			constraints: vipFollows + location("vip", "n2", "-INFINITY", ""), want: "n1>n3"},
		"asynchronous standby": {resources: database("heartbeat:pgsql"), events: "n1=1000 n2=-INFINITY n3=100", node: "n2",
			wantError: "n2: the promotion score of 'db' is -INFINITY"},
		"lagging and missing": {resources: database("heartbeat:pgsqlms"), events: "n1=1001 n2=-990",
			wantError: "n3: the agent of 'db' has set no promotion score"},
		"failed before": {resources: database(stateful), events: "n1=10 n2=5 n2/fail-count-db#promote_0=1", node: "n2",
			wantError: "an earlier promote operation failed"},
		"standby":      {resources: database(stateful), events: "n1=10 n2=5 n2/standby=on", node: "n2", wantError: "in standby"},
		"no primary":   {resources: database(stateful), wantError: "is not promoted"},
		"same node":    {resources: database(stateful), events: "n1=10", node: "n1", wantError: "already promoted on n1"},
		"unknown node": {resources: database(stateful), events: "n1=10", node: "n9", wantError: "does not exist"},
		"preference": {resources: database(stateful), events: "n1=10 n2=5", constraints: location("c", "n1", "50", `role="Promoted"`),
			node: "n2", wantError: "move to n1 afterwards, because of the location constraint 'c-n1'"},
		"preference of a follower": {resources: database(stateful) + primitive("vip", dummy, ""), events: "n1=10 n2=5", node: "n2",
			constraints: vipFollows + location("vip", "n1", "50", ""), wantError: "location constraint 'vip-n1'"},
		"role is banned": {resources: database(stateful), events: "n1=10 n2=5", node: "n2",
			constraints: location("c", "n2", "-INFINITY", `role="Promoted"`), wantError: "not move it there, because of the location constraint 'c-n2'"},
		"several primaries": {resources: promotable(meta("c", "promoted-max", "3") + primitive("db", "heartbeat:galera", "")),
			events: "n1=100 n2=100 n3=100", wantError: "no single primary"},
		"plain clone": {resources: `<clone id="c">` + primitive("a", dummy, "") + `</clone>`, wantError: "without a promoted role"},

		"DRBD": {resources: database("linbit:drbd") + vip, constraints: vipFollows, events: "n1=10000 settle n2=10000", want: "n1>n2"},
		"DRBD is disconnected or resynchronizing": {resources: database("linbit:drbd"), events: "n1=10000 n2=1000 n3=10",
			wantError: "is 1000 there, and the minimum is 9999"},
		"follower of DRBD": {resources: database("linbit:drbd") + vip, constraints: vipFollows, events: "n1=10000 n2=10", id: "vip",
			node: "n2", wantError: "Switch over 'c' instead"},
		"redis":                   {resources: database("heartbeat:redis"), events: "n1=1 settle n2=1 n3=1", want: "n1>n2"},
		"redis after a restart":   {resources: database("heartbeat:redis"), events: "n1=1000 n2=1 n3=1", want: "n1>n2 restart"},
		"redis is outranked":      {resources: database("heartbeat:redis"), events: "n1=1000 n2=1 n3=2", node: "n2", wantError: "move to n3"},
		"mariadb":                 {resources: database("heartbeat:mariadb") + vip, constraints: vipFollows, events: "n1=100", want: "n1> restart"},
		"mariadb with a node":     {resources: database("heartbeat:mariadb"), events: "n1=100", node: "n2", wantError: "Omit the node"},
		"mariadb lacks a replica": {resources: database("heartbeat:mariadb"), events: "n1=100 lose:n3", wantError: "2 of 3 instances"},

		"untested agent": {resources: database(hana), events: "n1=150 n2=100", want: "n1>n2 restart"},
		"untested agent in a group": {resources: promotable(`<group id="g">` + primitive("db", stateful, "") + primitive("log", hana, "") + `</group>`),
			events: "n1=10 n2=5", want: "n1>n2 restart"},
		"untested agent follows": {resources: database(stateful) + `<clone id="d">` + meta("d", "promotable", "true") + primitive("log", hana, "") + `</clone>`,
			constraints: `<rsc_colocation id="with" rsc="d" rsc-role="Promoted" with-rsc="c" with-rsc-role="Promoted" score="INFINITY"/>`,
			events:      "n1=1000 n2=5 n1/master-log=1 n2/master-log=1", wantError: "its demotion may not end the writes"},
		"mysql": {resources: database("heartbeat:mysql"), events: "n1=3601 n2=1 n2/readable=0 n3=1 n3/readable=1", want: "n1>n3 restart"},
		"mysql replica is broken": {resources: database("heartbeat:mysql"), events: "n1=3601 n2=1 n2/readable=0", node: "n2",
			wantError: "the replica is broken or lags behind"},
		"mysql with its own attribute": {resources: promotable(primitive("db", "heartbeat:mysql",
			`<instance_attributes id="p"><nvpair id="p1" name="reader_attribute" value="ok"/></instance_attributes>`)),
			events: "n1=3601 n2=1 n2/readable=1 n3=1 n3/ok=1", want: "n1>n3 restart"},

		"promotable group": {resources: pair, events: "n1=10 n1/master-log=10 n2=50 n3=5 n3/master-log=5 n1=90", want: "n1>n3"},
		"bundle":           {resources: bundle(""), events: "c-0=10 c-1=5 c-2=6", want: "n1>n3"},
		"bundle with scores on the hosts": {resources: bundle(hostScores) + vip, constraints: vipFollows, events: "n1=10 n2=5 n3=6",
			node: "n2", want: "n1>n2"},

		"group":                          {resources: group("100"), constraints: location("c", "n1", "50", "") + location("c", "n3", "10", ""), want: "n1>n3"},
		"group member":                   {resources: group("100"), id: "b", node: "n2", want: "n1>n2"},
		"group with infinite stickiness": {resources: group("INFINITY"), node: "n3", want: "n1>n3"},
		"follower with infinite stickiness": {resources: database(stateful) + fixedVIP, constraints: vipFollows,
			events: "n1=10 n2=5", want: "n1>n2"},
		"infinite stickiness and a ban": {resources: group("INFINITY"), constraints: location("c", "n2", "-INFINITY", ""),
			node: "n2", wantError: "location constraint 'c-n2'"},
		"group without stickiness": {resources: group("0"), constraints: location("c", "n1", "50", ""),
			wantError: "location constraint 'c-n1'. Raise its resource-stickiness"},
	} {
		t.Run(name, func(t *testing.T) {
			doc := newCluster(t, c.resources, c.constraints, c.events)
			if c.id == "" {
				c.id = "c"
			}
			p, err := Prepare(doc, c.id, c.node, now)
			if err != nil || c.wantError != "" {
				if err == nil || c.wantError == "" || !strings.Contains(err.Error(), c.wantError) {
					t.Fatalf("Prepare() error = %v, want %q", err, c.wantError)
				}
				return
			}
			got := p.From + ">" + p.To
			if p.stopsSource {
				got += " restart"
			}
			if got != c.want {
				t.Errorf("Prepare() = %q, want %q", got, c.want)
			}
			if err := p.Begin(doc); err != nil || doc.Violations() != nil {
				t.Errorf("Begin() = %v with the schema violations %v, want none", err, doc.Violations())
			}
			if _, err := Prepare(doc, c.id, c.node, now); err == nil {
				t.Error("Prepare() succeeded during a switchover, want an error")
			}
		})
	}
}

// Each case begins a switchover away from n1, and then applies events. The constraints stay in place, so wantPrimary
// shows what the cluster does before anyone removes them.
func TestAssess(t *testing.T) {
	paf, mariadb, redis := database("heartbeat:pgsqlms"), database("heartbeat:mariadb"), database("heartbeat:redis")
	const pafScores = "n1=1001 n2=1000 n3=990"
	for name, c := range map[string]struct {
		resources, constraints, before, events string
		later                                  time.Duration
		want                                   Phase
		wantPrimary                            string
	}{
		"begun":                  {resources: paf, before: pafScores, want: Leaving, wantPrimary: "n1"},
		"before the monitor":     {resources: paf, before: pafScores, events: "settle", want: Holding, wantPrimary: "n2"},
		"after the monitor":      {resources: paf, before: pafScores, events: "settle n1=1000 n2=1001", want: Complete, wantPrimary: "n2"},
		"score becomes negative": {resources: paf, before: pafScores, events: "n2=-1 settle", want: Abandoned, wantPrimary: "n1"},
		"score is deleted":       {resources: paf, before: pafScores, events: "n2= settle", want: Abandoned, wantPrimary: "n1"},
		"promotion fails": {resources: paf, before: pafScores, events: "n2/fail-count-db#promote_0=1 settle",
			want: Abandoned, wantPrimary: "n1"},
		"target is lost": {resources: paf, before: pafScores, events: "settle lose:n2 n1=-1 settle", want: Abandoned, wantPrimary: "n3"},
		"source is lost": {resources: paf, before: pafScores, events: "lose:n1", want: Vacant},
		"follower fails on the target": {resources: paf + vip, constraints: vipFollows, before: pafScores,
			events: "settle n2/fail-count-vip#start_0=INFINITY settle", want: Abandoned, wantPrimary: "n1"},
		"follower of a bundle fails on the target": {resources: bundle(hostScores) + vip, constraints: vipFollows, before: "n1=10 n2=5",
			events: "settle n2/fail-count-vip#start_0=INFINITY settle", want: Abandoned, wantPrimary: "n2"},
		"DRBD disconnects": {resources: database("linbit:drbd"), before: "n1=10000 settle n2=10000", events: "n2=1000 settle",
			want: Abandoned, wantPrimary: "n1"},
		"DRBD": {resources: database("linbit:drbd"), before: "n1=10000 settle n2=10000", events: "settle", want: Complete, wantPrimary: "n2"},

		"redis keeps its score": {resources: redis, before: "n1=1000 n2=1", events: "settle", want: Rejoining, wantPrimary: "n2"},
		"redis has restarted":   {resources: redis, before: "n1=1000 n2=1", events: "settle n1= advance settle", want: Complete, wantPrimary: "n2"},
		"redis loses the target": {resources: redis, before: "n1=1000 n2=1 n3=1", events: "lose:n2 settle",
			want: Abandoned, wantPrimary: "n3"},

		"untested agent has stopped": {resources: database(hana), before: "n1=150 n2=100", events: "settle n1=5", want: Rejoining, wantPrimary: "n2"},
		"untested agent has yet to start": {resources: database(hana), before: "n1=150 n2=100", events: "settle n1=5 advance",
			want: Rejoining, wantPrimary: "n2"},
		"untested agent reclaims its score": {resources: database(hana), before: "n1=150 n2=100", events: "settle n1=5 advance settle n1=150",
			want: Holding, wantPrimary: "n2"},
		"untested agent cannot restart": {resources: database(hana), before: "n1=150 n2=100",
			events: "settle n1=5 advance n1/fail-count-db#start_0=INFINITY", want: Complete, wantPrimary: "n2"},
		"untested agent is slow": {resources: database(hana), before: "n1=150 n2=100", later: time.Hour, want: Leaving, wantPrimary: "n1"},
		"dependent of the old primary's instance": {resources: database(hana) + vip, before: "n1=150 n2=100",
			constraints: `<rsc_colocation id="with" rsc="vip" with-rsc="c" score="INFINITY" influence="false"/>` +
				location("vip", "n2", "-INFINITY", "") + location("vip", "n3", "-INFINITY", ""), want: Leaving, wantPrimary: "n1"},

		"election is pending":     {resources: mariadb, before: "n1=100", events: "settle n1=", want: Vacant},
		"election is over":        {resources: mariadb, before: "n1=100", events: "settle n1= n3=100 settle", want: Complete, wantPrimary: "n3"},
		"election loses a voter":  {resources: mariadb, before: "n1=100", events: "settle n1= lose:n3", want: Abandoned},
		"election of the old one": {resources: mariadb, before: "n1=100", events: "settle n1=100", want: Abandoned},
		"election times out":      {resources: mariadb, before: "n1=100", events: "settle n1=", later: time.Hour, want: Abandoned},

		"bundle":                 {resources: bundle(""), before: "c-0=10 c-1=5", events: "settle c-0=5 c-1=10", want: Complete, wantPrimary: "n2"},
		"bundle loses its score": {resources: bundle(""), before: "c-0=10 c-1=5", events: "c-1= settle", want: Abandoned, wantPrimary: "n1"},
		"bundle loses its score on the host": {resources: bundle(hostScores), before: "n1=10 n2=5", events: "n2= settle",
			want: Abandoned},

		"group":               {resources: group("100"), events: "settle", want: Complete, wantPrimary: "n2"},
		"infinite stickiness": {resources: group("INFINITY"), events: "settle", want: Complete, wantPrimary: "n2"},
		"banned group fails": {resources: group("INFINITY"), events: "n2/fail-count-a#start_0=INFINITY settle",
			want: Abandoned},
		"group fails to start": {resources: group("100"), events: "n2/fail-count-b#start_0=1 settle", want: Abandoned, wantPrimary: "n1"},
	} {
		t.Run(name, func(t *testing.T) {
			doc := newCluster(t, c.resources, c.constraints, c.before)
			configuration := string(cib.Print(doc.Configuration()))
			p, err := Prepare(doc, "c", "", now)
			if err != nil {
				t.Fatal(err)
			}
			if err := p.Begin(doc); err != nil {
				t.Fatal(err)
			}
			apply(t, doc, c.events)
			if got, err := Assess(doc, "c", now.Add(c.later)); got != c.want || err != nil {
				t.Errorf("Assess() = %v, %v, want %v", got, err, c.want)
			}
			if o, err := p.Outcome(doc, now); err != nil || o.Primary != c.wantPrimary {
				t.Errorf("Outcome() = %+v, %v, want the primary %q", o, err, c.wantPrimary)
			}
			if End(doc, "c"); len(Resources(doc)) > 0 || string(cib.Print(doc.Configuration())) != configuration {
				t.Errorf("configuration after End():\n%s\nwant:\n%s", cib.Print(doc.Configuration()), configuration)
			}
		})
	}
}

// The old primary's data must not be discarded while no other server has taken over.
func TestOutcome_RejoinAdvice(t *testing.T) {
	const unfit, failed = "n1=-INFINITY n2=-INFINITY ", "n2/fail-count-db#promote_0=1 "
	for events, want := range map[string]string{
		"settle":                  "pg_basebackup",
		unfit + "lose:n2 settle":  "Keep its data, which may be the newest. Before you remove",
		unfit + failed + "settle": "Keep its data, which may be the newest. Do not remove a PGSQL.lock yet",
		unfit + failed + "n2/fail-count-db#start_0=INFINITY settle": "fix the cause on n2, remove PGSQL.lock there, " +
			"and run 'pcs resource cleanup c node=n2'",
	} {
		doc := newCluster(t, database("heartbeat:pgsql"), "", "n1=1000 n2=100")
		p, err := Prepare(doc, "c", "", now)
		if err != nil {
			t.Fatal(err)
		}
		if err := p.Begin(doc); err != nil {
			t.Fatal(err)
		}
		apply(t, doc, events)
		if o, err := p.Outcome(doc, now); err != nil || !strings.Contains(o.RejoinAdvice(), want) {
			t.Errorf("after %q: Outcome() = %+v, %v, want advice with %q", events, o, err, want)
		}
	}
}

func TestOutcome_OutageIncludesFollowers(t *testing.T) {
	doc := newCluster(t, database(stateful)+vip, vipFollows, "n1=10 n2=5")
	p, err := Prepare(doc, "c", "", now)
	if err != nil {
		t.Fatal(err)
	}
	if err := p.Begin(doc); err != nil {
		t.Fatal(err)
	}
	apply(t, doc, "settle")
	o, err := p.Outcome(doc, now)
	if err != nil {
		t.Fatal(err)
	}
	action := func(resource, task, node string, endMS int64) history.Record {
		return history.Record{Kind: history.Action, At: now.UnixMilli() + endMS, Node: node,
			Result: &history.Result{Resource: resource, Operation: task, OK: true, ExecMS: 100}}
	}
	records := []history.Record{action("vip", ophistory.Start, "n2", -500), action("vip", ophistory.Stop, "n1", 200),
		action("db", ophistory.Demote, "n1", 400), action("db", ophistory.Promote, "n2", 900), action("vip", ophistory.Start, "n2", 1100)}
	if got, ok := o.Outage(records, now); !ok || got != (Outage{time.Second, "stop of vip", "start of vip"}) {
		t.Errorf("Outage() = %v, %t, want 1s from the stop to the start of vip", got, ok)
	}
	if got, ok := o.Outage(records[:4], now); ok {
		t.Errorf("Outage() = %v without the last record, want none", got)
	}
}
