package worker

import (
	"io"
	"os"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"

	"gpcs/internal/admin/files"
	"gpcs/internal/admin/files/runner"
	"gpcs/internal/api"
	"gpcs/internal/base/paths"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func jobFor(set files.Set, action api.FileAction) runner.Job {
	set.Resource = "app"
	return runner.Job{Sets: []files.Set{set}, Request: &api.FileRequest{Action: action, Run: "run"}}
}

func TestRun_ReportsProgress(t *testing.T) {
	root := paths.Root(t.TempDir())
	must(t, os.MkdirAll(root.Join("/srv/app"), 0o755))
	var progress strings.Builder
	result := Run(t.Context(), root, jobFor(files.Set{Paths: []string{"/srv/app"}}, api.FilesList), &progress)
	if result.Error != "" || !strings.HasPrefix(progress.String(), runner.Progress) {
		t.Errorf("Run wrote %q with the error %q, want %q", progress.String(), result.Error, runner.Progress)
	}
}

func TestRun_GivesUpBehindHungWorker(t *testing.T) {
	root := paths.Root(t.TempDir())
	set := files.Set{Resource: "app", Paths: []string{"/srv/app"}}
	hung, err := openResource(t.Context(), root, set, map[string]string{}, true)
	must(t, err)
	defer hung.close()
	lock, err := hung.lock()
	must(t, err)
	defer lock.Close()
	synctest.Test(t, func(t *testing.T) {
		if got := Run(t.Context(), root, jobFor(set, api.FilesRollBack), io.Discard).Error; got != errLocked.Error() {
			t.Errorf("error = %q, want %q", got, errLocked)
		}
	})
	must(t, syscall.Flock(int(lock.Fd()), syscall.LOCK_UN))
	if got := Run(t.Context(), root, jobFor(set, api.FilesRollBack), io.Discard).Error; got != "" {
		t.Errorf("after the worker has exited, error = %q", got)
	}
}
