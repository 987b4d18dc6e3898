package rollout

import (
	"context"
	"encoding/base64"
	"net/url"
	"slices"
	"strings"

	"gpcs/internal/api/client"
	"gpcs/internal/auth"
	"gpcs/internal/base/report"
	"gpcs/internal/cluster/qnetd/certs"
	"gpcs/internal/conf"
)

// QnetdServer looks up the qnetd server in known-hosts by name or address. If the host is unknown, it returns nil and
// an error report.
func (e *Env) QnetdServer(host string) (*client.Target, report.List) {
	name := host
	if _, known := e.Known.Hosts[name]; !known {
		for n, h := range e.Known.Hosts {
			if slices.ContainsFunc(h.Dests, func(d auth.Dest) bool { return d.Addr == host }) {
				name = n
			}
		}
	}
	targets, reports := e.Members([]string{name}, false)
	if len(targets) == 0 {
		return nil, reports[:1]
	}
	return targets[0], nil
}

// QdeviceCertificate holds a cluster's credentials for a qnetd server. CA is the certificate that nodes use to verify
// the server. Own is the cluster's client certificate and key in PKCS#12 format.
type QdeviceCertificate struct{ CA, Own []byte }

// newCertificateRequest is a variable so that tests can reuse a key.
var newCertificateRequest = certs.NewRequest

// RequestCertificate obtains a client certificate for a cluster from its qnetd server.
func (e *Env) RequestCertificate(ctx context.Context, server *client.Target, cluster string) (c QdeviceCertificate, err error) {
	if c.CA, err = e.QnetdCA(ctx, server); err != nil {
		return c, err
	}
	request, key, err := newCertificateRequest(cluster)
	if err != nil {
		return c, err
	}
	signed, err := e.callQnetd(ctx, server, "qdevice_net_sign_node_certificate",
		url.Values{"certificate_request": {encodeBase64(request)}, "cluster_name": {cluster}})
	if err != nil {
		return c, err
	}
	if c.Own, err = certs.NewBag(signed, key, c.CA); err != nil {
		return c, e.Conclude(invalidResponse(server.Name))
	}
	return c, nil
}

// QnetdCA fetches the CA certificate of a qnetd server.
func (e *Env) QnetdCA(ctx context.Context, server *client.Target) ([]byte, error) {
	return e.callQnetd(ctx, server, "qdevice_net_get_ca_certificate", nil)
}

func (e *Env) callQnetd(ctx context.Context, server *client.Target, command string, form url.Values) ([]byte, error) {
	text, err := server.Remote(ctx, command, form)
	if err != nil {
		return nil, e.Conclude(report.List{CallFailed(err)})
	}
	data, err := base64.StdEncoding.DecodeString(strings.Join(strings.Fields(text), ""))
	if err != nil {
		return nil, e.Conclude(invalidResponse(server.Name))
	}
	return data, nil
}

func encodeBase64(data []byte) string { return base64.StdEncoding.EncodeToString(data) }

var certificateSetupStarted = report.NewInfo("QDEVICE_CERTIFICATE_DISTRIBUTION_STARTED", "Setting up qdevice certificates on nodes...")

// certificateStep returns the step that installs a new qdevice certificate on the nodes. On rollback, the nodes get the
// previous certificate of this node.
func (g *group) certificateStep(server *client.Target, cluster string) Step {
	var before *QdeviceCertificate
	started := false
	return g.step("store the qdevice certificate issued by "+server.Name, func(ctx context.Context) error {
		g.Report(certificateSetupStarted)
		c, err := g.RequestCertificate(ctx, server, cluster)
		if err != nil {
			return err
		}
		if ca, own, err := certs.Node(g.Root.QdeviceStore()).Files(); err == nil {
			before = &QdeviceCertificate{ca, own}
		}
		started = true
		return g.storeCertificate(ctx, c)
	}, func(ctx context.Context) {
		if started {
			g.restoreCertificate(ctx, before)
		}
	})
}

// restoreCertificate installs the previous certificate on the nodes. If before is nil, it removes their certificate.
func (g *group) restoreCertificate(ctx context.Context, before *QdeviceCertificate) {
	client.Each(ctx, g.targets, func(ctx context.Context, t *client.Target) (string, error) {
		if before == nil {
			return t.Remote(ctx, "qdevice_net_client_destroy", nil)
		}
		if text, err := t.Remote(ctx, initCertificateStore, before.caForm()); err != nil {
			return text, err
		}
		return t.Remote(ctx, importCertificate, before.certificateForm())
	}, func(t *client.Target, _ string, err error) {
		switch {
		case err == nil:
			g.info("%s: qdevice certificate restored", t.Name)
		case before == nil:
			g.Report(report.NewError("", t.Name+": unable to remove the qdevice certificate ("+reasonOf(t, err)+"). It is harmless. "+
				"To remove it, run 'pcs qdevice net-client destroy' on that node"))
		default:
			g.Report(report.NewError("", t.Name+": unable to restore the previous qdevice certificate ("+reasonOf(t, err)+
				"). The node may have the new certificate. The running cluster is not affected. When the node is reachable, "+
				"run 'pcs quorum device setup_local_qnetd_certs QNETD_HOST CLUSTER' on it"))
		}
	})
}

// The pcsd commands that reset a node's certificate store and import a certificate into it.
const (
	initCertificateStore = "qdevice_net_client_init_certificate_storage"
	importCertificate    = "qdevice_net_client_import_certificate"
)

func (c QdeviceCertificate) caForm() url.Values {
	return url.Values{"ca_certificate": {encodeBase64(c.CA)}}
}
func (c QdeviceCertificate) certificateForm() url.Values {
	return url.Values{"certificate": {encodeBase64(c.Own)}}
}

func (g *group) storeCertificate(ctx context.Context, c QdeviceCertificate) error {
	if err := g.all(ctx, initCertificateStore, c.caForm(), nil); err != nil {
		return err
	}
	return g.all(ctx, importCertificate, c.certificateForm(), func(node, _ string) report.List {
		return report.List{report.NewInfo("QDEVICE_CERTIFICATE_ACCEPTED_BY_NODE", node+": Succeeded")}
	})
}

// shareCertificate copies the cluster's qdevice certificate to new nodes. If this node has no certificate, it requests
// one from the qnetd server.
func (g *group) shareCertificate(ctx context.Context, cluster *conf.Corosync) error {
	g.Report(certificateSetupStarted)
	store := certs.Node(g.Root.QdeviceStore())
	if err := store.Adopt(ctx); err != nil {
		g.Report(report.NewWarning("QDEVICE_CERTIFICATE_READ_ERROR", "Unable to read quorum device certificate: "+err.Error()))
	}
	if ca, own, err := store.Files(); err == nil {
		return g.storeCertificate(ctx, QdeviceCertificate{ca, own})
	}
	server, unknown := g.QnetdServer(cluster.Device().ModelOpts["host"])
	if err := g.Conclude(unknown); err != nil {
		return err
	}
	c, err := g.RequestCertificate(ctx, server, cluster.ClusterName())
	if err != nil {
		return err
	}
	return g.storeCertificate(ctx, c)
}

func (g *group) removeCertificate(ctx context.Context) error {
	g.Report(report.NewInfo("QDEVICE_CERTIFICATE_REMOVAL_STARTED", "Removing qdevice certificates from nodes..."))
	return g.all(ctx, "qdevice_net_client_destroy", nil, func(node, _ string) report.List {
		return report.List{report.NewInfo("QDEVICE_CERTIFICATE_REMOVED_FROM_NODE", node+": Succeeded")}
	})
}
