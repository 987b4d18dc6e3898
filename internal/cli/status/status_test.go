package status

import (
	"context"
	"io"
	"net"
	"os"
	"slices"
	"testing"
	"time"

	"gpcs/internal/api"
	"gpcs/internal/auth"
	"gpcs/internal/base/paths"
	"gpcs/internal/cli/console"
)

// A daemon that accepts connections but never responds must be reported as offline when the timeout expires.
func TestQueryDaemons_UnresponsivePeerIsOffline(t *testing.T) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close()
	root := paths.Root(t.TempDir())
	addr := listener.Addr().(*net.TCPAddr)
	known := auth.KnownHosts{Hosts: map[string]auth.Host{
		"mute": {Dests: []auth.Dest{{Addr: addr.IP.String(), Port: addr.Port}}, Token: "t"},
	}}
	if err := os.MkdirAll(root.PcsdDir(), 0o755); err != nil {
		t.Fatal(err)
	}
	if err := known.Save(root.KnownHosts()); err != nil {
		t.Fatal(err)
	}
	cmdline, err := console.ParseCommandLine(nil)
	if err != nil {
		t.Fatal(err)
	}
	c := &console.Call{Env: console.Env{Root: root, Stdout: io.Discard, Stderr: io.Discard}, CommandLine: cmdline}
	defer c.CloseConnections()
	ctx, cancel := context.WithTimeout(t.Context(), 50*time.Millisecond)
	defer cancel()
	if got := queryDaemons(ctx, c, []string{"mute"}); len(got) != 1 || got[0] != (DaemonStatus{Node: "mute", State: daemonOffline}) {
		t.Errorf("queryDaemons() = %v, want one offline node", got)
	}
}

// The warnings cover a failed link whose peer is still reachable over another link, and a node that is not a
// member although its daemon is reachable.
func TestLinkWarnings(t *testing.T) {
	l := &console.StatusSource{State: twoLinkState()}
	want := []string{"Link 1 to node n2 (10.1.0.2) is down; the cluster is using its other links",
		"Node n3 is not in the cluster, but its daemon is reachable from at least one node. Run 'corosync-cfgtool -s' on all nodes to find the links that are down"}
	if got := linkWarnings(l); !slices.Equal(got, want) {
		t.Errorf("linkWarnings() = %q, want %q", got, want)
	}
	l.State.View.Members[2].ReachedBy, l.State.View.Members[2].UnreachedBy = []string{"n2"}, []string{"n1"}
	want[1] = "Node n3 is not in the cluster, because it is unreachable from n1, although it is reachable from n2. Run 'pcs doctor' to find the network fault"
	if got := linkWarnings(l); !slices.Equal(got, want) {
		t.Errorf("linkWarnings() = %q, want %q", got, want)
	}
	l.State.Links[1].Up, l.State.View.Members[2].Seen, l.State.View.Members[2].ReachedBy = true, false, nil
	if got := linkWarnings(l); len(got) > 0 {
		t.Errorf("linkWarnings() = %q with no link down, want none", got)
	}
}

func TestLinkSection(t *testing.T) {
	state := twoLinkState()
	state.Links[0].RTTus, state.Links[3].Up = 150, true
	const want = `
Links:
  to n2, link 0 (10.0.0.2): up, in use, round trip 0.15 ms
  to n2, link 1 (10.1.0.2): down
  to n3, link 0 (10.0.0.3): down
  to n3, link 1 (10.1.0.3): up, spare
`
	if got := linkSection(state); got != want {
		t.Errorf("linkSection() = %s, want %s", got, want)
	}
	if got := linkSection(api.State{}); got != "" {
		t.Errorf("linkSection() = %q without peers, want nothing", got)
	}
}

// twoLinkState returns the state of node n1 in a three-node cluster. Its second link to n2 is down, and n3 is lost.
func twoLinkState() api.State {
	return api.State{NodeID: 1, Running: true, Addresses: []string{"10.0.0.1", "10.1.0.1"}, View: api.View{Members: []api.Member{
		{ID: 1, Name: "n1", Online: true}, {ID: 2, Name: "n2", Online: true}, {ID: 3, Name: "n3", Seen: true}}},
		Links: []api.Link{{Number: 0, Peer: 2, Up: true, Used: true, Address: "10.0.0.2"}, {Number: 1, Peer: 2, Address: "10.1.0.2"},
			{Number: 0, Peer: 3, Address: "10.0.0.3"}, {Number: 1, Peer: 3, Address: "10.1.0.3"}}}
}
