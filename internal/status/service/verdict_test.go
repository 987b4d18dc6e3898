package service

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"gpcs/internal/api"
	"gpcs/internal/cib"
	"gpcs/internal/cib/option"
	"gpcs/internal/cib/stateless"
	"gpcs/internal/cib/txn"
	"gpcs/internal/fence"
	"gpcs/internal/status/decisions"
)

var now = time.Unix(1_800_000_000, 0)

func pairs(tag, id string, nameValues ...string) string {
	text := fmt.Sprintf(`<%s id="%s-%s">`, tag, id, tag)
	for pair := range slices.Chunk(nameValues, 2) {
		text += fmt.Sprintf(`<nvpair id="%s-%s" name="%[2]s" value="%s"/>`, id, pair[0], pair[1])
	}
	return text + "</" + tag + ">"
}

func meta(id string, nameValues ...string) string { return pairs("meta_attributes", id, nameValues...) }

func primitive(id, agent string, children ...string) string {
	provider, name, _ := strings.Cut(agent, ":")
	return fmt.Sprintf(`<primitive id="%s" class="ocf" provider="%s" type="%s">%s</primitive>`, id, provider, name, strings.Join(children, ""))
}

func vip(id string, children ...string) string {
	return primitive(id, "heartbeat:IPaddr2", append(children, pairs("instance_attributes", id, "ip", "192.0.2.1"))...)
}

func web(children ...string) string { return primitive("web", "heartbeat:nginx", children...) }

func clone(id, inner string, children ...string) string {
	return fmt.Sprintf(`<clone id="%s">%s%s</clone>`, id, inner, strings.Join(children, ""))
}

func colocate(dependent, primary, attributes string) string {
	return fmt.Sprintf(`<rsc_colocation id="%s-%s" rsc="%[1]s" with-rsc="%[2]s" score="INFINITY" %s/>`, dependent, primary, attributes)
}

func ban(id, node string) string {
	return fmt.Sprintf(`<rsc_location id="ban-%s-%s" rsc="%[1]s" node="%[2]s" score="-INFINITY"/>`, id, node)
}

// scenario describes a cluster. By default, it has the tutorial's site on n1 of two nodes without fencing.
type scenario struct {
	nodes                  int
	properties             []string
	resources, constraints string
	isUpgraded             bool
	// before applies before the cluster settles, and after applies afterwards.
	before, after []decisions.Event
}

func (s scenario) build(t *testing.T) *cib.Document {
	t.Helper()
	if s.resources == "" {
		s.resources, s.constraints = vip("vip")+web(), colocate("web", "vip", "")+s.constraints
	}
	var nodes string
	var names []string
	for n := range max(2, s.nodes) {
		names = append(names, fmt.Sprint("n", n+1))
		nodes += fmt.Sprintf(`<node id="%d" uname="%s"/>`, n+1, names[n])
	}
	if !slices.Contains(s.properties, "stonith-enabled") {
		s.properties = append(s.properties, "stonith-enabled", "false")
	}
	properties := pairs("cluster_property_set", "p", append(s.properties, "dc-version", "3.0.0")...)
	if !s.isUpgraded {
		properties = strings.Replace(properties, "p-dc-version", option.NewClusterPairID, 1)
	}
	doc, err := cib.Parse(fmt.Appendf(nil, `<cib validate-with="pacemaker-3.9" admin_epoch="0" epoch="1" num_updates="0"><configuration>`+
		`<crm_config>%s</crm_config><nodes>%s</nodes><resources>%s</resources><constraints>%s</constraints></configuration><status/></cib>`,
		properties, nodes, s.resources, s.constraints))
	if err != nil {
		t.Fatal(err)
	}
	for _, event := range slices.Concat([]decisions.Event{decisions.NodesStart(names), decisions.Quorum(true)}, s.before, []decisions.Event{settle}, s.after) {
		event(doc, now)
	}
	return doc
}

