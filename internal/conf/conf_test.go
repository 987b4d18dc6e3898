package conf

import (
	"bytes"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"gpcs/internal/base/report"
)

const twoNodes = `totem {
    version: 2
    cluster_name: my_cluster
    transport: knet
    crypto_cipher: aes256
    crypto_hash: sha256
    cluster_uuid: 0123456789abcdef0123456789abcdef
}

nodelist {
    node {
        ring0_addr: node1
        name: node1
        nodeid: 1
    }

    node {
        ring0_addr: node2
        name: node2
        nodeid: 2
    }
}

quorum {
    provider: corosync_votequorum
    two_node: 1
}

logging {
    to_logfile: yes
    logfile: /var/log/corosync/corosync.log
    to_syslog: yes
    timestamp: on
}
`

func parse(t *testing.T, text string) *Corosync {
	t.Helper()
	c, err := ParseCorosync([]byte(text))
	if err != nil {
		t.Fatal(err)
	}
	return c
}

func TestSetup_CreateMatchesPcs(t *testing.T) {
	s := Setup{Name: "my_cluster", UUID: "0123456789abcdef0123456789abcdef",
		Nodes: []NewNode{{"node1", []string{"node1"}}, {"node2", []string{"node2"}}}}
	if diff := cmp.Diff(twoNodes, string(s.Create().Bytes())); diff != "" {
		t.Error(diff)
	}
}

func TestParsePrintRoundTrip(t *testing.T) {
	if diff := cmp.Diff(twoNodes, string(parse(t, twoNodes).Bytes())); diff != "" {
		t.Error(diff)
	}
}

func TestParseErrors(t *testing.T) {
	for text, want := range map[string]string{
		"totem {\n":            "missing closing brace (line 1: 'totem {')",
		"}\n":                  "unexpected closing brace (line 1: '}')",
		"{\n}\n":               "missing a section name before { (line 1: '{')",
		"totem { x\n}\n":       "extra characters after { (line 1: 'totem { x')",
		"totem {\n} x\n":       "extra characters before or after } (line 2: '} x')",
		"totem {\nversion\n}":  "a line is not opening or closing a section or key: value (line 2: 'version')",
		"# comment\ntotem {\n": "missing closing brace (line 2: 'totem {')",
		"a {\r\nb {\r\n}\r\n":  "missing closing brace (line 1: 'a {')",
	} {
		_, err := ParseCorosync([]byte(text))
		if err == nil || err.Error() != want {
			t.Errorf("%q: got %v, want %q", text, err, want)
		}
	}
}

func TestParseSections_LimitsNesting(t *testing.T) {
	if _, err := ParseSections([]byte(strings.Repeat("a {\n", 1000000))); err == nil || errors.Is(err, errMissingClosing) {
		t.Errorf("ParseSections() of a million levels = %v, want a nesting error", err)
	}
}

func TestNodesAndQuorum(t *testing.T) {
	c := parse(t, twoNodes)
	want := []Node{{"node1", 1, []Addr{{0, "node1"}}}, {"node2", 2, []Addr{{0, "node2"}}}}
	if diff := cmp.Diff(want, c.Nodes()); diff != "" {
		t.Error(diff)
	}
	q := c.Quorum()
	if !q.TwoNode || !q.WaitForAll || q.ExpectedVotes != 2 {
		t.Errorf("Quorum() of two nodes = %+v, want TwoNode, WaitForAll and 2 votes", q)
	}
	c.AddNodes([]NewNode{{"node3", []string{"node3"}}})
	if q := c.Quorum(); q.TwoNode || q.WaitForAll || q.ExpectedVotes != 3 {
		t.Errorf("Quorum() of three nodes = %+v, want 3 votes without TwoNode and WaitForAll", q)
	}
	c.RemoveNodes([]string{"node1"})
	if got := c.NodeNames(); !cmp.Equal(got, []string{"node2", "node3"}) || !c.Quorum().TwoNode {
		t.Errorf("after removal: %v, two_node %v", got, c.Quorum().TwoNode)
	}
	c.AddNodes([]NewNode{{"node4", []string{"node4"}}})
	if id := c.Nodes()[2].ID; id != 1 {
		t.Errorf("a new node got id %d, want the lowest free one", id)
	}
}

