package clustercmd

import (
	"context"
	"encoding/base64"
	"strings"
	"time"

	"gpcs/internal/admin/command"
	"gpcs/internal/admin/command/param"
	"gpcs/internal/auth"
	"gpcs/internal/base/paths"
	"gpcs/internal/cluster/qnetd/certs"
)

// The requests in this file handle the certificates with which clusters authenticate to qnetd servers.

// ImportCertificate stores the certificate of a cluster on this node.
type ImportCertificate struct {
	Certificate string // base64
}

// Call implements DaemonCall.
func (r ImportCertificate) Call(_ context.Context, root paths.Root) (any, error) {
	file, err := DecodeBase64(r.Certificate)
	if err == nil {
		err = certs.Node(root.QdeviceStore()).Import(file)
	}
	return nil, certificateError("QDEVICE_CERTIFICATE_IMPORT_ERROR", "Unable to import quorum device certificate", err)
}

var _ = command.Declare(command.Plain, func(r *ImportCertificate) command.Descriptor {
	return command.Descriptor{API: []command.API{command.NewAPI("qdevice.client_net_import_certificate", auth.Full,
		param.Text("certificate", &r.Certificate).Untyped()).RunInDaemon()}}
})

// SignCertificate signs the certificate request of a cluster on this qnetd server.
type SignCertificate struct {
	Request string // base64
	Cluster string
}

// Call implements DaemonCall. The result is the certificate in base64.
func (r SignCertificate) Call(_ context.Context, root paths.Root) (any, error) {
	request, err := DecodeBase64(r.Request)
	var cert []byte
	if err == nil {
		cert, err = certs.Store(root.QnetdStore()).Sign(request, r.Cluster, time.Now())
	}
	return base64.StdEncoding.EncodeToString(cert),
		certificateError("QDEVICE_CERTIFICATE_SIGN_ERROR", "Unable to sign quorum device certificate", err)
}

var _ = command.Declare(command.Plain, func(r *SignCertificate) command.Descriptor {
	return command.Descriptor{API: []command.API{command.NewAPI("qdevice.qdevice_net_sign_certificate_request", auth.Write,
		param.Text("certificate_request", &r.Request).Untyped(),
		param.Text("cluster_name", &r.Cluster).Untyped()).RunInDaemon()}}
})

// DecodeBase64 decodes base64 that may contain white space.
func DecodeBase64(text string) ([]byte, error) {
	return base64.StdEncoding.DecodeString(strings.Join(strings.Fields(text), ""))
}