func settle(doc *cib.Document, now time.Time) { _, _ = decisions.Settle(doc, now.Unix()) } // Assess reports the same error

func standby(node string) decisions.Event { return decisions.NodeAttribute(node, "standby", "on") }

func events(list ...decisions.Event) []decisions.Event { return list }

// summarize returns the names, states and reasons of services. An exclamation mark follows the state of a fault.
func summarize(t *testing.T, in Cluster) string {
	t.Helper()
	in.Now = now
	services, err := Assess(in)
	if err != nil {
		t.Fatal(err)
	}
	var lines []string
	for _, s := range services {
		lines = append(lines, strings.TrimSpace(fmt.Sprintf("%s %s%s %s", s.Name, s.State, map[bool]string{true: "!"}[s.IsFault], s.Reason)))
	}
	return strings.Join(lines, "\n")
}

func TestAssess_GroupsResources(t *testing.T) {
	promotable := clone("db-clone", primitive("db", "pacemaker:Stateful"), meta("db-clone", "promotable", "true"))
	fs := clone("fs-clone", primitive("fs", "heartbeat:Filesystem"))
	for name, test := range map[string]struct {
		scenario
		want string
	}{
		"colocation": {scenario{}, "web=vip,web"},
		"group":      {scenario{resources: `<group id="site">` + vip("vip") + web() + `</group>`}, "site=vip,web"},
		"optional colocation": {scenario{resources: vip("vip") + web(), constraints: strings.Replace(colocate("web", "vip", ""), "INFINITY", "100", 1)},
			"vip=vip web=web"},
		"addresses of both roles": {scenario{resources: vip("rw") + vip("ro") + promotable,
			constraints: colocate("rw", "db-clone", `with-rsc-role="Promoted"`) + colocate("ro", "db-clone", `with-rsc-role="Unpromoted"`)}, "db=rw,db ro=ro"},
		"shared clone": {scenario{resources: fs + web() + primitive("mail", "pacemaker:Dummy"),
			constraints: colocate("web", "fs-clone", "") + colocate("mail", "fs-clone", "")}, "fs=fs mail=mail web=web"},
		"address of a clone": {scenario{resources: vip("vip") + clone("c", web()), constraints: colocate("vip", "c", "")}, "web=vip,web"},
		"no clients": {scenario{resources: clone("c", primitive("ping", "pacemaker:ping")) + primitive("far", "pacemaker:remote") +
			`<primitive id="bmc" class="stonith" type="fence_ipmilan"/>`}, ""},
		"bundle": {scenario{resources: `<bundle id="b"><podman image="web" replicas="2"/></bundle>`}, "b=b"},
	} {
		services, err := Assess(Cluster{CIB: test.build(t), Now: now})
		var got []string
		for _, s := range services {
			got = append(got, s.Name+"="+strings.Join(s.Resources, ","))
		}
		if slices.Sort(got); err != nil || strings.Join(got, " ") != test.want {
			t.Errorf("%s: services = %q, %v, want %s", name, got, err, test.want)
		}
	}
}

