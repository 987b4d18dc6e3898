// Package filesync compares and copies the files of a resource between nodes. The process that runs the command relays the data, so that
// nodes need no access to each other's files.
package filesync

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"sync"
	"time"

	"gpcs/internal/admin/rollout"
	"gpcs/internal/api"
	"gpcs/internal/api/client"
	"gpcs/internal/base/ctxtime"
	"gpcs/internal/base/report"
)

// The report codes.
const (
	codeProgress = "FILES_PROGRESS"
	codeNote     = "FILES_NOTE"
	codeConsent  = "FILES_NEED_CONSENT"
	codeFailed   = "FILES_FAILED"
	// CodeRestartDue is the code of the warning that a reload was not enough.
	CodeRestartDue = "FILES_RESTART_DUE"
)

// Node is a node on which the resource may run.
type Node struct {
	Name     string
	IsActive bool // the resource runs there
	// These fields are set only with Group.Application. CanVerify is true if the health check can test new files on the node.
	CanVerify, IsServing, WasHealthy bool
	Call                             func(context.Context, api.FileRequest) (api.FileResponse, error)

	manifest *api.FileManifest
	versions []api.FileVersion
}

// Group is one resource on its nodes.
type Group struct {
	Resource string
	Nodes    []*Node // sorted by name
	Env      *rollout.Env
	// Run identifies this run of the command; see api.FileRequest.
	Run string
	// RestartCommand is the command that applies what a reload does not.
	RestartCommand string
	// RestartsByNode is true if that command takes a node, so that the other instances keep serving.
	RestartsByNode bool
	// IsOwnLine reports whether a line of a file belongs to its node. It is nil unless the resource is a database.
	IsOwnLine func(path, line string) bool

	// Application is nil unless the resource has a health check. Reloads is true if the resource is a server whose reload applies its files.
	Application Application
	Reloads     bool

	// RestartDue lists the nodes on which the reload was not enough.
	RestartDue []string
	changed    []string // the nodes on which this run has replaced files
	verified   []string // the nodes on which the health check has passed with the new files
	release    func()
}

// RunName returns a value for Group.Run. random distinguishes simultaneous runs.
func RunName(now time.Time, random string) string {
	return fmt.Sprintf("%s-%03d%s", now.UTC().Format("20060102-150405"), now.Nanosecond()/1e6, random)
}

func (g *Group) call(ctx context.Context, n *Node, r api.FileRequest) (api.FileResponse, error) {
	if r.Resource = g.Resource; !r.Action.IsReadOnly() {
		r.Run = g.Run
	}
	response, err := n.Call(ctx, r)
	if failure := (*client.Failure)(nil); errors.As(err, &failure) && failure.Status == http.StatusNotFound && failure.Code == "" {
		err = fmt.Errorf("%s: it runs an earlier release of gpcs, which cannot compare files", n.Name)
	} else if err != nil {
		err = fmt.Errorf("%s: %s", n.Name, client.Reason(err))
	}
	return response, err
}

// do is like call, and reports the warnings and the error.
func (g *Group) do(ctx context.Context, n *Node, r api.FileRequest) (api.FileResponse, error) {
	response, err := g.call(ctx, n, r)
	for _, text := range response.Warnings {
		g.Env.Report(report.NewWarning(codeNote, n.Name+": "+text))
	}
	return response, g.fail(ctx, err)
}

// fail reports an error, unless it is the result of an interruption.
func (g *Group) fail(ctx context.Context, err error) error {
	if err == nil {
		return nil
	} else if ctx.Err() == nil {
		g.Env.Report(report.NewError(codeFailed, err.Error()))
	}
	return rollout.ErrFailed
}

func (g *Group) progress(format string, args ...any) {
	g.Env.Report(report.NewInfo(codeProgress, fmt.Sprintf(format, args...)))
}

// list reads the manifests and the versions, and returns the error of each node.
func (g *Group) list(ctx context.Context) []error {
	errs := make([]error, len(g.Nodes))
	var requests sync.WaitGroup
	for i, n := range g.Nodes {
		requests.Go(func() {
			var response api.FileResponse
			response, errs[i] = g.call(ctx, n, api.FileRequest{Action: api.FilesList})
			n.manifest, n.versions = response.Manifest, response.Versions
		})
	}
	requests.Wait()
	return errs
}

// listRequired is like list. It reports the errors, and drops the nodes that may be skipped. The node required may not.
func (g *Group) listRequired(ctx context.Context, required string) error {
	var reports report.List
	for i, err := range g.list(ctx) {
		if err != nil && g.Nodes[i].Name == required {
			reports = append(reports, report.NewError(codeFailed, err.Error()))
		} else if err != nil {
			reports = append(reports, report.NewOverridable(codeFailed, err.Error(), report.SkipOffline, g.Env.SkipOffline))
		}
	}
	g.Nodes = slices.DeleteFunc(g.Nodes, func(n *Node) bool { return n.manifest == nil })
	return g.Env.Conclude(reports)
}

func (g *Group) node(name string) *Node {
	if at := slices.IndexFunc(g.Nodes, func(n *Node) bool { return n.Name == name }); at >= 0 {
		return g.Nodes[at]
	}
	return nil
}

// reserve reserves the nodes in the order of their names, so that one of two simultaneous runs succeeds. The reservations last until
// Close is called.
func (g *Group) reserve(ctx context.Context) error {
	background, stop := context.WithCancel(context.WithoutCancel(ctx))
	var renewals sync.WaitGroup
	g.release = func() { stop(); renewals.Wait() }
	for _, n := range g.Nodes {
		if _, err := g.do(ctx, n, api.FileRequest{Action: api.FilesReserve}); err != nil {
			return err
		}
		renewals.Go(func() {
			for action := api.FilesReserve; action != api.FilesRelease; {
				if !ctxtime.Sleep(background, api.FileLease/4) {
					action = api.FilesRelease
				}
				ctx, cancel := context.WithTimeout(context.WithoutCancel(background), api.FileLease/4)
				_, _ = g.call(ctx, n, api.FileRequest{Action: action}) // the next action reports a reservation that was lost
				cancel()
			}
		})
	}
	return nil
}

// Close releases the nodes.
func (g *Group) Close() {
	if g.release != nil {
		g.release()
	}
}