func TestParseCorosync_EmptyFileIsAnError(t *testing.T) {
	for _, text := range []string{"", "\n", "# only a comment\n"} {
		if _, err := ParseCorosync([]byte(text)); err == nil {
			t.Errorf("ParseCorosync(%q) succeeded, want an error", text)
		}
	}
}

func TestPort(t *testing.T) {
	c := parse(t, "totem {\ninterface {\nlinknumber: 1\nmcastport: 6000\n}\n}\n")
	if p := parse(t, "totem {\ninterface {\nlinknumber: 1\nknet_link_priority: 9\n}\n}\n"); p.LinkPriority(0) != 1 || p.LinkPriority(1) != 9 {
		t.Errorf("link priorities = %d, %d, want 1, 9", p.LinkPriority(0), p.LinkPriority(1))
	}
	if c.Port(0) != 5405 || c.Port(1) != 6000 || c.Port(2) != 5407 {
		t.Errorf("ports = %d, %d, %d, want 5405, 6000, 5407", c.Port(0), c.Port(1), c.Port(2))
	}
}

func texts(l report.List) string {
	var lines []string
	for _, r := range l {
		lines = append(lines, r.String())
	}
	return strings.Join(lines, "\n")
}

func node(name string, addrs ...string) NewNode { return NewNode{name, addrs} }

func TestSetupValidate(t *testing.T) {
	resolves := func(name string) bool { return !strings.Contains(name, "nosuch") }
	two := []NewNode{node("a", "10.0.0.1"), node("b", "10.0.0.2")}
	for _, tc := range []struct {
		name  string
		setup Setup
		force bool
		want  string
	}{
		{"good", Setup{Name: "c", Nodes: two}, false, ""},
		{"no address", Setup{Name: "c", Nodes: []NewNode{node("a")}}, false,
			"Error: At least 1 and at most 8 addresses must be specified for a node, 0 addresses specified for node 'a'"},
		{"unresolvable", Setup{Name: "c", Nodes: []NewNode{node("a", "nosuch")}}, false,
			"Error: Unable to resolve addresses: 'nosuch', use --force to override"},
		{"forced", Setup{Name: "c", Nodes: []NewNode{node("a", "nosuch")}}, true,
			"Warning: Unable to resolve addresses: 'nosuch'"},
		{"names", Setup{Name: "c", Nodes: []NewNode{node("a", "10.0.0.1"), node("a", "10.0.0.2")}}, false,
			"Error: Node names must be unique, duplicate names: 'a'"},
		{"addresses", Setup{Name: "c", Nodes: []NewNode{node("a", "10.0.0.1"), node("b", "10.0.0.1")}}, false,
			"Error: Node addresses must be unique, duplicate addresses: '10.0.0.1'"},
		{"counts", Setup{Name: "c", Nodes: []NewNode{node("a", "10.0.0.1"), node("b", "10.0.0.2", "10.1.0.2")}}, false,
			"Error: All nodes must have the same number of addresses; node 'a' has 1 address; node 'b' has 2 addresses"},
		{"families", Setup{Name: "c", Nodes: []NewNode{node("a", "10.0.0.1"), node("b", "fd00::1")}}, false,
			"Error: Using both IPv4 and IPv6 on one link is not allowed; please, use either IPv4 or IPv6 on link(s): '0'"},
		{"wrong family", Setup{Name: "c", Nodes: []NewNode{node("a", "fd00::1")}, TransportOp: map[string]string{"ip_version": "ipv4"}}, false,
			"Error: Address 'fd00::1' cannot be used in link '0' because the link uses IPv4 addresses"},
		{"transport", Setup{Name: "c", Nodes: two, Transport: "tcp"}, false,
			"Error: 'tcp' is not a valid transport value, use 'knet', 'udp', 'udpu'"},
		{"udp", Setup{Name: "c", Nodes: two, Transport: "udp", Crypto: map[string]string{"hash": "md5"}}, false,
			"Error: The udp/udpu transport does not support 'crypto' options, use 'knet' transport"},
		{"injection", Setup{Name: "c", Nodes: two, Totem: map[string]string{"token": "1\n}"}}, false,
			"Error: token cannot contain {}\\n\\r characters\nError: '1\n}' is not a valid token value, use a non-negative integer"},
		{"cipher", Setup{Name: "c", Nodes: two, Crypto: map[string]string{"cipher": "aes128"}}, false,
			"Error: If crypto option 'cipher' is enabled, crypto option 'hash' must be enabled as well"},
		{"ping", Setup{Name: "c", Nodes: two, Links: []map[string]string{{"ping_interval": "5"}}}, false,
			"Error: If link option 'ping_interval' is specified, link option 'ping_timeout' must be specified as well"},
		{"links", Setup{Name: "c", Nodes: two, Links: []map[string]string{{"linknumber": "1"}, {"mcastport": "1"}}}, false,
			"Error: Cannot set options for non-existent link '1', existing links: '0'\n" +
				"Error: Cannot specify options for more links (2) than how many is defined by number of addresses per node (1)"},
		{"name", Setup{Name: "two words", Nodes: two}, false,
			"Error: Chosen cluster name 'two words' will prevent mounting GFS2 volumes in the cluster, use at most 32 of " +
				"a-z A-Z 0-9 _- characters; you may safely override this if you do not intend to use GFS2, use --force to override"},
	} {
		t.Run(tc.name, func(t *testing.T) {
			if diff := cmp.Diff(tc.want, texts(tc.setup.Validate(resolves, tc.force))); diff != "" {
				t.Error(diff)
			}
		})
	}
}

