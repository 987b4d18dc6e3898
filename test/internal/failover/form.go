package failover

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"time"

	"gpcs/internal/sandbox"
)

// setupTimeout is how long a cluster may take to form, and the tutorial's web site to respond.
const setupTimeout = time.Minute

// Layout describes a cluster. The zero value makes all nodes members, with the default settings.
type Layout struct {
	// Members lists the cluster nodes. The default is Nodes. The other hosts are authenticated too.
	Members []string
	// Options holds more arguments for "pcs cluster setup", such as "totem token=5000".
	Options string
	// HasQuorumDevice is true if QnetdNode is to run a qnetd server, which the cluster uses with ffsplit.
	HasQuorumDevice bool
	// BeforeStart lists commands that need a configured cluster that has not started, such as "pcs stonith sbd enable".
	BeforeStart []string
}

func (c *Cluster) members(l Layout) []string {
	if l.Members == nil {
		return c.Nodes()
	}
	return l.Members
}

// AuthCommand returns the command that authenticates pcs to hosts.
func AuthCommand(hosts ...string) string {
	return "pcs host auth " + strings.Join(hosts, " ") + " -u hacluster -p " + sandbox.Password
}

// Configure creates a cluster, but does not start it. Its commands run on node1.
func (c *Cluster) Configure(l Layout) error {
	hosts := c.Nodes()
	lines := []string{strings.TrimSpace("pcs cluster setup my_cluster " + strings.Join(c.members(l), " ") + " " + l.Options)}
	if l.HasQuorumDevice {
		if err := c.SetUpQnetd(c.QnetdNode); err != nil {
			return err
		}
		hosts = append(hosts, c.QnetdNode)
		lines = append(lines, "pcs quorum device add model net algorithm=ffsplit host="+c.QnetdNode)
	}
	return c.runQuietly(slices.Concat([]string{AuthCommand(hosts...)}, lines, l.BeforeStart)...)
}

// Form creates, starts and enables a cluster without fencing, and waits until its members are online.
func (c *Cluster) Form(l Layout) error {
	if err := c.Configure(l); err != nil {
		return err
	}
	if err := c.runQuietly("pcs cluster start --all", "pcs cluster enable --all", "pcs property set stonith-enabled=false"); err != nil {
		return err
	}
	return c.AwaitOnline(setupTimeout, c.members(l)...)
}

// Witness is the host that FormPair makes the witness.
const Witness = "node3"

// FormPair creates the cluster of docs/start/guide.md on three hosts with watchdogs. options holds more arguments for
// "pcs cluster protect". A booted node does not wait for SBD_DELAY_START, so boot a lost node only after the takeover.
func (c *Cluster) FormPair(options string) error {
	c.QnetdNode = Witness
	if err := c.Form(Layout{}); err != nil {
		return err
	}
	err := c.runQuietly("pcs cluster protect --yes --witness " + Witness + " -u hacluster -p " + sandbox.Password + " " + options)
	for _, node := range c.Nodes() {
		if err == nil {
			_, err = c.Sh(node, "sed -i 's/^SBD_DELAY_START=.*/SBD_DELAY_START=no/' /etc/*/sbd")
		}
	}
	return err
}

// Peer returns the other member of a cluster of two nodes.
func (c *Cluster) Peer(node string) string { return c.Nodes()[1-slices.Index(c.Nodes(), node)] }

// SetUpQnetd creates the certificates of a qnetd server on a node, and starts the server.
func (c *Cluster) SetUpQnetd(node string) error {
	if _, err := c.Sh(node, "pcs qdevice setup model net"); err != nil {
		return err
	}
	return c.StartQnetd(node)
}

// StartQnetd starts the qnetd server on a node, and waits until it responds. The sandbox's init does not start it at boot.
func (c *Cluster) StartQnetd(node string) error {
	_, err := c.Sh(node, "setsid gpcsd qnetd >>/var/log/qnetd.log 2>&1 </dev/null & "+
		"until corosync-qnetd-tool -s >/dev/null 2>&1; do sleep 0.1; done")
	return err
}

// BMCCommand returns the command that creates the fence_ipmilan device of a node. more holds additional device parameters.
func (c *Cluster) BMCCommand(node string, more ...string) string {
	address := sandbox.BMCAddress(slices.Index(c.Sandbox.Nodes(), node) + 1)
	return strings.Join(append([]string{"pcs stonith create fence-" + node, "fence_ipmilan", "ip=" + address, "lanplus=1",
		"username=" + sandbox.BMCUser, "password=" + sandbox.BMCPassword, "pcmk_host_list=" + node}, more...), " ")
}

// FenceByBMC creates a fence_ipmilan device for each node of a sandbox with BMCs, and enables fencing. Fencing of the
// preferred node is postponed by delay. more holds additional device parameters.
func (c *Cluster) FenceByBMC(preferred, delay string, more ...string) error {
	var lines []string
	for _, node := range c.Nodes() {
		create := c.BMCCommand(node, more...)
		if node == preferred {
			create += " pcmk_delay_base=" + delay
		}
		lines = append(lines, create, "pcs constraint location fence-"+node+" avoids "+node)
	}
	if err := c.runQuietly(append(lines, "pcs property set stonith-enabled=true no-quorum-policy=stop")...); err != nil {
		return err
	}
	return c.AwaitSettled(setupTimeout)
}

// Tutorial forms a cluster of all nodes, and then calls Resources.
func (c *Cluster) Tutorial() error {
	if err := c.Form(Layout{}); err != nil {
		return err
	}
	return c.Resources()
}

// Resources creates the tutorial's resources and waits until the web site responds.
func (c *Cluster) Resources() error {
	lines := []string{
		"pcs resource create virtual_ip ocf:heartbeat:IPaddr2 ip=" + VIP + " cidr_netmask=24 op monitor interval=30s",
		"pcs resource create web_server ocf:heartbeat:nginx configfile=/etc/nginx/nginx.conf op monitor timeout=20s interval=10s",
		"pcs constraint colocation add web_server with virtual_ip INFINITY",
		"pcs constraint order virtual_ip then web_server",
	}
	if len(c.Nodes()) == 2 && c.QnetdNode == "" {
		lines = append(lines, "pcs property set no-quorum-policy=ignore")
	}
	if err := c.runQuietly(lines...); err != nil {
		return err
	}
	if _, err := c.AwaitSite(setupTimeout); err != nil {
		return err
	}
	return c.AwaitSettled(setupTimeout)
}

// runQuietly runs commands on node1. If one fails, the error includes its output.
func (c *Cluster) runQuietly(lines ...string) error {
	for _, line := range lines {
		var output bytes.Buffer
		if err := c.Type(&output, "node1", line); err != nil {
			return fmt.Errorf("%w\n%s", err, output.String())
		}
	}
	return nil
}
