package console

import (
	"context"
	"errors"
	"os"

	"gpcs/internal/admin/rollout"
	"gpcs/internal/api"
	"gpcs/internal/api/client"
	"gpcs/internal/auth"
	"gpcs/internal/base/bounded"
	"gpcs/internal/cib"
	"gpcs/internal/conf"
	"gpcs/internal/conf/ignored"
)

// KnownHosts reads the known-hosts file, which only root can access.
func (c *Call) KnownHosts() (auth.KnownHosts, error) {
	known, err := auth.LoadKnownHosts(c.Root.KnownHosts())
	switch {
	case errors.Is(err, os.ErrPermission):
		return known, Fail("the tokens for other nodes are in %s, which only root can read. Run the command as root", c.Root.KnownHosts())
	case err != nil:
		return known, Fail("Unable to read known-hosts: %v", err)
	}
	return known, nil
}

// Rollout returns the environment for an operation on several nodes, configured from the command line.
func (c *Call) Rollout() (*rollout.Env, error) {
	known, err := c.KnownHosts()
	if err != nil {
		return nil, err
	}
	peers, err := c.Daemons()
	if err != nil {
		return nil, err
	}
	return &rollout.Env{Root: c.Root, Peers: peers, Known: known, Report: c.Report, Force: c.Has("--force"), SkipOffline: c.Has("--skip-offline")}, nil
}

// RunRollout calls plan to build a rollout plan and runs the result. In a dry run, it stores the rollout plan in c.Plan
// instead of running it.
func (c *Call) RunRollout(ctx context.Context, plan func(*rollout.Env) (*rollout.Plan, error)) error {
	if c.Plan != nil && c.Plan.File {
		return nil // a dry run on a file has no nodes to contact
	}
	nodes, err := c.Rollout()
	if err != nil {
		return err
	}
	p, err := plan(nodes)
	if err != nil {
		return err
	}
	if c.Plan != nil {
		c.Plan.Work = p
		c.Report(p.Done...)
		return nil
	}
	if c.BeforeRollout != nil {
		c.BeforeRollout()
	}
	return c.recorded(ctx, api.CommandRecord{Stops: p.Stops, Starts: p.Starts, IsOrderly: p.IsOrderly}, func() error { return p.Run(ctx) })
}

// Targets returns a client for the daemon of each named node. As in pcs, a node that is not in known-hosts is contacted
// by its name and without a token.
func (c *Call) Targets(names []string) ([]*client.Target, error) {
	nodes, err := c.Rollout()
	if err != nil {
		return nil, err
	}
	var targets []*client.Target
	for _, n := range names {
		targets = append(targets, nodes.Peers.Host(n, nodes.Known.Hosts[n]))
	}
	return targets, nil
}

// ClusterNodes returns the names of the nodes in corosync.conf. In a dry run on a file, it returns the cluster nodes in
// the CIB.
func (c *Call) ClusterNodes() ([]string, error) {
	if c.Plan != nil && c.Plan.File {
		return cib.ClusterNodeNames(c.Plan.Doc), nil
	}
	conf, err := c.CorosyncConf()
	if err != nil {
		return nil, err
	}
	names := conf.NodeNames()
	if len(names) == 0 {
		return nil, Fail("No nodes found in corosync.conf")
	}
	return names, nil
}

// CorosyncConfFile returns the name and the content of the --corosync_conf file, or by default of this node's
// corosync.conf.
func (c *Call) CorosyncConfFile() (name string, data []byte, err error) {
	name, given := c.Value("--corosync_conf")
	if !given {
		name = c.Root.CorosyncConf()
	}
	data, err = bounded.ReadFile(name, bounded.SmallFile)
	return name, data, err
}

// CorosyncConf reads and parses the file that CorosyncConfFile selects. Its errors are worded as in the older commands
// of pcs.
func (c *Call) CorosyncConf() (*conf.Corosync, error) {
	name, data, err := c.CorosyncConfFile()
	switch {
	case errors.Is(err, os.ErrNotExist):
		return nil, Fail("Unable to read %s: No such file or directory", name)
	case err != nil:
		return nil, Fail("Unable to read %s: %v", name, err)
	}
	parsed, err := conf.ParseCorosync(data)
	if err != nil {
		return nil, Fail("Unable to parse %s: %v", name, err)
	}
	return parsed, nil
}

// OptionsWithoutEffect returns the options in the CIB and in corosync.conf that gpcs ignores. It omits options that
// tools write automatically. cluster may be nil.
func OptionsWithoutEffect(doc *cib.Document, cluster *conf.Corosync) []ignored.Finding {
	found := ignored.InCIB(doc)
	if cluster != nil {
		found = append(found, ignored.InConf(cluster)...)
	}
	return ignored.Unusual(found)
}
