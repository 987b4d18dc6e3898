package cluster

import (
	"context"
	"encoding/base64"
	"errors"
	"strings"

	"gpcs/internal/admin/command"
	"gpcs/internal/admin/command/opt"
	"gpcs/internal/admin/rollout"
	"gpcs/internal/auth"
	"gpcs/internal/base/bounded"
	"gpcs/internal/cli/console"
	"gpcs/internal/cli/subcommand"
	"gpcs/internal/conf"
)

// NewHost returns the command group "pcs host".
func NewHost() *subcommand.Command {
	return subcommand.Group(command.Descriptor{Name: "host", Summary: "Manage the hosts that this node can send commands to."},
		subcommand.New(command.Descriptor{
			Name:       "host deauth",
			Usage:      "[<host name>]...",
			Summary:    "Delete the stored tokens of the named hosts, or of all hosts.",
			Syntax:     command.Options(opt.RequestTimeout),
			Examples:   []string{"node3"},
			Permission: auth.Full,
			Delegate:   command.ToDaemon,
		}, hostDeauth),
	)
}

// changeHosts adds and removes known-hosts entries on this node. If this node is in a cluster, it also sends the change
// to the other cluster nodes.
func changeHosts(ctx context.Context, c *console.Call, add map[string]auth.Host, remove []string) error {
	nodes, err := c.Rollout()
	if err != nil {
		return err
	}
	return nodes.ChangeHosts(ctx, clusterSharingTokens(c), add, remove)
}

// clusterSharingTokens returns the cluster whose nodes must receive changes to known-hosts. It returns nil if the
// changes apply only to this node.
func clusterSharingTokens(c *console.Call) *conf.Corosync {
	if c.KeepTokensLocal {
		return nil
	}
	return command.LocalCluster(c)
}

var _ = subcommand.FrontEnd(hostAuth)

func hostAuth(ctx context.Context, c *console.Call, r command.AuthenticateHosts) error {
	login, err := r.Login()
	if err != nil {
		return err
	}
	if file, given := c.Value("--token"); given {
		token, err := readToken(file)
		if err != nil {
			return err
		}
		for name, h := range login.Hosts {
			h.Token = token
			login.Hosts[name] = h
		}
		return changeHosts(ctx, c, login.Hosts, nil)
	}
	user, password, err := c.Credentials(ctx)
	if err != nil {
		return err
	}
	return authenticate(ctx, c, login.Hosts, login.Order, user, password)
}

// authenticate logs in to hosts and saves their tokens on this node and on the other nodes of its cluster.
func authenticate(ctx context.Context, c *console.Call, hosts map[string]auth.Host, order []string, user, password string) error {
	nodes, err := c.Rollout()
	if err != nil {
		return err
	}
	err = nodes.LogIn(ctx, clusterSharingTokens(c), rollout.Login{Hosts: hosts, Order: order, User: user, Password: password})
	if errors.Is(err, rollout.ErrFailed) {
		return console.ExitError{Code: 1} // pcs prints no summary here
	}
	return err
}

// readToken reads a token from a file and returns it in base64, the encoding in which pcs stores it.
func readToken(file string) (string, error) {
	data, err := bounded.ReadFile(file, bounded.SmallFile)
	switch {
	case err != nil:
		return "", console.Fail("Unable to read file '%s': %v", file, err)
	case len(data) == 0:
		return "", console.Fail("File '%s' is empty", file)
	case len(data) > 256:
		return "", console.Fail("Maximal token size of 256 bytes exceeded")
	}
	return base64.StdEncoding.EncodeToString(data), nil
}

func hostDeauth(ctx context.Context, c *console.Call) error {
	known, err := c.KnownHosts()
	if err != nil {
		return err
	}
	remove := c.Args
	if len(remove) == 0 {
		remove = known.Names()
	}
	var missing []string
	for _, name := range remove {
		if _, ok := known.Hosts[name]; !ok {
			missing = append(missing, name)
		}
	}
	if len(missing) < len(remove) {
		err = changeHosts(ctx, c, nil, remove)
	}
	if len(missing) > 0 {
		return errors.Join(console.Fail("Following hosts were not found: '%s'", strings.Join(missing, "', '")), err)
	}
	return err
}
