// Package worker is the process in which a node reads, replaces, tests and reloads the files of a resource. Package runner starts it.
package worker

import (
	"context"
	"encoding/gob"
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
	"slices"
	"syscall"
	"time"

	"gpcs/internal/admin/files"
	"gpcs/internal/admin/files/runner"
	"gpcs/internal/api"
	"gpcs/internal/base/paths"
	"gpcs/internal/status/filediff"
)

// Main runs the job in stdin, and returns the exit status.
func Main(ctx context.Context, root paths.Root, stdin io.Reader, stdout, stderr io.Writer) int {
	// Go exits at a write to a broken standard error, unless the program handles the signal. Child processes would inherit signal.Ignore.
	signal.Notify(make(chan os.Signal, 1), syscall.SIGPIPE)
	var job runner.Job
	err := gob.NewDecoder(stdin).Decode(&job)
	if err == nil {
		err = gob.NewEncoder(stdout).Encode(Run(ctx, root, job, stderr))
	}
	if err != nil {
		fmt.Fprintln(stderr, "only gpcsd uses", runner.WorkerFlag+":", err)
		return 1
	}
	return 0
}

// Run runs a job, and writes runner.Progress to progress. For a database, the process keeps the identity of its user afterwards.
func Run(ctx context.Context, root paths.Root, job runner.Job, progress io.Writer) (result runner.Result) {
	mounts := sharedMounts()
	if job.Request == nil {
		for _, set := range job.Sets {
			result.Summaries = append(result.Summaries, summarize(ctx, root, set, mounts, job.Stamps[set.Resource]))
		}
		return result
	}
	r, err := openResource(ctx, root, job.Sets[0], mounts, true)
	if err == nil {
		defer r.close()
		r.tree.OnProgress = reportProgress(progress)
		result.Response, err = r.serve(ctx, *job.Request)
	}
	if err != nil {
		result.Error = err.Error()
	}
	return result
}

// reportProgress returns a function that writes runner.Progress, with a minimum interval of one second.
func reportProgress(to io.Writer) func() {
	var last time.Time
	return func() {
		if time.Since(last) >= time.Second {
			last = time.Now()
			_, _ = io.WriteString(to, runner.Progress) // the work continues if gpcsd has exited
		}
	}
}

func summarize(ctx context.Context, root paths.Root, set files.Set, mounts map[string]string, knownStamp string) (s runner.Summary) {
	s.Resource = set.Resource
	r, err := openResource(ctx, root, set, mounts, false)
	if errors.As(err, new(unavailableError)) { // the doctor has other findings for that
		return s
	} else if err != nil {
		s.Problem = err.Error()
		return s
	}
	defer r.close()
	listing, err := r.tree.List()
	if err == nil && knownStamp != "" && listing.Stamp() == knownStamp {
		return runner.Summary{Stamp: knownStamp, IsUnchanged: true}
	}
	var manifest *api.FileManifest
	if err == nil {
		manifest, err = listing.Manifest()
	}
	if err != nil {
		s.Problem = err.Error()
		return s
	}
	s.FileSummary = filediff.Summarize(manifest)
	s.Resource, s.ChangedMS, s.Stamp = set.Resource, listing.ChangedMS, listing.Stamp()
	return s
}

func (r *resource) serve(ctx context.Context, request api.FileRequest) (response api.FileResponse, err error) {
	if !request.Action.IsReadOnly() {
		lock, err := r.lock()
		if err != nil {
			return response, err
		}
		defer lock.Close()
	}
	var warnings []string
	began := time.Now()
	switch request.Action {
	case api.FilesList:
		response.Manifest, err = r.manifest(ctx)
		response.Versions = r.tree.Versions()
	case api.FilesRead:
		response.Data, err = r.tree.Read(request.Pieces)
	case api.FilesPreview:
		response.Changes, err = r.tree.Preview(request.Version)
	case api.FilesCheck:
		response.Obstacles = r.tree.Obstacles(request.Changes)
	case api.FilesTest:
		r.tree.RemoveLeftovers()
		err = r.tester(ctx, &response, false)()
	case api.FilesBegin:
		r.tree.RemoveLeftovers()
		err = r.tree.Begin(request.Run, request.Size)
	case api.FilesStage:
		err = r.tree.Stage(request.Run, request.Changes, request.Data)
	case api.FilesInstall:
		if request.Version == api.RejectedSuffix {
			warnings, err = r.tree.InstallAs(request.Run, request.Run+api.RejectedSuffix, r.tester(ctx, &response, true))
		} else {
			warnings, err = r.tree.Install(request.Run, r.tester(ctx, &response, true))
		}
	case api.FilesRestore:
		r.tree.RemoveLeftovers()
		warnings, err = r.tree.Restore(request.Version, request.Run, r.tester(ctx, &response, true))
	case api.FilesRollBack:
		warnings, err = r.tree.RollBack(request.Run)
		err = errors.Join(err, r.tree.DiscardStaged())
	case api.FilesReload:
		response, err = r.reload(ctx)
	default:
		err = fmt.Errorf("the action %q is unknown", request.Action)
	}
	if slices.Contains([]api.FileAction{api.FilesInstall, api.FilesRestore, api.FilesRollBack}, request.Action) {
		warnings = append(warnings, r.loadReplacedUnitFiles(ctx, began)...)
	}
	response.Warnings = append(response.Warnings, warnings...)
	return response, err
}

// lock waits for an earlier worker that has outlived its gpcsd, or that a hung disk keeps from exiting.
func (r *resource) lock() (*os.File, error) {
	const timeout, interval = 20 * time.Second, 50 * time.Millisecond
	f, err := r.tree.State.Open(".")
	if err != nil {
		return nil, err
	}
	for deadline := time.Now().Add(timeout); ; time.Sleep(interval) {
		switch err := syscall.Flock(int(f.Fd()), syscall.LOCK_EX|syscall.LOCK_NB); {
		case err == nil:
			return f, nil
		case err != syscall.EWOULDBLOCK:
			return nil, errors.Join(err, f.Close())
		case time.Now().After(deadline):
			return nil, errors.Join(errLocked, f.Close())
		}
	}
}

var errLocked = errors.New("an earlier process is still changing the files of this resource, or waits for a hung disk. Try again later")

func (r *resource) manifest(ctx context.Context) (*api.FileManifest, error) {
	listing, err := r.tree.List()
	if err != nil {
		return nil, err
	}
	m, err := listing.Manifest()
	if err == nil {
		m.Notes = r.notes(ctx, m)
	}
	return m, err
}
