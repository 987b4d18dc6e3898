package pcsd

import (
	"encoding/base64"
	"errors"
	"time"

	"gpcs/internal/admin/command/clustercmd"
	"gpcs/internal/cluster/qnetd/certs"
)

// This file has the two endpoints that "pcs quorum device add" calls on the qnetd host. Certificates and certificate
// requests are sent as base64.

func (s *Server) qnetdCA(Call) Response {
	ca, err := certs.Store(s.Root.QnetdStore()).CA()
	if err != nil {
		return Failure("Unable to read the certificate of the quorum device: " + err.Error())
	}
	return Success(base64.StdEncoding.EncodeToString(ca))
}

func (s *Server) qnetdSign(c Call) Response {
	cluster := c.Form.Get("cluster_name")
	request, err := clustercmd.DecodeBase64(c.Form.Get("certificate_request"))
	switch {
	case len(request) == 0 && err == nil:
		return Failure("no certificate request")
	case err != nil:
		return Failure("the certificate request is not valid base64")
	case cluster == "":
		return Failure("no cluster name")
	}
	cert, err := certs.Store(s.Root.QnetdStore()).Sign(request, cluster, time.Now())
	if err != nil {
		text := "Unable to sign the certificate: " + err.Error()
		if !errors.Is(err, certs.ErrRequest) {
			s.Log.Error("failed to sign qnetd client certificate", "cluster", cluster, "err", err)
		}
		return Failure(text)
	}
	s.Log.Info("qnetd client certificate signed", "cluster", cluster, "user", c.User.Name, "from", c.RemoteAddr)
	return Success(base64.StdEncoding.EncodeToString(cert))
}
