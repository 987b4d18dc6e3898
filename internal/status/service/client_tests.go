package service

import (
	"cmp"
	"fmt"
	"net/url"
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
	// IsAutomatic is true if Target is a guess. Any response below the HTTP status 500 then shows that a web server works.
	// A database must close a connection that its client has closed.
	IsAutomatic bool
	// MayDropRequests is true if the web server is nginx, which can close a connection without a response on purpose.
	MayDropRequests bool
	// Placement changes whenever the service starts, moves or is promoted. Earlier results then no longer apply.
	Placement string
	Testers   []string // the nodes that run the test
	// IsLocal is true if the tester also runs the service, because it is the only member. Its requests bypass the firewall.
	IsLocal bool
	Hosts   []string // the nodes on which the service runs
	// Port is the port of Target if that is a URL on the virtual IP of AddressResource, and otherwise 0. Other servers are not tried on the
	// nodes' own addresses, because some of them, such as MariaDB, block a host that connects without a login.
	Port            int
	AddressResource string
	// WebServer is the resource that an automatic test requests.
	WebServer string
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
	t := Test{Service: d.name, Target: d.testSetting(doc, c.Now)}
	if t.IsAutomatic = t.Target == option.ClientTestAuto; t.IsAutomatic {
		t.Target = automaticTarget(c, parts)
		if at := slices.IndexFunc(parts, func(p part) bool { return p.has(trait.WebServer) }); at >= 0 {
			t.WebServer = parts[at].id
		}
		t.MayDropRequests = slices.ContainsFunc(parts, func(p part) bool {
			return p.instances[0].Agent().Details().Files.Server == trait.ServerNginx
		})
	}
	if !option.IsClientTestTarget(t.Target) {
		return Test{}, false
	}
	t.AddressResource, t.Port = t.portOnVirtualIP(c, parts)
	if len(missingParts(parts)) == 0 {
		t.Hosts, t.Placement = nodesOf(parts), placementOf(c, doc, parts)
	}
	var others []string
	for _, n := range c.Nodes {
		switch {
		case n.Kind != model.Member || !n.Online || n.Unclean:
		case slices.Contains(t.Hosts, n.Name):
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

// portOnVirtualIP returns the values of AddressResource and Port.
func (t Test) portOnVirtualIP(c *model.Cluster, parts []part) (resource string, port int) {
	u, err := url.Parse(t.Target)
	if err != nil || u.Host == "" {
		return "", 0
	}
	port, _ = strconv.Atoi(cmp.Or(u.Port(), map[string]string{"http": "80", "https": "443"}[u.Scheme]))
	for _, p := range parts {
		if slices.Contains(addresses(c, []part{p}), u.Hostname()) {
			return p.id, port
		}
	}
	return "", 0
}

// testSetting returns the value of option.ClientTest for a service. A value on one of its resources takes precedence over the resource
// defaults. Among those values, "none" comes first, then a target.
func (d definition) testSetting(doc *cib.Document, nowS int64) string {
	read := option.NewReader(doc)
	var values []string
	for _, p := range d.parts {
		for r := p.instances[0]; r != nil; r = r.Parent {
			values = append(values, read.Values(r.XML, cib.MetaAttributes, read.At(nowS)).Get(option.ClientTest))
		}
	}
	if slices.Contains(values, option.ClientTestNone) {
		return option.ClientTestNone
	}
	if at := slices.IndexFunc(values, option.IsClientTestTarget); at >= 0 {
		return values[at]
	}
	return cmp.Or(cmp.Or(values...), d.mainPart().instances[0].Meta.Get(option.ClientTest), option.DefaultClientTest(doc))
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

// PublicTarget returns the target without the query of a URL, which may contain a token.
func (t Test) PublicTarget() string {
	target, _, _ := strings.Cut(t.Target, "?")
	return target
}

// selectResult returns the result that decides the test, or nil if none applies. One success is enough. A failure that an outage has
// recorded stands until the service moves or a new result replaces it. A success on the service's own node does not replace the failure
// of another node.
func (t Test) selectResult(results []api.ClientTest, outage api.IncidentService) (selected *api.ClientTest) {
	for _, r := range results {
		applies := r.Service == t.Service && r.Target == t.PublicTarget() && r.Placement == t.Placement && slices.Contains(t.Testers, r.Node)
		if applies && (selected == nil || selected.Error != "" && r.Error == "") {
			selected = &r
		}
	}
	if outage.FailedTest == nil || outage.FailedTest.Target != t.PublicTarget() {
		return selected
	}
	isRefuted := selected != nil && (!t.IsLocal || slices.Contains(t.Hosts, outage.FailedTest.Node))
	switch {
	case selected != nil && selected.Error != "":
		selected.HasPassed = true
	case !isRefuted && slices.Equal(outage.FailedOn, t.Hosts):
		earlier := *outage.FailedTest
		earlier.IsOutdated, selected = true, &earlier
	}
	return selected
}

// UnconfirmedTestRemedy returns the advice for a test that has never passed.
func UnconfirmedTestRemedy(t api.ClientTest) string {
	return fmt.Sprintf("open the port in the firewall; if clients use another address, run: pcs resource meta %s %s=URL (the value 'none' ends the test)",
		t.Service, option.ClientTest)
}