func TestAssess_States(t *testing.T) {
	fenced := []string{"stonith-enabled", "true"}
	releasing := []string{"stonith-enabled", "true", "takeover", "lease"}
	announce := func(doc *cib.Document, _ time.Time) {
		cib.NodeState(doc, "1").CreateAttr("watchdog", "15000")
		cib.NodeState(doc, "1").CreateAttr("releases", "vip web")
	}
	release := func(doc *cib.Document, now time.Time) {
		ops := stateless.RecordRelease(doc, cib.NodeState(doc, "1"), []string{"vip", "web"}, now.Unix())
		next, err := txn.Apply(doc, txn.Request{Ops: ops}, "")
		if err != nil {
			t.Fatal(err)
		}
		*doc = *next.Copy()
	}
	site := vip("vip") + web()
	device := func(hosts string) string {
		return `<primitive id="bmc" class="stonith" type="fence_ipmilan">` + pairs("instance_attributes", "bmc", "pcmk_host_list", hosts) + `</primitive>`
	}
	together := colocate("web", "vip", "")
	promotable := clone("c", primitive("db", "pacemaker:Stateful"), meta("c", "promotable", "true"))
	score := func(node string) decisions.Event { return decisions.NodeAttribute(node, "master-db", "10") }
	failed := func(node string) decisions.Event {
		return decisions.NodeAttribute(node, "fail-count-web#start_0", "INFINITY")
	}
	for name, test := range map[string]struct {
		scenario
		want string // the beginning of the summary
	}{
		"healthy":            {scenario{}, "web up"},
		"fenced":             {scenario{properties: fenced, resources: site + device("n1 n2"), constraints: together}, "web up"},
		"peer in standby":    {scenario{before: events(standby("n2"))}, "web at-risk if n1 is lost, no node can take over vip: on n2, the node is in standby"},
		"pinned":             {scenario{constraints: ban("web", "n2")}, "web at-risk if n1 is lost, no node can take over web: on n2, constraint 'ban-web-n2'"},
		"failed on the peer": {scenario{before: events(failed("n2"))}, "web at-risk! if n1 is lost, no node can take over web"},
		"peer lost":          {scenario{after: events(decisions.NodeLost("n2"))}, "web at-risk! n1 is the only node that is online"},
		"one of three lost":  {scenario{nodes: 3, after: events(decisions.NodeLost("n3"))}, "web at-risk! if n1 is lost, the cluster loses quorum"},
		"one of five lost":   {scenario{nodes: 5, after: events(decisions.NodeLost("n5"))}, "web up"},
		"no device": {scenario{properties: fenced, resources: site + device("n2"),
			constraints: together + ban("bmc", "n1")}, "web at-risk if n1 is lost, it cannot be fenced"},
		"unmanaged":         {scenario{after: events(setMeta("web", "is-managed", "false"))}, "web at-risk web is unmanaged"},
		"maintenance":       {scenario{after: events(setMeta("web", "maintenance", "true"))}, "web unknown the cluster does not monitor"},
		"disabled":          {scenario{before: events(setMeta("web", "target-role", "Stopped"))}, "web stopped web is disabled"},
		"address disabled":  {scenario{before: events(setMeta("vip", "target-role", "Stopped"))}, "web stopped vip is disabled"},
		"all in standby":    {scenario{before: events(standby("n1"), standby("n2"))}, "web stopped vip is stopped: on n1, the node is in standby; on n2"},
		"standby and ban":   {scenario{constraints: ban("vip", "n2"), before: events(standby("n1"))}, "web down! vip is stopped"},
		"failed everywhere": {scenario{before: events(failed("n1"), failed("n2"))}, "web down! web is stopped"},
		"about to start": {scenario{before: events(standby("n1"), standby("n2")),
			after: events(decisions.NodeAttribute("n2", "standby", "off"))}, "web down the cluster is starting"},
		"awaits the fencing": {scenario{properties: fenced, resources: site + device("n1 n2"), constraints: together,
			after: events(decisions.NodeLost("n1"))}, "web down! its recovery waits for the fencing of n1"},
		"awaits the release": {scenario{properties: releasing, resources: site + device("n1 n2"), constraints: together,
			after: events(announce, decisions.NodeLost("n1"))}, "web down! its recovery waits for the end of the lease of n1"},
		"released": {scenario{properties: releasing, resources: site + device("n1 n2"), constraints: together,
			after: events(announce, decisions.NodeLost("n1"), release)}, "web down the cluster is starting"},
		"minority": {scenario{nodes: 3, after: events(decisions.NodeLost("n1"), decisions.NodeLost("n2"), decisions.Quorum(false))},
			"web unknown! this node has no quorum"},
		"not promoted":        {scenario{resources: promotable}, "db down! db is not promoted"},
		"no second candidate": {scenario{resources: promotable, before: events(score("n1"))}, "db at-risk! if n1 is lost, no node can take over db"},
		"promotable":          {scenario{resources: promotable, before: events(score("n1"), score("n2"))}, "db up"},
		"large":               {scenario{nodes: 32}, "web up only 'pcs doctor' checks"},
	} {
		if got := summarize(t, Cluster{CIB: test.build(t)}); !strings.HasPrefix(got, test.want) || strings.HasSuffix(test.want, " up") && got != test.want {
			t.Errorf("%s: verdict = %q, want %q", name, got, test.want)
		}
	}
}

