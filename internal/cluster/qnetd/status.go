package qnetd

import (
	"fmt"

	"gpcs/internal/base/invariant"
	"gpcs/internal/cluster/qnetd/wire"
)

// status returns the output of 'corosync-qnetd-tool -s'. The caller must hold s.mu.
func (s *Server) status(verbose bool) string {
	secure := map[wire.TLS]string{
		wire.TLSUnsupported: "Unsupported",
		wire.TLSAvailable:   "Supported",
		wire.TLSRequired:    "Required",
	}[s.TLS]
	if s.core.NeedCertificate {
		secure += " (client certificate required)"
	}
	clients, clusters := s.core.Count()
	text := fmt.Sprintf("QNetd address:\t\t\t%s\nTLS:\t\t\t\t%s\nConnected clients:\t\t%d\nConnected clusters:\t\t%d\n",
		s.Address, secure, clients, clusters)
	if n := invariant.Violations(); n > 0 {
		text += fmt.Sprintf("Warning: the qnetd server has detected a bug in gpcs and has continued "+
			"(failed checks: %d). Report the entries of 'journalctl -u corosync-qnetd --grep invariant', "+
			"and restart the server.\n", n)
	}
	if !verbose {
		return text
	}
	if s.MaxClients > 0 {
		text += fmt.Sprintf("Maximum allowed clients:\t%d\n", s.MaxClients)
	}
	return text + fmt.Sprintf("Maximum send/receive size:\t%d/%d bytes\n", wire.MaxMessage, wire.MaxMessage)
}