func TestSetup_CreatesLinks(t *testing.T) {
	s := Setup{Name: "c", Nodes: []NewNode{node("a", "10.0.0.1", "10.1.0.1", "10.2.0.1")}, Links: []map[string]string{
		{"linknumber": "2", "link_priority": "100"}, {"mcastport": "6000"}}}
	links := s.Create().LinkOptions()
	want := map[int]map[string]string{
		0: {"linknumber": "0", "mcastport": "6000"},
		2: {"linknumber": "2", "link_priority": "100"}}
	if diff := cmp.Diff(want, links); diff != "" {
		t.Error(diff)
	}
}

func TestUpdate(t *testing.T) {
	c := parse(t, twoNodes)
	u := Update{Totem: map[string]string{"token": "5000"}, Crypto: map[string]string{"hash": ""}}
	if got := texts(u.Validate(c)); !strings.Contains(got, "crypto option 'hash' must be enabled") {
		t.Errorf("Validate() = %q, want an error about the hash option", got)
	}
	u.Crypto = nil
	if l := u.Validate(c); l.Failed() {
		t.Fatal(texts(l))
	}
	u.Apply(c)
	if got := c.Timing(true).Token; got != 5*time.Second {
		t.Errorf("token = %v, want 5s", got)
	}
	Update{Totem: map[string]string{"token": ""}}.Apply(c)
	if !bytes.Equal(c.Bytes(), []byte(twoNodes)) {
		t.Errorf("removing the option did not restore the file:\n%s", c.Bytes())
	}
	if !(Update{Transport: map[string]string{"ip_version": "ipv6"}}).NeedsStop(c) {
		t.Error("NeedsStop() for ip_version = false, want true")
	}
}