func setMeta(id, name, value string) decisions.Event {
	return func(doc *cib.Document, _ time.Time) {
		set, _ := cib.ParseElement([]byte(meta(id, name, value)))
		cib.FindResource(doc, id).AddChild(set)
	}
}

func TestAssess_ConsidersWitnessAndDeviceTests(t *testing.T) {
	doc := scenario{properties: []string{"stonith-enabled", "true"}, constraints: ban("bmc", "n1"),
		resources: web() + `<primitive id="bmc" class="stonith" type="fence_ipmilan">` +
			pairs("instance_attributes", "bmc", "pcmk_host_list", "n1") + `</primitive>`}.build(t)
	tally := func(withoutVote ...string) *decisions.Tally {
		return &decisions.Tally{Votes: map[string]int{"n1": 1, "n2": 1}, DeviceVotes: 1, Total: 3, Expected: 3, Needed: 2, WithoutDeviceVote: withoutVote}
	}
	failing := fence.TestsByDevice(doc, []string{"n1", "n2"}, []fence.Test{{Device: "bmc", Node: "n2", TriedMS: 1, Error: "timeout"}}, now.Unix())
	for want, in := range map[string]Cluster{
		"web up": {Tally: tally()},
		"web at-risk! if n1 is lost, the cluster loses quorum, because the witness w is not available": {Tally: tally("n2")},
		"web at-risk! if n1 is lost, it cannot be fenced: the last test of bmc on n2 failed (timeout)": {Tally: tally(), FenceTests: failing},
	} {
		if in.CIB, in.Witness = doc, "w"; summarize(t, in) != want {
			t.Errorf("verdict = %q, want %q", summarize(t, in), want)
		}
	}
	services, err := Assess(Cluster{CIB: doc, Witness: "w", Tally: tally("n2"), Now: now})
	if want := "do not stop or reboot any node"; err != nil || !strings.Contains(services[0].Remedy, want) {
		t.Errorf("without the witness, Assess = %+v, %v; want a remedy with %q", services, err, want)
	}
}

func TestTests_SelectsTargetAndTesters(t *testing.T) {
	set := func(id, value string) []decisions.Event { return events(setMeta(id, option.ClientTest, value)) }
	for name, test := range map[string]struct {
		scenario
		want string
	}{
		"new cluster":      {scenario{}, "http://192.0.2.1/ [n2]"},
		"two testers":      {scenario{nodes: 4}, "http://192.0.2.1/ [n2 n3]"},
		"last node":        {scenario{after: events(decisions.NodeLost("n2"))}, "http://192.0.2.1/ [n1] local"},
		"upgraded":         {scenario{isUpgraded: true}, ""},
		"upgraded, auto":   {scenario{isUpgraded: true, before: set("vip", "auto")}, "http://192.0.2.1/ [n2]"},
		"none":             {scenario{before: set("web", "none")}, ""},
		"none wins":        {scenario{before: append(set("vip", "example.com:80"), set("web", "none")...)}, ""},
		"URL":              {scenario{isUpgraded: true, before: set("web", "https://example.com/x")}, "https://example.com/x [n2]"},
		"port":             {scenario{before: set("vip", "[2001:db8::1]:443")}, "[2001:db8::1]:443 [n2]"},
		"login in the URL": {scenario{before: set("web", "http://user:secret@example.com/")}, ""},
		"no address":       {scenario{resources: web()}, ""},
		"unknown agent":    {scenario{resources: `<group id="g">` + vip("vip") + primitive("db", "heartbeat:mysql") + `</group>`}, ""},
		"disabled":         {scenario{before: events(setMeta("web", "target-role", "Stopped"))}, ""},
	} {
		doc := test.build(t)
		tests, err := Tests(doc, now)
		got := ""
		for _, one := range tests {
			got += fmt.Sprint(one.Target, " ", one.Testers, map[bool]string{true: " local"}[one.IsLocal])
		}
		if err != nil || got != test.want || got != "" && !MayHaveTests(doc) {
			t.Errorf("%s: tests = %q, %v, and MayHaveTests() = %v, want %q", name, got, err, MayHaveTests(doc), test.want)
		}
	}
}

