package library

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

// qdeviceCommands returns the commands for the certificates with which clusters authenticate to qnetd servers.
func qdeviceCommands() []Command {
	return []Command{
		localCommand(command.API{Name: "qdevice.client_net_import_certificate", Need: auth.Full}, importCertificate),
		localCommand(command.API{Name: "qdevice.qdevice_net_sign_certificate_request", Need: auth.Write}, signCertificate),
	}
}

func importCertificate() localCall {
	var text string
	return localCall{
		params: []param.Param{param.Text("certificate", &text).Untyped()},
		direct: func(_ context.Context, root paths.Root) (any, error) {
			file, err := DecodeBase64(text)
			if err == nil {
				err = certs.Node(root.QdeviceStore()).Import(file)
			}
			return nil, command.CertificateError("QDEVICE_CERTIFICATE_IMPORT_ERROR",
				"Unable to import quorum device certificate", err)
		},
	}
}

func signCertificate() localCall {
	var text, cluster string
	return localCall{
		params: []param.Param{param.Text("certificate_request", &text).Untyped(),
			param.Text("cluster_name", &cluster).Untyped()},
		direct: func(_ context.Context, root paths.Root) (any, error) {
			request, err := DecodeBase64(text)
			var cert []byte
			if err == nil {
				cert, err = certs.Store(root.QnetdStore()).Sign(request, cluster, time.Now())
			}
			return base64.StdEncoding.EncodeToString(cert),
				command.CertificateError("QDEVICE_CERTIFICATE_SIGN_ERROR", "Unable to sign quorum device certificate", err)
		},
	}
}

// DecodeBase64 decodes base64 that may contain white space.
func DecodeBase64(text string) ([]byte, error) {
	return base64.StdEncoding.DecodeString(strings.Join(strings.Fields(text), ""))
}
