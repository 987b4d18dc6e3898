package core

import (
	"context"
	"crypto/tls"
	"errors"
	"log/slog"
	"sync/atomic"
	"time"

	"gpcs/internal/admin/authsync"
	"gpcs/internal/admin/files/runner"
	"gpcs/internal/admin/nodefacts"
	"gpcs/internal/api"
	"gpcs/internal/auth"
	"gpcs/internal/base/machine"
	"gpcs/internal/base/paths"
	"gpcs/internal/cib"
	"gpcs/internal/cib/txn"
	"gpcs/internal/history/store"
	"gpcs/internal/server/library"
	"gpcs/internal/status/metrics"
)

// Cluster is the daemon's interface to the cluster, as the HTTP handlers use it. If a method returns an error that is
// or wraps an *api.Error or cib.ErrConflict, the client receives the corresponding error code.
type Cluster interface {
	// Document returns this node's copy of the CIB if local is true, and the DC's copy otherwise.
	Document(ctx context.Context, local bool) (*cib.Document, error)
	// Submit changes the CIB and returns its version afterwards.
	Submit(ctx context.Context, r txn.Request) (cib.Version, error)
	// State returns this node's current view of itself and the cluster.
	State() api.State
	// Do runs a command on this node's cluster services.
	Do(ctx context.Context, c api.ClusterCommand) error
	// Refresh deletes operation history, so that resources are probed again.
	Refresh(ctx context.Context, r api.RefreshRequest) error
	// Fence executes a manual fencing request.
	Fence(ctx context.Context, r api.FenceRequest) error
	// Idle returns nil as soon as no action is pending or running.
	Idle(ctx context.Context) error
	// Refused records in the history that logins from source were refused the given number of times. user is empty if
	// the name is not an account on this node.
	Refused(user, source string, times int)
	// RecordCommand adds a command to the history.
	RecordCommand(api.CommandRecord) error
	// Acknowledge acknowledges incidents, and returns the IDs of those that were not acknowledged before.
	Acknowledge(api.AcknowledgeRequest) ([]string, error)
	// TestAlert sends a test message to each recipient of a built-in alert.
	TestAlert(context.Context, api.AlertTestRequest) ([]api.AlertTestResult, error)
	// ReportTimerRun records that the job of a timer is about to start on this node, or has ended.
	ReportTimerRun(context.Context, api.TimerRun) (api.TimerRunResult, error)
	// FlushHistory waits until all events that this node has seen can be read from its history.
	FlushHistory(context.Context) error
	// Follow returns a reader for the history events after the event with the ID since. If since is empty, the
	// reader starts with the next event.
	Follow(since string) (*store.Reader, error)
}

// FenceDevice runs an action of a fence device other than fencing.
type FenceDevice func(context.Context, api.FenceDeviceRequest) (api.FenceDeviceResult, error)

var errNoProgram = errors.New("the gpcs executable is not available")

// Backend is the state that all APIs of a node share. Set the exported fields up to Certificate and then call Init.
type Backend struct {
	Root      paths.Root
	Machine   machine.Machine
	Cluster   Cluster
	Passwords *auth.Passwords
	Program   Program // nil if gpcs cannot be run
	Log       *slog.Logger
	Now       func() time.Time
	// FenceDevice is nil on a host that runs no fence devices.
	FenceDevice FenceDevice
	// Tested receives the result of the doctor's resource tests on this node. It may be nil.
	Tested func(nodefacts.Node, api.Readiness)
	// FileWorker accesses the files of resources.
	FileWorker runner.Worker
	// FilesChanged is called after the files of a resource may have changed. It may be nil.
	FilesChanged func()
	// Certificate is the node's TLS certificate or its latest renewal.
	Certificate atomic.Pointer[tls.Certificate]

	Authn    *auth.Authenticator
	Sessions *auth.Sessions
	Syncer   *authsync.Syncer
	Library  *library.Runner
	Tasks    library.Tasks

	// DoctorRun and LastFailover hold the inputs of the metrics that are computed in the background.
	DoctorRun    Lazy[*metrics.DoctorRun]
	LastFailover Lazy[FailoverSearch]

	refusals refusalCounter
	masker   atomic.Pointer[responseMasker] // for the CIB of the latest response to a session
}

// Init initializes the remaining fields. sessionIdle is the idle timeout of a session. warn sets the warning that 'pcs
// status' shows for a topic.
func (b *Backend) Init(sessionIdle time.Duration, warn func(topic, text string)) {
	if b.Program == nil {
		b.Program = func(context.Context, Invocation) (Output, error) { return Output{}, errNoProgram }
	}
	b.Authn = auth.NewAuthenticator(b.Root, b.Now)
	b.Sessions = auth.NewSessions(sessionIdle, b.Now)
	b.Library = library.NewRunner(b.Root, b.Log, b.Program.runWorker)
	b.Library.Machine = b.Machine
	b.Syncer = authsync.New(authsync.Options{Root: b.Root, Machine: b.Machine, Tokens: b.Authn.Tokens, Log: b.Log, Now: b.Now, Warn: warn,
		NodeName: func() string { return b.Cluster.State().Node }, Certificate: b.Certificate.Load})
}
