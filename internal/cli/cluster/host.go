package cluster

import (
	"context"
	"encoding/base64"
	"errors"
	"strings"

	"gpcs/internal/admin/command"
	"gpcs/internal/admin/command/grammar"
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
	return subcommand.Group(subcommand.Spec{Use: "host", Summary: "Manage the hosts that this node can send commands to."},
		subcommand.New(subcommand.Spec{
			Use:     "auth (<host name> [addr=<address>[:<port>]])... [-u <username>] [-p <password>]",
			Summary: "Log in to hosts and store their tokens.",
			Details: "The address defaults to the host name. The command pins each host's TLS certificate. " +
				"Later connections accept only that certificate or a renewal of it.",
			Options:    opt.List{opt.Username, opt.Password, opt.RequestTimeout, opt.Token},
			Examples:   []string{"node1 node2 -u hacluster", "node3 addr=192.0.2.13:2224"},
			Permission: subcommand.Full,
			Delegate:   subcommand.ToDaemon,
			Run:        hostAuth,
		}),
		subcommand.New(subcommand.Spec{
			Use:        "deauth [<host name>]...",
			Summary:    "Delete the stored tokens of the named hosts, or of all hosts.",
			Options:    opt.List{opt.RequestTimeout},
			Examples:   []string{"node3"},
			Permission: subcommand.Full,
			Delegate:   subcommand.ToDaemon,
			Run:        hostDeauth,
		}),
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

func hostAuth(ctx context.Context, c *console.Call) error {
	if len(c.Args) == 0 {
		return console.Fail("No host specified")
	}
	hosts, order, err := parseHosts(c.Args)
	if err != nil {
		return err
	}
	if file, given := c.Value("--token"); given {
		token, err := readToken(file)
		if err != nil {
			return err
		}
		for name, h := range hosts {
			h.Token = token
			hosts[name] = h
		}
		return changeHosts(ctx, c, hosts, nil)
	}
	user, password, err := c.Credentials(ctx)
	if err != nil {
		return err
	}
	return authenticate(ctx, c, hosts, order, user, password)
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

// parseHosts parses "NAME [addr=ADDRESS[:PORT]] ...". order has the host names in command-line order.
func parseHosts(args []string) (hosts map[string]auth.Host, order []string, err error) {
	groups, order, err := groupArgsByName(args, "host name")
	if err != nil {
		return nil, nil, err
	}
	hosts = map[string]auth.Host{}
	for _, name := range order {
		options, err := grammar.ParsePairs(groups[name])
		if err != nil {
			return nil, nil, err
		}
		address := name
		for _, o := range options {
			if o.Name != "addr" {
				return nil, nil, console.Fail("Unknown options %s for host '%s'", o.Name, name)
			}
			address = o.Value
		}
		dest, err := command.ParseHostAddress(address)
		if err != nil {
			return nil, nil, err
		}
		hosts[name] = auth.Host{Dests: []auth.Dest{dest}}
	}
	return hosts, order, nil
}

// groupArgsByName splits "NAME k=v k=v NAME ..." into the options of each name. label describes the names in error
// messages.
func groupArgsByName(args []string, label string) (groups map[string][]string, order []string, err error) {
	groups = map[string][]string{}
	for _, w := range args {
		if strings.Contains(w, "=") {
			if len(order) == 0 {
				return nil, nil, console.Fail("Invalid character '=' in %s '%s'", label, w)
			}
			last := order[len(order)-1]
			groups[last] = append(groups[last], w)
			continue
		}
		if _, duplicate := groups[w]; duplicate {
			return nil, nil, console.Fail("%s '%s' defined multiple times", strings.ToUpper(label[:1])+label[1:], w)
		}
		groups[w] = []string{}
		order = append(order, w)
	}
	return groups, order, nil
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
