package library

import (
	"context"
	"encoding/base64"
	"strings"
	"time"

	"gpcs/internal/admin/command"
	"gpcs/internal/auth"
	"gpcs/internal/base/paths"
	"gpcs/internal/cluster/qnetd/certs"
)

// qdeviceCommands returns the commands for the certificates with which clusters authenticate to qnetd servers.
func qdeviceCommands() []Command {
	return append(inV1(auth.Full, []Command{
		{Name: "qdevice.client_net_import_certificate", Params: "certificate", direct: importCertificate},
		{Name: "qdevice.qdevice_net_sign_certificate_request", Need: auth.Write, Params: "certificate_request cluster_name", direct: signCertificate},
	}), []Command{
		{Name: "quorum.device_net_certificate_check_local", Need: auth.Read, Params: "qnetd_host cluster_name", decode: func(p *params) command.Request {
			return command.CheckQnetdCertificate{Host: p.id("qnetd_host"), Cluster: p.id("cluster_name")}
		}},
		{Name: "quorum.device_net_certificate_setup_local", Need: auth.Write, Params: "qnetd_host cluster_name", decode: func(p *params) command.Request {
			return command.SetUpQnetdCertificate{Host: p.id("qnetd_host"), Cluster: p.id("cluster_name")}
		}},
	}...)
}

func importCertificate(_ context.Context, root paths.Root, p *params) (any, error) {
	file, err := DecodeBase64(p.text("certificate"))
	if err == nil {
		err = certs.Node(root.QdeviceStore()).Import(file)
	}
	return nil, command.CertificateError("QDEVICE_CERTIFICATE_IMPORT_ERROR", "Unable to import quorum device certificate", err)
}

func signCertificate(_ context.Context, root paths.Root, p *params) (any, error) {
	request, err := DecodeBase64(p.text("certificate_request"))
	var cert []byte
	if err == nil {
		cert, err = certs.Store(root.QnetdStore()).Sign(request, p.text("cluster_name"), time.Now())
	}
	return base64.StdEncoding.EncodeToString(cert),
		command.CertificateError("QDEVICE_CERTIFICATE_SIGN_ERROR", "Unable to sign quorum device certificate", err)
}

// DecodeBase64 decodes base64 that may contain white space.
func DecodeBase64(text string) ([]byte, error) {
	return base64.StdEncoding.DecodeString(strings.Join(strings.Fields(text), ""))
}
