package command

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"time"

	"gpcs/internal/admin/reboot"
	"gpcs/internal/admin/rollout"
	"gpcs/internal/agent/catalog"
	"gpcs/internal/api"
	"gpcs/internal/auth"
	"gpcs/internal/base/paths"
	"gpcs/internal/base/report"
	"gpcs/internal/cib"
	"gpcs/internal/cib/drilljob"
	"gpcs/internal/cib/model"
	"gpcs/internal/cib/unconfirmed"
	"gpcs/internal/status"
	"gpcs/internal/status/decisions"
)

// Edit changes a CIB. It can be called again on a newer CIB, so it must not have other side effects.
type Edit = func(*cib.Document) report.List

// Env is the environment of an operation. Every read and write is made as the user who requested the operation.
type Env interface {
	Reporter
	CIBAccess
	NodeAccess
	RebootAccess
	DrillAccess
	IncidentAccess

	Clock() time.Time
	// Agents returns the agents that are installed on this node.
	Agents() catalog.Finder
	// RootDir returns the directory under which this node's files are stored.
	RootDir() paths.Root
	// DryRun reports whether the operation is only previewed.
	DryRun() bool
	// DryRunOnFile reports whether the operation is previewed on a CIB file. The state of the local node does not apply
	// in that case.
	DryRunOnFile() bool
	// DryRunOnPacemaker reports whether that file is the live CIB of a Pacemaker cluster. LocalState then has its votes.
	DryRunOnPacemaker() bool
	// Assume applies a simulated event to the CIB that is being previewed. It does nothing unless DryRun is true.
	Assume(decisions.Event)
}

// Reporter delivers reports to the user.
type Reporter interface {
	Report(...report.Report)
	// Advise is like Report, for warnings that pcs does not have. On a terminal, it breaks their long lines.
	Advise(...report.Report)
	// Conclude delivers reports and returns an error if one of them is an error.
	Conclude(report.List) error
}

// CIBAccess reads and writes the CIB of a running cluster, a file or a preview.
type CIBAccess interface {
	// Offline reports whether the CIB is a file that no cluster acts on.
	Offline() bool
	ReadCIB(context.Context) (*cib.Document, error)
	// RequireWholeConfiguration fails if ACLs hide a part of the configuration from ReadCIB.
	RequireWholeConfiguration(context.Context) error
	// LiveCIB returns the CIB of the running cluster, even in a preview.
	LiveCIB(context.Context) (*cib.Document, error)
	// EditCIB applies edit and delivers its reports. It stores nothing if one of them is an error.
	EditCIB(context.Context, Edit) error
	// CheckEdit fails if EditCIB would reject an edit of the current CIB, and stores nothing. An operation with several
	// writes uses it to check its last write before it makes the first.
	CheckEdit(context.Context, Edit) error
	// ChangeSummary returns a sentence that says whether the operation has changed the CIB so far.
	ChangeSummary() string
	// Temporarily applies the edit set, calls the function during, and then applies the edit unset, even if the context
	// is cancelled. If this process dies or cannot apply unset, the DC undoes set. The edit set may only disable
	// resources and set location constraints.
	Temporarily(ctx context.Context, set, unset Edit, during func()) error
	// ConfirmChange confirms the change that awaits confirmation, and returns that change. If id is not empty, it
	// fails unless that is the change's history ID.
	ConfirmChange(ctx context.Context, id string) (*unconfirmed.Record, error)
	// WaitIdle reports whether the cluster finished all actions within the timeout.
	WaitIdle(ctx context.Context, timeout time.Duration) (bool, error)
	// ClusterView returns the status of the cluster. If the cluster is stopped on this node, it returns the error
	// passed in stopped.
	ClusterView(ctx context.Context, stopped error) (*status.View, error)
}

