package cluster

import (
	"cmp"
	"context"
	"encoding/base64"
	"errors"
	"strings"

	"gpcs/internal/admin/command"
	"gpcs/internal/admin/command/clustercmd"
	"gpcs/internal/admin/rollout"
	"gpcs/internal/auth"
	"gpcs/internal/base/bounded"
	"gpcs/internal/cli/console"
	"gpcs/internal/cli/subcommand"
	"gpcs/internal/conf"
)

// NewHost returns the command group "pcs host".
func NewHost() *subcommand.Command {
	return subcommand.Group(command.Descriptor{Name: "host", Summary: "Manage the hosts that this node can send commands to."})
}

// storeHosts adds known-hosts entries on this node. If this node is in a cluster, it also sends the file to the other
// cluster nodes.
func storeHosts(ctx context.Context, c *console.Call, add map[string]auth.Host) error {
	nodes, err := c.Rollout()
	if err != nil {
		return err
	}
	cluster := clusterSharingTokens(c)
	return c.RunStep(ctx, "store the tokens", clustercmd.NodesSharingTokens(cluster), func() error {
		return nodes.ChangeHosts(ctx, cluster, add, nil)
	})
}

// clusterSharingTokens returns the cluster whose nodes must receive changes to known-hosts. It returns nil if the
// changes apply only to this node.
func clusterSharingTokens(c *console.Call) *conf.Corosync {
	if c.KeepTokensLocal {
		return nil
	}
	return clustercmd.LocalCluster(c)
}

var _ = subcommand.FrontEnd(hostAuth)

func hostAuth(ctx context.Context, c *console.Call, r clustercmd.AuthenticateHosts) error {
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
		return storeHosts(ctx, c, login.Hosts)
	}
	user, password, err := credentials(ctx, c)
	if err != nil {
		return err
	}
	return authenticate(ctx, c, login.Hosts, login.Order, user, password)
}

// credentials returns the user name and the password for a login. A dry run needs neither, so it does not prompt.
func credentials(ctx context.Context, c *console.Call) (user, password string, err error) {
	if c.DryRun() {
		return "", "", nil
	}
	return c.Credentials(ctx)
}

// authenticate logs in to hosts and saves their tokens on this node and on the other nodes of its cluster.
func authenticate(ctx context.Context, c *console.Call, hosts map[string]auth.Host, order []string, user, password string) error {
	nodes, err := c.Rollout()
	if err != nil {
		return err
	}
	cluster := clusterSharingTokens(c)
	storedOn := cmp.Or(strings.Join(clustercmd.NodesSharingTokens(cluster), ", "), "this node")
	err = c.RunStep(ctx, "log in, and store the token and the certificate's fingerprint on "+storedOn, order, func() error {
		return nodes.LogIn(ctx, cluster, rollout.Login{Hosts: hosts, Order: order, User: user, Password: password})
	})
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
