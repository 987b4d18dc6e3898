package corosync

import (
	"strings"
	"testing"

	"gpcs/internal/api"
	"gpcs/internal/cli/console"
	"gpcs/internal/cli/tools/tool"
)

// The expected output has the format of corosync-cfgtool 3.1.7.
func TestCfgtool_PrintsLinksLikeCorosync(t *testing.T) {
	for name, tc := range map[string]struct {
		given []string
		print func(*tool.Invocation)
		want  string
	}{
		"status": {nil, func(c *tool.Invocation) { printLinks(c, twoLinkState()) }, "Local node ID 1, transport knet\n" +
			"LINK ID 0 udp\n\taddr\t= 10.0.0.1\n\tstatus:\n\t\tnodeid:          1:\tlocalhost\n\t\tnodeid:          2:\tconnected\n" +
			"\t\tnodeid:          3:\tdisconnected\n" +
			"LINK ID 1 udp\n\taddr\t= 10.1.0.1\n\tstatus:\n\t\tnodeid:          1:\tlocalhost\n\t\tnodeid:          2:\tdisconnected\n" +
			"\t\tnodeid:          3:\tdisconnected\n"},
		"brief": {[]string{"-b"}, func(c *tool.Invocation) { printLinks(c, twoLinkState()) }, "Local node ID 1, transport knet\n" +
			"LINK ID 0 udp\n\taddr\t= 10.0.0.1\n\tstatus\t= n31\nLINK ID 1 udp\n\taddr\t= 10.1.0.1\n\tstatus\t= n11\n"},
		"nodes": {nil, func(c *tool.Invocation) { printPeers(c, twoLinkState()) }, "Local node ID 1, transport knet\n" +
			"nodeid: 2 reachable\n   LINK: 0 udp (10.0.0.1->10.0.0.2) enabled connected mtu: 1397\n   LINK: 1 udp (10.1.0.1->10.1.0.2) enabled mtu: 1397\n\n"},
	} {
		var out strings.Builder
		c := &tool.Invocation{Call: &console.Call{Env: console.Env{Stdout: &out}}, Argv: tc.given}
		if err := c.Parse("brief|b"); err != nil {
			t.Fatal(err)
		}
		if tc.print(c); out.String() != tc.want {
			t.Errorf("%s: output =\n%s\nwant\n%s", name, out.String(), tc.want)
		}
	}
}

// twoLinkState returns the state of n1 in a three-node cluster. Its second link to n2 is down, and n3 is lost.
func twoLinkState() api.State {
	return api.State{NodeID: 1, Running: true, Addresses: []string{"10.0.0.1", "10.1.0.1"}, View: api.View{Members: []api.Member{
		{ID: 1, Name: "n1", Online: true}, {ID: 2, Name: "n2", Online: true}, {ID: 3, Name: "n3", Seen: true}}},
		Links: []api.Link{{Number: 0, Peer: 2, Up: true, Used: true, Address: "10.0.0.2"}, {Number: 1, Peer: 2, Address: "10.1.0.2"},
			{Number: 0, Peer: 3, Address: "10.0.0.3"}, {Number: 1, Peer: 3, Address: "10.1.0.3"}}}
}
