package e2e

import (
	"regexp"
	"strings"
	"testing"

	"gpcs/internal/sandbox"
	"gpcs/test/internal/failover"
)

// lastNodeCommand is the last command of the transcript that concerns adding and removing nodes.
const lastNodeCommand = "pcs cluster node remove node1"

// nondeterministic matches the output that depends on the order of responses or on a random number.
var nondeterministic = []struct {
	pattern *regexp.Regexp
	with    string
}{
	{regexp.MustCompile(`node\d: Corosync configuration reloaded`), "N: Corosync configuration reloaded"},
	{regexp.MustCompile(`cluster_uuid: .*`), "cluster_uuid: U"},
	{regexp.MustCompile(`Current DC: node\d`), "Current DC: N"},
	{regexp.MustCompile(`Started node\d`), "Started N"},
	// pcs 0.12 omits the heading of an empty section.
	{regexp.MustCompile(`^Options:$`), ""},
	// gpcs shows a node as soon as it is added, even if it has never started.
	{regexp.MustCompile(`[23] nodes configured`), "some nodes configured"},
	{regexp.MustCompile(`\n  \* OFFLINE: \[ node3 \]`), ""},
}

func maskNondeterministic(text string) string {
	for _, v := range nondeterministic {
		text = v.pattern.ReplaceAllString(text, v.with)
	}
	return text
}

// A third node is added to a two-node cluster and removed again. The output must match the transcript of the real
// stack.
func TestNodeAdd_MatchesTranscript(t *testing.T) {
	slowTier(t)
	steps := readTranscript(t, "tutorial-9-nodes.txt")
	c := newNodes(t, 3)
	for _, line := range []string{
		"pcs host auth node1 node2 -u hacluster -p " + sandbox.Password,
		"pcs cluster setup my_cluster node1 node2 --start --enable --wait=60",
		"pcs property set stonith-enabled=false no-quorum-policy=ignore",
		"pcs resource create virtual_ip ocf:heartbeat:IPaddr2 ip=" + failover.VIP + " cidr_netmask=24 op monitor interval=30s",
		"pcs resource create web_server ocf:heartbeat:nginx configfile=/etc/nginx/nginx.conf op monitor timeout=20s interval=10s",
		"pcs constraint colocation add web_server with virtual_ip INFINITY",
		"pcs constraint order virtual_ip then web_server",
	} {
		sh(t, c, "node1", line)
	}
	sh(t, c, "node3", "pcs host auth node3 -u hacluster -p "+sandbox.Password+" && pcs cluster setup other node3 --start --wait=60")
	activeNode(t, c)
	for _, want := range steps {
		for i, word := range want.Argv {
			want.Argv[i] = strings.ReplaceAll(word, "Secret.123", sandbox.Password)
		}
		if want.line() == "pcs status" {
			awaitIdle(t, c)
		}
		compareWithTranscript(t, c, want, maskNondeterministic)
		if want.line() == lastNodeCommand {
			return
		}
	}
	t.Error("the transcript lacks the command " + lastNodeCommand)
}

// awaitIdle waits until the web site responds and all running nodes are idle.
func awaitIdle(t *testing.T, c *failover.Cluster) {
	t.Helper()
	activeNode(t, c)
	for _, node := range c.Nodes() {
		if state, err := c.State(node); err != nil || !state.Running {
			continue
		}
		if err := c.AwaitIdle(node, stepTimeout); err != nil {
			t.Fatal(err)
		}
	}
}