func TestQuorumOptions(t *testing.T) {
	c := parse(t, twoNodes)
	options := map[string]string{"auto_tie_breaker": "1", "wait_for_all": "1"}
	if l := ValidateQuorum(c, options); l.Failed() {
		t.Fatal(texts(l))
	}
	c.SetQuorumOptions(options)
	if c.Quorum().TwoNode {
		t.Error("auto_tie_breaker did not disable two_node")
	}
	if got, want := c.QuorumText(), "Options:\n  auto_tie_breaker: 1\n  wait_for_all: 1\n"; got != want {
		t.Errorf("QuorumText() = %q, want %q", got, want)
	}
}

// A manually edited file may set both options. two_node must then be ignored, or both partitions would be quorate.
func TestQuorum_AutoTieBreakerOverridesTwoNode(t *testing.T) {
	both := strings.Replace(twoNodes, "two_node: 1", "two_node: 1\n    auto_tie_breaker: 1", 1)
	if q := parse(t, both).Quorum(); q.TwoNode || !q.AutoTieBreaker || !q.WaitForAll {
		t.Errorf("Quorum() = %+v, want AutoTieBreaker and WaitForAll without TwoNode", q)
	}
	if q := parse(t, twoNodes).Quorum(); !q.TwoNode {
		t.Errorf("Quorum() without auto_tie_breaker = %+v, want TwoNode", q)
	}
}

func TestNewKeyAndUUID(t *testing.T) {
	if _, err := NewKey(strings.NewReader("short")); err == nil {
		t.Error("NewKey() with too few random bytes succeeded, want an error")
	}
	key, err := NewKey(strings.NewReader(strings.Repeat("x", 300)))
	if err != nil || len(key) != KeySize {
		t.Errorf("NewKey() = %d bytes, %v, want KeySize bytes", len(key), err)
	}
	uuid, err := NewUUID(strings.NewReader(strings.Repeat("x", 16)))
	if err != nil || len(uuid) != 32 || uuid[12] != '4' {
		t.Errorf("NewUUID() = %q, %v, want 32 digits of a version 4 UUID", uuid, err)
	}
}

func TestShow(t *testing.T) {
	c := parse(t, twoNodes)
	want := "pcs cluster setup my_cluster \\\n  node1 addr=node1 \\\n  node2 addr=node2 \\\n  transport \\\n  knet \\\n    " +
		"crypto \\\n      cipher=aes256 \\\n      hash=sha256\n"
	if diff := cmp.Diff(want, c.Command(func(word string) string { return word })); diff != "" {
		t.Error(diff)
	}
	if !strings.HasSuffix(c.JSON(), `"links_options": {}, "quorum_options": {}, "quorum_device": null}`+"\n") {
		t.Errorf("JSON() = %s, want it to end with empty link, quorum and device options", c.JSON())
	}
	if got := jsonString("a\"\u00e9\U0001F600"); got != `"a\"\u00e9\ud83d\ude00"` {
		t.Errorf("jsonString() = %s, want non-ASCII characters escaped", got)
	}
}

// The Ansible role ha_cluster exports these objects as lists, so their order is visible.
func TestJSON_KeepsFileOrder(t *testing.T) {
	c := parse(t, `totem {
    interface {
        linknumber: 1
        knet_transport: udp
        knet_link_priority: 3
    }
    interface {
        mcastport: 5406
    }
}
quorum {
    device {
        votes: 1
        timeout: 9000
        model: net
        net {
            host: a
            algorithm: lms
            host: b
        }
        heuristics {
            mode: on
            exec_up: /bin/true
        }
    }
}
`)
	for _, want := range []string{
		`"links_options": {"1": {"linknumber": "1", "transport": "udp", "link_priority": "3"}, "0": {"mcastport": "5406", "linknumber": "0"}}`,
		`"model_options": {"host": "b", "algorithm": "lms"}`,
		`"generic_options": {"votes": "1", "timeout": "9000"}`,
		`"heuristics_options": {"mode": "on", "exec_up": "/bin/true"}`,
	} {
		if got := c.JSON(); !strings.Contains(got, want) {
			t.Errorf("JSON() = %s, want it to contain %s", got, want)
		}
	}
}
