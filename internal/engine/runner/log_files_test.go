package runner

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"gpcs/internal/agent/metadata"
	"gpcs/internal/cib"
	"gpcs/internal/cib/graph"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/cib/value"
	"gpcs/test/testutil/wait"
)

func TestNewLogLines(t *testing.T) {
	write := func(text string) func(string) error {
		return func(path string) error { return os.WriteFile(path, []byte(text), 0o600) }
	}
	for name, c := range map[string]struct {
		intervalMS     int64
		before, during func(path string) error // the failed action
		want           string
	}{
		"only new lines":                {0, write("old\nearlier\n"), write("old\nearlier\nFATAL\n"), "db.log: FATAL\n"},
		"since the previous monitor":    {1000, write("old\nPANIC\n"), write("old\nPANIC\n"), "db.log: PANIC\n"},
		"nothing new":                   {0, write("old\n"), write("old\n"), ""},
		"a new file":                    {0, os.Remove, write("first\n"), "db.log: first\n"},
		"a truncated file":              {0, write("a long old line\n"), write("new\n"), "db.log: new\n"},
		"only the last lines":           {0, os.Remove, write(strings.Repeat("x\n", 1e5)), strings.Repeat("db.log: x\n", maxLogLines)},
		"no part of an overlong line":   {0, os.Remove, write(strings.Repeat("s", 2*maxLogBytes) + "\nend\n"), "db.log: end\n"},
		"no statements":                 {0, os.Remove, write("ERROR: x\nSTATEMENT: ALTER ROLE a\n\tPASSWORD 'p'\n"), "db.log: ERROR: x\n"},
		"a binary file":                 {0, os.Remove, write("row\x00data\n"), ""},
		"a link to another user's file": {0, os.Remove, func(path string) error { return os.Symlink("/etc/passwd", path) }, ""},
	} {
		t.Run(name, func(t *testing.T) {
			path := filepath.Join(t.TempDir(), "db.log")
			req := Request{Rsc: graph.Resource{ID: "db"}, IntervalMS: c.intervalMS, Attrs: []value.Attr{{Name: "logfile", Value: path}}}
			r := &Runner{}
			for _, change := range []func(string) error{write("old\n"), c.before} {
				if err := change(path); err != nil {
					t.Fatal(err)
				}
				r.markLogFiles(req)
				if err := wait.Poll(time.Minute, time.Millisecond, func() error {
					w := r.logWatch("db", path)
					w.mu.Lock()
					defer w.mu.Unlock()
					if !w.current.isKnown {
						return errors.New("the size of the file is not known yet")
					}
					return nil
				}); err != nil {
					t.Fatal(err)
				}
			}
			if err := c.during(path); err != nil {
				t.Fatal(err)
			}
			if got := r.newLogLines(failedRun{req: req, logs: r.logPositions(req)}); got != c.want {
				t.Errorf("newLogLines() = %q, want %q", got, c.want)
			}
		})
	}
}

// The mount's server never responds, like a file server that is down.
func TestLogFileOnHungMount(t *testing.T) {
	if !inNamespace(t) { // a program such as df would otherwise hang on the mount, and keep it busy
		return
	}
	device, err := syscall.Open("/dev/fuse", syscall.O_RDWR|syscall.O_CLOEXEC, 0)
	if err != nil {
		t.Skip("NOT RUN: needs root and FUSE")
	}
	defer syscall.Close(device)
	dir := t.TempDir()
	if err := syscall.Mount("hung", dir, "fuse", 0, fmt.Sprintf("fd=%d,rootmode=40000,user_id=0,group_id=0", device)); err != nil {
		t.Skip("NOT RUN: needs root and FUSE")
	}
	defer syscall.Unmount(dir, syscall.MNT_DETACH)

	path := filepath.Join(dir, "db.log")
	req := Request{Rsc: graph.Resource{ID: "db"}, Attrs: []value.Attr{{Name: "logfile", Value: path}}}
	r := &Runner{}
	r.markLogFiles(req)
	if mark := r.statLogFile(r.logWatch("db", path), path); mark.isKnown {
		t.Errorf("statLogFile() = %+v, want an unknown state", mark)
	}
	if err := wait.Poll(time.Minute, 10*time.Millisecond, func() error { return syscall.Unmount(dir, 0) }); err != nil {
		t.Fatalf("the file system cannot be unmounted: %v", err)
	}

	if !r.statLogFile(r.logWatch("db", path), path).isKnown {
		t.Error("the file was not examined again, although the hung process has ended")
	}

	// After a process has survived SIGKILL, the file is examined again only once the resource has stopped.
	r.logWatch("db", path).hasHung = true
	if r.statLogFile(r.logWatch("db", path), path).isKnown {
		t.Error("the file was examined again before a stop")
	}
	req.Action = ophistory.Stop
	r.forgetLogFiles(req, ophistory.Outcome{Status: cib.ExecDone, RC: ophistory.RCOK})
	if !r.statLogFile(r.logWatch("db", path), path).isKnown {
		t.Error("the file was not examined after a stop")
	}
}

func TestLogFiles_UseTheAgentsDefault(t *testing.T) {
	agent := metadata.Agent{Parameters: []metadata.Parameter{
		{Name: "log", Default: "/var/log/db.log"}, {Name: "logfile", Default: "/dev/null"}, {Name: "config", Default: "/etc/db.conf"}}}
	r := &Runner{metadata: &MetadataCache{entries: map[metadata.Name]metadataEntry{{}: {logs: defaultLogFiles(&agent)}}}}
	for want, attrs := range map[string][]value.Attr{"/var/log/db.log": nil, "/srv/own": {{Name: "log", Value: "/srv/own"}}} {
		if got := r.logFiles(Request{Attrs: attrs}); !slices.Equal(got, []string{want}) {
			t.Errorf("logFiles(%v) = %q, want %s", attrs, got, want)
		}
	}
}