// NodeAccess communicates with the daemons of this node and of other nodes.
type NodeAccess interface {
	// LocalState returns the state of the local daemon, or ErrNoDaemon.
	LocalState(context.Context) (api.State, error)
	// RunOnLocalNode sends a command to the local daemon. The text in failure is the prefix of any error message.
	RunOnLocalNode(ctx context.Context, command api.ClusterCommand, failure string) error
	Fence(context.Context, api.FenceRequest) error
	UseFenceDevice(context.Context, api.FenceDeviceRequest) error
	Refresh(context.Context, api.RefreshRequest) error
	// SetTransientAttribute sets an attribute of a node, or deletes it if value is empty. It records the command in the
	// history. A preview only lists description as a step.
	SetTransientAttribute(ctx context.Context, node *model.Node, name, value, description string) error
	// Permissions returns the pcsd permissions on this node.
	Permissions(context.Context) (api.Permissions, error)
	// SetPermission changes a pcsd permission on all nodes. A preview only lists description as a step.
	SetPermission(ctx context.Context, p auth.Permission, description string) error
	// ClusterNodes returns the names of the cluster's members.
	ClusterNodes() ([]string, error)
	CorosyncConfFile() (name string, data []byte, err error)
	Rollout() (*rollout.Env, error)
	// RunRollout creates a plan for several nodes and runs it. In a preview it only records the plan.
	RunRollout(context.Context, func(*rollout.Env) (*rollout.Plan, error)) error
	// RunStep calls action and records the command in the history. A preview only lists description as a step on the
	// nodes, or on this node if there are none.
	RunStep(ctx context.Context, description string, nodes []string, action func() error) error
	// RunBooth runs the booth client and records the command in the history. It fails in a preview.
	RunBooth(ctx context.Context, args ...string) error
}

// ErrNoDaemon means that no gpcsd responds on this node.
var ErrNoDaemon = errors.New("the local gpcsd cannot be reached")

// Error is an error with a report code. Unlike an error from Conclude, it has not been shown to the user yet.
type Error struct{ Report report.Report }

// Error returns the message as the CLI prints it after "Error: ".
func (e *Error) Error() string {
	if e.Report.Override != report.Never {
		return fmt.Sprintf("%s, use %s to override", e.Report.Text, e.Report.Override)
	}
	return e.Report.Text
}

// Errorf returns an error with a report code and a payload, which may be nil.
func Errorf(code string, payload report.Payload, format string, args ...any) error {
	return &Error{report.Stop(code, fmt.Sprintf(format, args...)).With(payload)}
}

// PathReason returns the cause of a file system error without the operation and the path. A missing file and a denied
// permission are worded as in strerror, because pcs prints that text.
func PathReason(err error) string {
	var p *fs.PathError
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return "No such file or directory"
	case errors.Is(err, fs.ErrPermission):
		return "Permission denied"
	case errors.As(err, &p):
		return p.Err.Error()
	}
	return err.Error()
}

// Forceable returns an error that --force overrides.
func Forceable(code, text string) error {
	return &Error{report.NewOverridable(code, text, report.Force, false)}
}

// Quietly wraps edit so that its reports are discarded unless it fails.
func Quietly(edit Edit) Edit {
	return func(doc *cib.Document) report.List {
		if reports := edit(doc); reports.Failed() {
			return reports
		}
		return nil
	}
}

// DrillAccess controls drills through the local daemon.
type DrillAccess interface {
	// ControlDrill sends a request to the local daemon and returns the report. In a preview, request.DryRun must be
	// true, and the plan is recorded.
	ControlDrill(ctx context.Context, request api.DrillRequest) (*drilljob.Report, error)
}

// IncidentAccess sends the requests about incidents to the local daemon.
type IncidentAccess interface {
	// Acknowledge returns the IDs of the incidents that were not acknowledged before.
	Acknowledge(context.Context, api.AcknowledgeRequest) ([]string, error)
	TestAlert(context.Context, api.AlertTestRequest) ([]api.AlertTestResult, error)
}

// RebootAccess queries and controls rolling reboots through the local daemon.
type RebootAccess interface {
	RebootHosts(context.Context) ([]api.RebootHost, error)
	// ControlReboot sends a request to the local daemon. In a preview it only records plan.
	ControlReboot(ctx context.Context, request api.RebootRequest, plan []reboot.NodePlan) error
}