func TestAssess_ConsidersClientTests(t *testing.T) {
	doc := scenario{nodes: 3}.build(t)
	tests, err := Tests(doc, now)
	if err != nil || len(tests) != 1 {
		t.Fatalf("Tests() = %v, %v, want one test", tests, err)
	}
	result := func(node, problem string, hasPassed bool) api.ClientTest {
		return api.ClientTest{Service: "web", Target: tests[0].Target, Placement: tests[0].Placement, Node: node, Error: problem, HasPassed: hasPassed}
	}
	outdated := result("n2", "refused", true)
	outdated.Placement = ""
	for name, test := range map[string]struct {
		results []api.ClientTest
		want    string
	}{
		"passes":            {[]api.ClientTest{result("n2", "", true)}, "web up"},
		"fails":             {[]api.ClientTest{result("n2", "refused", true)}, "web down! it runs on n1, but n2 cannot use http://192.0.2.1/: refused"},
		"never passed":      {[]api.ClientTest{result("n2", "refused", false)}, "web unknown it runs, but n2 has never reached http://192.0.2.1/: refused"},
		"one tester fails":  {[]api.ClientTest{result("n2", "refused", true), result("n3", "", true)}, "web up"},
		"before the start":  {[]api.ClientTest{outdated}, "web up"},
		"no longer testing": {[]api.ClientTest{result("n1", "refused", true)}, "web up"},
	} {
		if got := summarize(t, Cluster{CIB: doc, ClientTests: test.results}); got != test.want {
			t.Errorf("%s: verdict = %q, want %q", name, got, test.want)
		}
	}
}

func TestAssess_RecordedFailureStandsUntilRefuted(t *testing.T) {
	const target = "http://192.0.2.1/"
	pair, alone := scenario{}.build(t), scenario{after: events(decisions.NodeLost("n2"))}.build(t)
	for name, test := range map[string]struct {
		doc                *cib.Document
		failedBy, failedOn string
		tester, problem    string // of the present result, if there is one
		want               string
	}{
		"no result yet":          {pair, "n2", "n1", "", "", "web unknown! n2 could not use"},
		"fails after a restart":  {pair, "n2", "n1", "n2", "refused", "web down! it runs on n1"},
		"passes":                 {pair, "n2", "n1", "n2", "", "web up"},
		"has moved":              {pair, "n1", "n2", "", "", "web up"},
		"passes only locally":    {alone, "n2", "n1", "n1", "", "web unknown! n2 could not use"},
		"had failed locally too": {alone, "n1", "n1", "n1", "", "web at-risk"},
	} {
		tests, _ := Tests(test.doc, now)
		in := Cluster{CIB: test.doc, Outages: []api.IncidentService{{ServiceVerdict: api.ServiceVerdict{Name: "web"}, FailedOn: []string{test.failedOn},
			FailedTest: &api.ClientTest{Target: target, Node: test.failedBy, Error: "refused", HasPassed: true}}},
			ClientTests: []api.ClientTest{{Service: "web", Target: target, Placement: tests[0].Placement, Node: test.tester, Error: test.problem}}}
		if got := summarize(t, in); !strings.HasPrefix(got, test.want) {
			t.Errorf("%s: verdict = %q, want %q", name, got, test.want)
		}
	}
}
