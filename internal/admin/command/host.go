package command

import (
	"cmp"
	"context"
	"net"
	"net/netip"
	"strconv"
	"strings"

	"gpcs/internal/admin/command/param"
	"gpcs/internal/admin/rollout"
	"gpcs/internal/auth"
	"gpcs/internal/conf"
)

// AuthenticateHost obtains a token from a host and stores it in known-hosts on all nodes of this node's cluster.
type AuthenticateHost struct {
	Host           string
	Address        string // "ADDRESS" or "ADDRESS:PORT"; optional
	User, Password string
}

// Run implements Change.
func (r AuthenticateHost) Run(ctx context.Context, env Env) error {
	dest, err := ParseHostAddress(cmp.Or(r.Address, r.Host))
	if err != nil {
		return err
	}
	login := rollout.Login{Hosts: map[string]auth.Host{r.Host: {Dests: []auth.Dest{dest}}}, Order: []string{r.Host},
		User: r.User, Password: r.Password}
	return env.RunRollout(ctx, func(e *rollout.Env) (*rollout.Plan, error) { return e.PlanLogIn(LocalCluster(env), login), nil })
}

// AffectsResources implements NodeChange.
func (AuthenticateHost) AffectsResources() bool { return false }

var _ = declare(plain, func(r *AuthenticateHost) Descriptor {
	return Descriptor{
		// The command line omits the credentials, for which the CLI prompts.
		Print: func() Line { return pcs("host", "auth", r.Host).pair("addr", r.Address) },
		API: []API{endpoint("host.auth", auth.Full, hostNameParam(&r.Host),
			param.Text("address", &r.Address).Optional().Help("ADDRESS or ADDRESS:PORT. The default is the host name."),
			param.ID("password", &r.Password).Label("Password of hacluster"), set(&r.User, auth.Superuser))},
	}
})

func hostNameParam(field *string) param.Param {
	return param.ID("host_name", field).Help("The name by which the cluster knows the host.")
}

// LocalCluster returns this node's corosync.conf, or nil if the file is missing, is invalid or lists no nodes.
func LocalCluster(env Env) *conf.Corosync {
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

// ParseHostAddress parses ADDRESS[:PORT]. An IPv6 address with a port must be in brackets.
func ParseHostAddress(s string) (auth.Dest, error) {
	if ip, err := netip.ParseAddr(s); err == nil {
		return auth.Dest{Addr: ip.String(), Port: auth.DefaultPort}, nil
	}
	host, port, err := net.SplitHostPort(s)
	if err != nil {
		return auth.Dest{Addr: strings.Trim(s, "[]"), Port: auth.DefaultPort}, nil
	}
	n, err := strconv.Atoi(port)
	if err != nil || n < 1 || n > 65535 {
		return auth.Dest{}, Errorf("INVALID_HOST_ADDRESS", nil, "Invalid port number in address '%s', use 1..65535", s)
	}
	return auth.Dest{Addr: host, Port: n}, nil
}
