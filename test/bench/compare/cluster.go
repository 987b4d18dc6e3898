package main

import (
	"errors"
	"fmt"
	"path/filepath"
	"time"

	"gpcs/internal/sandbox"
	"gpcs/test/internal/failover"
	"gpcs/test/testutil/wait"
)

// timeout is the maximum time to wait for a cluster to reach an expected state.
const timeout = 90 * time.Second

// setup describes a cluster. Its fields form the name of a cell in the results table.
type setup struct {
	stack, token, fencing string
}

const (
	stackGPCS       = "gpcs"
	stackPacemaker  = "pacemaker"
	stackKeepalived = "keepalived"
	stackPatroni    = "patroni"
	stackRelease    = "release" // an earlier release of gpcs

	stackPatroniShortest = "patroni-shortest" // Patroni with the shortest timeouts that it permits

	tokenDefault = "default"
	tokenLong    = "long" // the 30 s that cloud providers recommend

	unfenced       = "unfenced"
	fencingAgent   = "agent"   // the installed fence_ipmilan
	fencingBuiltin = "builtin" // the IPMI client in gpcsd
)

// stack operates one high-availability product on the nodes of a cluster.
type stack interface {
	// create configures and starts the product on all nodes, with the web site.
	create(c *cluster) error
	// join starts the product on a node that has booted again.
	join(c *cluster, node string) error
	// checkSettled returns nil if all nodes have joined and the product has nothing left to do.
	checkSettled(c *cluster) error
	// drain moves the web site off a node, and undrain allows it to run there again.
	drain(c *cluster, node string) error
	undrain(c *cluster, node string) error
}

var stacks = map[string]stack{stackGPCS: gpcs{}, stackRelease: gpcs{}, stackPacemaker: pacemaker{}, stackKeepalived: keepalived{}}

// cluster is a sandbox in which one stack runs the web site or the database.
type cluster struct {
	*failover.Cluster
	setup
	product stack // nil for Patroni, which cannot run the web site
	// checkInterval is the interval of the check that the virtual IP follows, or 0 if there is no check.
	checkInterval time.Duration
}

// withCluster creates a cluster, calls measure once it has settled, and removes it. bin contains the gpcs programs; the
// other stacks ignore it.
func (b *benchmark) withCluster(s setup, bin string, measure func(*cluster) error) error {
	return b.withCheckedCluster(s, 0, bin, measure)
}

// withCheckedCluster is like withCluster, but the virtual IP follows a check with the given interval, unless that is 0.
func (b *benchmark) withCheckedCluster(s setup, interval time.Duration, bin string,
	measure func(*cluster) error) error {
	return b.withNodes(s, bin, func(c *cluster) error {
		c.checkInterval = interval
		if err := c.onAllNodes(installCheck); err != nil {
			return err
		}
		if err := c.product.create(c); err != nil {
			return fmt.Errorf("create the cluster: %w", err)
		}
		if err := c.awaitSettled(); err != nil {
			return err
		}
		return measure(c)
	})
}

// withNodes boots the nodes for a cluster, calls use, and removes them.
func (b *benchmark) withNodes(s setup, bin string, use func(*cluster) error) (err error) {
	options := sandbox.Options{
		Name: b.sandboxes.NewName(), Nodes: b.nodes, Root: b.root, BMC: s.hasBMC(), Executable: filepath.Join(b.bin, "gpcs"),
	}
	c := &cluster{setup: s, product: stacks[s.stack]}
	if s.isPair() {
		options.Nodes, options.Watchdog = 3, s.stack == stackGPCS
	}
	if c.product == (gpcs{}) {
		options.BinDir = bin
	}
	if c.Cluster, err = failover.Up(options); err != nil {
		return err
	}
	if s.isPair() {
		c.QnetdNode = failover.Witness
	}
	defer func() { err = errors.Join(err, c.Down()) }()
	if err := c.onAllNodes(disableSBD + " && " + prepareNode); err != nil {
		return err
	}
	return use(c)
}

// disableSBD runs once on each node, because Debian enables SBD when its package is installed.
const disableSBD = "rm -f /etc/systemd/system/*/sbd*.service"

// prepareNode is the script that runs on each node after each boot. It hides the host's load average, which includes
// other nodes and earlier measurements, because gpcs and Pacemaker run fewer actions at once if the load is high.
const prepareNode = `echo '0.10 0.10 0.10 1/100 100' >/run/loadavg && mount --bind /run/loadavg /proc/loadavg`

// run runs a shell script on a node.
func (c *cluster) run(node, script string) error {
	_, err := c.Sh(node, script)
	return err
}

func (c *cluster) onAllNodes(script string) error {
	for _, node := range c.Nodes() {
		if err := c.run(node, script); err != nil {
			return err
		}
	}
	return nil
}

// background returns a shell command that starts a daemon.
func background(command string) string {
	return "{ setsid " + command + " >/dev/null 2>&1 </dev/null & }"
}

// awaitSettled waits until the product has settled and the web site responds. It polls slowly, because other clusters
// may be measuring.
func (c *cluster) awaitSettled() error {
	err := wait.Poll(timeout, 500*time.Millisecond, func() error {
		if err := c.product.checkSettled(c); err != nil {
			return err
		}
		return failover.Get(c.Client, failover.VIP).Err
	})
	if err != nil {
		return fmt.Errorf("the cluster has not settled after %v: %w", timeout, err)
	}
	return nil
}
