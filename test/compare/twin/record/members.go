package record

import (
	"context"
	"os"
	"slices"

	"gpcs/internal/sandbox"
	"gpcs/test/compare/twin/sequence"
)

// addNode adds a node, and starts it after the step's duration. gpcs runs "pcs cluster node add". The real pcsd needs
// systemd, so the test itself does what that command does on the real stack.
func (c *cluster) addNode(ctx context.Context, step sequence.Step) (err error) {
	c.members = step.Members
	if c.stack.isGpcs() {
		err = c.runNodeCommand(ctx, step, "add", step.Node, "addr="+sandbox.Address(nodeID(step.Node)))
	} else {
		err = c.distributeConfiguration(ctx, step)
	}
	if err != nil {
		return err
	}
	if err := sleep(ctx, step.Duration); err != nil {
		return err
	}
	return c.startServices(ctx, step.Node)
}

// removeNode runs "pcs cluster node remove" on gpcs, and does what that command does on the real stack.
func (c *cluster) removeNode(ctx context.Context, step sequence.Step) error {
	defer func() { c.members = step.Members }()
	if c.stack.isGpcs() {
		c.setState(step.Node, stopped)
		return c.runNodeCommand(ctx, step, "remove", step.Node)
	}
	if err := c.stopServices(ctx, step.Node); err != nil {
		return err
	}
	if err := c.runScript(ctx, step.Node, "destroy"); err != nil {
		return err
	}
	if err := c.distributeConfiguration(ctx, step); err != nil {
		return err
	}
	_, err := c.output(ctx, step.Members[0], "crm_node", "--force", "--remove", step.Node)
	return err
}

// runNodeCommand authenticates all hosts, and runs "pcs cluster node" with the given arguments.
func (c *cluster) runNodeCommand(ctx context.Context, step sequence.Step, args ...string) error {
	if err := c.authenticate(ctx, step.Members[0], c.seq.Nodes()); err != nil {
		return err
	}
	_, err := c.output(ctx, step.Members[0], append([]string{"pcs", "cluster", "node"}, args...)...)
	return err
}

// authenticate runs "pcs host auth" for hosts on a gpcs node.
func (c *cluster) authenticate(ctx context.Context, node string, hosts []string) error {
	_, err := c.output(ctx, node, slices.Concat([]string{"pcs", "host", "auth", "-u", "hacluster", "-p", sandbox.Password}, hosts)...)
	return err
}

// distributeConfiguration installs the step's corosync.conf on all its members, and reloads it.
func (c *cluster) distributeConfiguration(ctx context.Context, step sequence.Step) error {
	if err := os.WriteFile(c.path("corosync.conf"), []byte(corosyncConf(step.Members, step.Token, c.seq.Qnetd)), 0o644); err != nil {
		return err
	}
	for _, node := range step.Members {
		if err := c.runScript(ctx, node, "configure"); err != nil {
			return err
		}
	}
	_, err := c.output(ctx, step.Members[0], "corosync-cfgtool", "-R")
	return err
}
