package service

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"gpcs/internal/agent/postgresql"
	"gpcs/internal/api"
	"gpcs/internal/cib"
	"gpcs/internal/cib/model"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/cib/option"
	"gpcs/internal/cib/trait"
)

// maxTesters is the number of nodes that test a service. With two, the network failure of one does not look like an outage.
const maxTesters = 2

// Test says how a service is tested as a client would use it.
type Test struct {
	Service string
	Target  string // a URL, or a host and a port
	// IsAutomatic is true if Target is a guess. Any response below the HTTP status 500 then shows that the server works.
	IsAutomatic bool
	// Placement changes whenever the service starts, moves or is promoted. Earlier results then no longer apply.
	Placement string
	Testers   []string // the nodes that run the test
	// IsLocal is true if the tester also runs the service, because it is the only member. Its requests bypass the firewall.
	IsLocal bool
}

// Tests returns the client tests of the services that are meant to run.
func Tests(doc *cib.Document, now time.Time) (tests []Test, err error) {
	c, err := model.Unpack(doc.Copy(), now.Unix())
	if err != nil {
		return nil, err
	}
	for _, d := range define(c) {
		if test, exists := testOf(c, doc, d); exists {
			tests = append(tests, test)
		}
	}
	return tests, nil
}

// MayHaveTests is a quick check of the configuration. If it returns false, Tests returns nothing.
func MayHaveTests(doc *cib.Document) bool {
	read, isAutomatic := option.NewReader(doc), option.DefaultClientTest(doc) == option.ClientTestAuto
	return slices.ContainsFunc(cib.AllPrimitives(doc), func(p *cib.Element) bool {
		merged, _ := read.Primitive(p)
		agent := trait.Agent{Standard: cib.AgentClass(merged), Provider: cib.AgentProvider(merged), Type: cib.AgentType(merged)}
		return isAutomatic && (agent == trait.PostgreSQL || agent.Has(trait.WebServer)) ||
			read.Inherited(p, cib.MetaAttributes, func(*cib.Element) bool { return true }).Get(option.ClientTest) != ""
	})
}

// testOf returns the client test of a service, and whether it has one.
func testOf(c *model.Cluster, doc *cib.Document, d definition) (Test, bool) {
	parts := d.requiredParts()
	if parts == nil {
		return Test{}, false
	}
	t := Test{Service: d.name, Target: d.testSetting(doc)}
	if t.IsAutomatic = t.Target == option.ClientTestAuto; t.IsAutomatic {
		t.Target = automaticTarget(c, parts)
	}
	if !option.IsClientTestTarget(t.Target) {
		return Test{}, false
	}
	var hosts []string
	if len(missingParts(parts)) == 0 {
		hosts, t.Placement = nodesOf(parts), placementOf(c, doc, parts)
	}
	var others []string
	for _, n := range c.Nodes {
		switch {
		case n.Kind != model.Member || !n.Online || n.Unclean:
		case slices.Contains(hosts, n.Name):
			t.Testers = append(t.Testers, n.Name)
		default:
			others = append(others, n.Name)
		}
	}
	if t.IsLocal = others == nil; !t.IsLocal {
		t.Testers = others
	}
	t.Testers = t.Testers[:min(len(t.Testers), maxTesters)]
	return t, true
}

// testSetting returns the value of option.ClientTest for a service. Its resources inherit the resource defaults, so a target takes
// precedence over a keyword, and the main part over the others.
func (d definition) testSetting(doc *cib.Document) (keyword string) {
	for _, p := range append([]part{d.mainPart()}, d.parts...) {
		value := p.instances[0].Meta.Get(option.ClientTest)
		if option.IsClientTestTarget(value) {
			return value
		}
		keyword = cmp.Or(keyword, value)
	}
	if keyword == "" {
		return option.DefaultClientTest(doc)
	}
	return keyword
}

// automaticTarget returns a target that is harmless to test, or "". A web server only logs the request. PostgreSQL ignores a connection
// that is closed before its first byte.
func automaticTarget(c *model.Cluster, parts []part) string {
	ips := addresses(c, parts)
	if ips == nil {
		return ""
	}
	host := ips[0]
	if strings.Contains(host, ":") {
		host = "[" + host + "]"
	}
	for _, p := range parts {
		switch {
		case p.has(trait.WebServer):
			return "http://" + host + "/"
		case p.instances[0].Agent() == trait.PostgreSQL:
			if db, err := postgresql.ReadCluster(c, p.id); err == nil && db.Record.Port != 0 {
				return fmt.Sprint(host, ":", db.Record.Port)
			}
		}
	}
	return ""
}

// placementOf returns the nodes on which parts serve clients, each with the call ID of the last operation there.
func placementOf(c *model.Cluster, doc *cib.Document, parts []part) string {
	var calls []string
	for _, p := range parts {
		for _, node := range p.servingNodes() {
			call := node
			if last := cib.FindEntry(doc, c.Node(node).ID, p.id, ophistory.OpKey(p.id, "last", 0)); last != nil {
				call += ":" + strconv.Itoa(cib.ReadEntry(last).CallID)
			}
			calls = append(calls, call)
		}
	}
	return strings.Join(calls, ",")
}

// selectResult returns the result that decides the test, or nil if none applies. One success is enough.
func (t Test) selectResult(results []api.ClientTest) (selected *api.ClientTest) {
	for _, r := range results {
		applies := r.Service == t.Service && r.Target == t.Target && r.Placement == t.Placement && slices.Contains(t.Testers, r.Node)
		if applies && (selected == nil || selected.Error != "" && r.Error == "") {
			selected = &r
		}
	}
	return selected
}

// UnconfirmedTestRemedy returns the advice for a test that has never passed.
func UnconfirmedTestRemedy(t api.ClientTest) string {
	return fmt.Sprintf("open the port in the firewall; or, if clients use another address, set it (or 'none') with: pcs resource meta %s %s=URL",
		t.Service, option.ClientTest)
}
