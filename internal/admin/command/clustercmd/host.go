package clustercmd

import (
	"context"
	"net"
	"net/netip"
	"strconv"
	"strings"

	"gpcs/internal/admin/command"
	"gpcs/internal/admin/command/grammar"
	"gpcs/internal/admin/command/opt"
	"gpcs/internal/admin/command/param"
	"gpcs/internal/admin/rollout"
	"gpcs/internal/auth"
	"gpcs/internal/base/report"
	"gpcs/internal/conf"
)

// AuthenticateHosts obtains tokens from hosts and stores them in known-hosts on all nodes of this node's cluster.
type AuthenticateHosts struct {
	Hosts          []Host
	User, Password string
}

// Host is a host to log in to.
type Host struct {
	Name    string
	Address *string // "ADDRESS" or "ADDRESS:PORT"; nil selects Name
}

// NewHost returns a host. An empty address selects the default.
func NewHost(name, address string) Host {
	if address == "" {
		return Host{Name: name}
	}
	return Host{name, &address}
}

func (h Host) destination() (auth.Dest, error) {
	if h.Address == nil {
		return parseHostAddress(h.Name)
	}
	return parseHostAddress(*h.Address)
}

// Login returns the hosts' destinations and the credentials.
func (r AuthenticateHosts) Login() (rollout.Login, error) {
	login := rollout.Login{Hosts: map[string]auth.Host{}, User: r.User, Password: r.Password}
	for _, h := range r.Hosts {
		dest, err := h.destination()
		if err != nil {
			return login, err
		}
		login.Hosts[h.Name], login.Order = auth.Host{Dests: []auth.Dest{dest}}, append(login.Order, h.Name)
	}
	return login, nil
}

// Run implements Change.
func (r AuthenticateHosts) Run(ctx context.Context, env command.Env) error {
	login, err := r.Login()
	if err != nil {
		return err
	}
	return env.RunRollout(ctx, func(e *rollout.Env) (*rollout.Plan, error) { return e.PlanLogIn(LocalCluster(env), login), nil })
}

// AffectsResources implements NodeChange.
func (AuthenticateHosts) AffectsResources() bool { return false }

var _ = command.Declare(command.Plain, func(r *AuthenticateHosts) command.Descriptor {
	var name, address string
	return command.Descriptor{
		Name:    "host auth",
		Usage:   "(<host name> [addr=<address>[:<port>]])... [-u <username>] [-p <password>]",
		Summary: "Log in to hosts and store their tokens.",
		Details: "The address defaults to the host name. The command pins each host's TLS certificate. " +
			"Later connections accept only that certificate or a renewal of it.",
		Examples:   []string{"node1 node2 -u hacluster", "node3 addr=192.0.2.13:2224"},
		Permission: auth.Full, Plan: command.PlanNodes, Delegate: command.ToDaemon,
		// The front end reads the credentials or prompts for them, so they are never printed.
		Syntax: command.Syntax{command.Irregular(1, r.parse, r.print),
			command.Accepts(opt.Username, opt.Password, opt.RequestTimeout, opt.Token)},
		WrongCount: "No host specified",
		API: []command.API{command.NewAPI("host.auth", auth.Full, command.HostNameParam(&name),
			param.Text("address", &address).Optional().Help("ADDRESS or ADDRESS:PORT. The default is the host name."),
			param.ID("password", &r.Password).Label("Password of hacluster"), command.SetParam(&r.User, auth.Superuser),
			param.Implicit(func(*param.Values) { r.Hosts = []Host{NewHost(name, address)} }))},
	}
})

func (r *AuthenticateHosts) parse(_ context.Context, in *command.Input) error {
	groups, order, err := groupArgsByName(in.Args, "host name")
	if err != nil {
		return err
	}
	for _, name := range order {
		options, err := grammar.ParsePairs(groups[name])
		if err != nil {
			return err
		}
		host := Host{Name: name}
		for _, o := range options {
			if o.Name != "addr" {
				return grammar.Fail("Unknown options %s for host '%s'", o.Name, name)
			}
			host.Address = &o.Value
		}
		if _, err := host.destination(); err != nil {
			return err
		}
		r.Hosts = append(r.Hosts, host)
	}
	return nil
}

func (r *AuthenticateHosts) print(l command.Line) command.Line {
	for _, h := range r.Hosts {
		if l = l.Arg(h.Name); h.Address != nil {
			l = l.Arg("addr=" + *h.Address)
		}
	}
	return l
}

// groupArgsByName splits "NAME k=v k=v NAME ..." into the options of each name. label describes the names in error
// messages.
func groupArgsByName(args []string, label string) (groups map[string][]string, order []string, err error) {
	groups = map[string][]string{}
	for _, w := range args {
		if strings.Contains(w, "=") {
			if len(order) == 0 {
				return nil, nil, grammar.Fail("Invalid character '=' in %s '%s'", label, w)
			}
			last := order[len(order)-1]
			groups[last] = append(groups[last], w)
			continue
		}
		if _, duplicate := groups[w]; duplicate {
			return nil, nil, grammar.Fail("%s '%s' defined multiple times", report.Capitalize(label), w)
		}
		groups[w] = []string{}
		order = append(order, w)
	}
	return groups, order, nil
}

// LocalCluster returns this node's corosync.conf, or nil if the file is missing, is invalid or lists no nodes.
func LocalCluster(env command.Env) *conf.Corosync {
	_, data, err := env.CorosyncConfFile()
	if err != nil {
		return nil
	}
	cluster, err := conf.ParseCorosync(data)
	if err != nil || len(cluster.NodeNames()) == 0 {
		return nil
	}
	return cluster
}

// parseHostAddress parses ADDRESS[:PORT]. An IPv6 address with a port must be in brackets.
func parseHostAddress(s string) (auth.Dest, error) {
	if ip, err := netip.ParseAddr(s); err == nil {
		return auth.Dest{Addr: ip.String(), Port: auth.DefaultPort}, nil
	}
	host, port, err := net.SplitHostPort(s)
	if err != nil {
		return auth.Dest{Addr: strings.Trim(s, "[]"), Port: auth.DefaultPort}, nil
	}
	n, err := strconv.Atoi(port)
	if err != nil || n < 1 || n > 65535 {
		return auth.Dest{}, command.Errorf("INVALID_HOST_ADDRESS", nil, "Invalid port number in address '%s', use 1..65535", s)
	}
	return auth.Dest{Addr: host, Port: n}, nil
}
