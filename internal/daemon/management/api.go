// Package management controls the availability of the management API of gpcsd. A problem with its certificate or its
// listeners becomes a warning and does not affect cluster services.
package management

import (
	"context"
	"crypto/tls"
	"fmt"
	"log/slog"
	"sync"
	"time"

	"gpcs/internal/admin/systemd"
	"gpcs/internal/api"
	"gpcs/internal/auth"
	"gpcs/internal/base/paths"
)

// Server is the part of server.Server that an API controls.
type Server interface {
	StartAPI(tls.Certificate)
	StopAPI()
	MaintainCredentials(context.Context)
}

// Options configures an API.
type Options struct {
	Root     paths.Root
	Log      *slog.Logger
	Host     string // this node's name, for a new certificate
	Server   Server
	Warnings *Warnings
	// SettingsChanged reports whether a restart would give the daemon different settings or a different executable. It
	// may be nil.
	SettingsChanged func() bool
}

// API starts and stops the functions that pcsd.service represents: HTTPS on the TCP port, and the synchronization of
// credentials with other nodes. Cluster streams on the same port and the local socket are not affected.
type API struct {
	opts Options
	// maintenance tracks the goroutines that maintain credentials. They can write files after the daemon has stopped.
	maintenance sync.WaitGroup

	mu sync.Mutex
	// stopMaintenance stops the goroutines that maintain credentials. It is nil while the API is stopped.
	stopMaintenance context.CancelFunc
}

// New returns an API in the stopped state.
func New(opts Options) *API { return &API{opts: opts} }

// Wait waits for the goroutines that maintain credentials. They exit when the API stops, or when the context that
// started the API is canceled.
func (m *API) Wait() { m.maintenance.Wait() }

// Sync handles the systemd.SyncAPI command, which starts or stops the management API. ctx is the lifetime of the daemon.
func (m *API) Sync(ctx context.Context, c api.ClusterCommand) error {
	if c.As != nil {
		return &api.Error{Code: api.CodeDenied, Message: "only root and hacluster may start or stop the management API"}
	}
	if m.opts.SettingsChanged != nil && systemd.APIStarted(m.opts.Root) && m.opts.SettingsChanged() {
		return &api.Error{Code: api.CodeConflict, Message: "the settings or the executable of gpcsd have changed since it started"}
	}
	return m.Apply(ctx)
}

// Apply starts or stops the API as pcsd.service has requested. A start loads the certificate.
func (m *API) Apply(ctx context.Context) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	if !systemd.APIStarted(m.opts.Root) {
		m.opts.Server.StopAPI()
		if m.stopMaintenance != nil {
			m.stopMaintenance()
			m.stopMaintenance = nil
			m.opts.Log.Info("management API stopped; cluster services are not affected")
		}
		return nil
	}
	certificate, err := auth.LoadCertificate(m.opts.Root, m.opts.Host, time.Now())
	if err != nil {
		m.opts.Warnings.Set("certificate", fmt.Sprintf("The management API of this node refuses remote connections: %v. "+
			"Cluster services are not affected. After fixing the certificate, run 'systemctl restart pcsd'", err))
		return err
	}
	m.opts.Warnings.Set("certificate", "")
	m.opts.Server.StartAPI(certificate)
	if m.stopMaintenance == nil {
		ctx, m.stopMaintenance = context.WithCancel(ctx)
		// The daemon does not wait for this goroutine when it exits. A slow peer or disk would otherwise prolong a
		// restart until the node is fenced. Each file is replaced atomically, and the next daemon continues the work.
		m.maintenance.Go(func() { m.opts.Server.MaintainCredentials(ctx) })
		m.opts.Log.Info("management API started")
	}
	return nil
}
