package clustercmd

import (
	"context"

	"gpcs/internal/admin/command"
	"gpcs/internal/admin/command/grammar"
	"gpcs/internal/admin/command/param"
	"gpcs/internal/admin/rollout"
	"gpcs/internal/api/client"
	"gpcs/internal/auth"
	"gpcs/internal/base/report"
	"gpcs/internal/cluster/qnetd/certs"
)

// The requests in this file are for programs that set up one host at a time, such as the Ansible role ha_cluster.

// CheckQnetdCertificate checks whether this node has a certificate for a cluster from a qnetd server.
type CheckQnetdCertificate struct{ Host, Cluster string }

// Query implements Query. The result is a bool.
func (r CheckQnetdCertificate) Query(ctx context.Context, env command.Env) (any, error) {
	return r.Present(ctx, env)
}

var _ = command.Declare(command.Plain, func(r *CheckQnetdCertificate) command.Descriptor {
	return qnetdCommand(&r.Host, &r.Cluster, command.Descriptor{
		Name:     "quorum device check_local_qnetd_certs",
		Summary:  "Check whether this node has the cluster's certificate for a qnetd server.",
		ReadOnly: true,
		API: []command.API{command.NewAPI("quorum.device_net_certificate_check_local", auth.Read,
			param.ID("qnetd_host", &r.Host), param.ID("cluster_name", &r.Cluster))},
	})
})

// qnetdCommand completes the descriptor of a hidden command whose arguments are a qnetd server and a cluster name.
func qnetdCommand(host, cluster *string, d command.Descriptor) command.Descriptor {
	d.Usage, d.Permission, d.Hidden = "<qnetd host> <cluster name>", auth.Super, true
	d.WrongCount = "Expected arguments: <qnetd_host> <cluster_name>"
	d.Syntax = command.Syntax{command.RejectEmptyArgs(grammar.MessageError(d.WrongCount)), command.Arg(host), command.Arg(cluster)}
	return d
}

// Present reports whether the certificate exists.
func (r CheckQnetdCertificate) Present(ctx context.Context, env command.Env) (bool, error) {
	e, server, err := qnetdServer(env, r.Host)
	if err != nil {
		return false, err
	}
	ca, err := e.QnetdCA(ctx, server)
	if err != nil {
		return false, err
	}
	present, err := certs.Node(env.RootDir().QdeviceStore()).Matches(ca, r.Cluster)
	return present, certificateError("QDEVICE_CERTIFICATE_READ_ERROR", "Unable to read quorum device certificate", err)
}

// SetUpQnetdCertificate obtains a certificate for a cluster from a qnetd server and stores it on this node.
// It is a Query because it cannot be previewed.
type SetUpQnetdCertificate struct{ Host, Cluster string }

// Query implements Query. The result is nil.
func (r SetUpQnetdCertificate) Query(ctx context.Context, env command.Env) (any, error) {
	e, server, err := qnetdServer(env, r.Host)
	if err != nil {
		return nil, err
	}
	certificate, err := e.RequestCertificate(ctx, server, r.Cluster)
	if err != nil {
		return nil, err
	}
	store := certs.Node(env.RootDir().QdeviceStore())
	if err := store.Init(certificate.CA); err != nil {
		return nil, certificateError("QDEVICE_INITIALIZATION_ERROR", "Unable to initialize quorum device 'net'", err)
	}
	return nil, certificateError("QDEVICE_CERTIFICATE_IMPORT_ERROR", "Unable to import quorum device certificate",
		store.Import(certificate.Own))
}

var _ = command.Declare(command.Plain, func(r *SetUpQnetdCertificate) command.Descriptor {
	return qnetdCommand(&r.Host, &r.Cluster, command.Descriptor{
		Name:    "quorum device setup_local_qnetd_certs",
		Summary: "Get a certificate from a qnetd server for this node only.",
		Exempt:  command.Exemptions{Plan: "it stores only a certificate on this node", History: "it stores only a certificate on this node"},
		API: []command.API{command.NewAPI("quorum.device_net_certificate_setup_local", auth.Write,
			param.ID("qnetd_host", &r.Host), param.ID("cluster_name", &r.Cluster))},
	})
})

func qnetdServer(env command.Env, host string) (*rollout.Env, *client.Target, error) {
	e, err := env.Rollout()
	if err != nil {
		return nil, nil, err
	}
	server, unknown := e.QnetdServer(host)
	return e, server, e.Conclude(unknown)
}

// certificateError wraps err in an Error, and returns nil if err is nil.
func certificateError(code, problem string, err error) error {
	if err == nil {
		return nil
	}
	return command.Errorf(code, report.Payload{"reason": err.Error()}, "%s: %v", problem, err)
}
