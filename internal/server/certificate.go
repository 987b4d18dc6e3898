package server

import (
	"context"
	"fmt"
	"sync"
	"time"

	"gpcs/internal/auth"
)

const (
	certificateCheckInterval = time.Hour
	// certificateWarningTime is the remaining validity below which a certificate that was not renewed causes a warning.
	certificateWarningTime = 30 * 24 * time.Hour
	topicCertificateExpiry = "certificate expiry"
)

// MaintainCredentials renews the node's certificate, and keeps known hosts and permissions in sync with the other
// nodes, until ctx is done.
func (s *Server) MaintainCredentials(ctx context.Context) {
	s.renewCertificate() // renew first, so that the first sync sends the new pin
	var syncing sync.WaitGroup
	defer syncing.Wait()
	syncing.Go(func() { s.backend.Syncer.Run(ctx) })
	ticker := time.NewTicker(certificateCheckInterval)
	defer ticker.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-ticker.C:
			s.renewCertificate()
		}
	}
}

// renewCertificate renews the certificate if that is due, and otherwise warns if it expires soon.
func (s *Server) renewCertificate() {
	renewed, err := auth.RenewCertificate(s.Root, s.backend.Certificate.Load(), s.Now())
	if renewed != nil {
		s.backend.Certificate.Store(renewed)
		s.Log.Info("TLS certificate renewed", "expires", renewed.Leaf.NotAfter)
	}
	warning := ""
	switch leaf := s.backend.Certificate.Load().Leaf; {
	case err != nil:
		warning = fmt.Sprintf("The TLS certificate of this node cannot be renewed: %v. gpcsd tries again every hour", err)
	case leaf != nil && leaf.NotAfter.Sub(s.Now()) < certificateWarningTime:
		warning = fmt.Sprintf("The TLS certificate that was installed on this node is valid only until %s. "+
			"Replace it with 'pcs pcsd certkey'", leaf.NotAfter.UTC().Format(time.DateOnly))
	}
	s.Warn(topicCertificateExpiry, warning)
}
