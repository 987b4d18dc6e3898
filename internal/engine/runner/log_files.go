package runner

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"

	"gpcs/internal/agent/metadata"
	"gpcs/internal/base/launch"
	"gpcs/internal/base/lazyregexp"
	"gpcs/internal/cib"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/cib/value"
)

// A service often explains a failure only in its own log file, which a parameter of its resource names. The runner notes
// the size of each such file when an action begins, so that it can read the new lines after a failure.
//
// Only child processes access these files. The stop of a file system kills the processes that have a file open on it. And a call
// that hangs on a lost file server keeps the mount busy until its process is killed, so the stop would fail and fence the node.

const (
	// maxLogFiles is the maximum number of log files of one resource.
	maxLogFiles = 3
	// maxLogLines and maxLogBytes limit what is read from the end of one file.
	maxLogLines = 6
	maxLogBytes = 16 << 10
	// logAccessTimeout limits one access to a log file.
	logAccessTimeout = 2 * time.Second
	// logMarkWait is how long an action waits for the sizes. If they come later, the first new lines may be missed.
	logMarkWait = 100 * time.Millisecond
)

var (
	logParameter   = lazyregexp.Of(`(?i)log`)
	otherParameter = lazyregexp.Of(`(?i)login|conf|bin|cmd|command|pass|key`)
	// statementLine matches the lines in which a database quotes a statement or a row. They may have passwords and users' data.
	statementLine = lazyregexp.Of(`(?i)\b(statement|query|detail|context):|\bpassword\s*[('"]|\bidentified\s+(by|with)\b|^\s`)
)

// isLogFile reports whether a parameter looks like the path of a log file.
func isLogFile(a value.Attr) bool {
	isLog := logParameter().MatchString(a.Name) && !otherParameter().MatchString(a.Name) || strings.HasSuffix(a.Value, ".log")
	return isLog && filepath.IsAbs(a.Value) && a.Value != os.DevNull && !strings.HasPrefix(a.Name, "CRM_meta_")
}

// defaultLogFiles returns the parameters of an agent whose default is a log file.
func defaultLogFiles(m *metadata.Agent) (logs []value.Attr) {
	for _, p := range m.Parameters {
		if a := (value.Attr{Name: p.Name, Value: p.Default}); isLogFile(a) {
			logs = append(logs, a)
		}
	}
	return logs
}

// logFiles returns the log files that the parameters of a request name, or that they default to.
func (r *Runner) logFiles(req Request) (paths []string) {
	add := func(a value.Attr) {
		if isLogFile(a) && len(paths) < maxLogFiles && !slices.Contains(paths, a.Value) {
			paths = append(paths, a.Value)
		}
	}
	for _, a := range req.Attrs {
		add(a)
	}
	for _, unset := range r.metadata.defaultLogs(req.Rsc) {
		if !slices.ContainsFunc(req.Attrs, func(a value.Attr) bool { return a.Name == unset.Name }) {
			add(unset)
		}
	}
	return paths
}

// logMark is the state of a log file at one time. The zero value means that it is unknown.
type logMark struct {
	isKnown bool
	id      string // the device and inode numbers; empty unless it is a regular file
	size    int64
}

// logWatch follows one log file of a resource until the resource has stopped.
type logWatch struct {
	mu                sync.Mutex // guards the following; not held during I/O
	previous, current logMark    // at the last two actions
	hasHung           bool       // an access has survived SIGKILL, so further ones would pile up
}

type logKey struct{ resource, path string }

func (r *Runner) logWatch(resource, path string) *logWatch {
	w, _ := r.logWatches.LoadOrStore(logKey{resource, path}, &logWatch{})
	return w.(*logWatch)
}

// markLogFiles notes the sizes of the log files of an action that begins. It waits for at most logMarkWait.
func (r *Runner) markLogFiles(req Request) {
	paths := r.logFiles(req)
	if len(paths) == 0 {
		return
	}
	marked := make(chan struct{}, len(paths))
	for _, path := range paths {
		w := r.logWatch(req.Rsc.ID, path)
		w.mu.Lock()
		w.previous, w.current = w.current, logMark{}
		w.mu.Unlock()
		go func() {
			mark := r.statLogFile(w, path)
			w.mu.Lock()
			defer w.mu.Unlock()
			w.current = mark
			marked <- struct{}{}
		}()
	}
	deadline := time.After(logMarkWait)
	for range paths {
		select {
		case <-marked:
		case <-deadline:
			return
		}
	}
}

// forgetLogFiles ends the watches of a resource that has stopped.
func (r *Runner) forgetLogFiles(req Request, out ophistory.Outcome) {
	if req.Action == ophistory.Stop && out.Status == cib.ExecDone && out.RC == ophistory.RCOK {
		for _, path := range r.logFiles(req) {
			r.logWatches.Delete(logKey{req.Rsc.ID, path})
		}
	}
}

// accessLogFile runs a program on a log file and returns its output. ok is false if the program did not run to its end.
func (r *Runner) accessLogFile(w *logWatch, name string, args ...string) (output []byte, ok bool) {
	w.mu.Lock()
	hasHung := w.hasHung
	w.mu.Unlock()
	program := r.systemProgram(name)
	if hasHung || program == "" {
		return nil, false
	}
	ctx, cancel := context.WithTimeout(context.Background(), logAccessTimeout)
	defer cancel()
	cmd := launch.Command(program, args...)
	output, err := cmd.Output(ctx)
	if ctx.Err() != nil {
		w.mu.Lock()
		defer w.mu.Unlock()
		w.hasHung = cmd.PID() != 0 && syscall.Kill(cmd.PID(), 0) == nil
		return nil, false
	}
	var exit *launch.ExitError
	return output, err == nil || errors.As(err, &exit)
}

// statLogFile returns the state of a log file. It does not follow a symbolic link, because the service's user may have created
// it to read another file.
func (r *Runner) statLogFile(w *logWatch, path string) logMark {
	output, ok := r.accessLogFile(w, "stat", "-c", "%f %d:%i %s", path)
	var mode uint32
	mark := logMark{isKnown: ok}
	if _, err := fmt.Sscanf(string(output), "%x %s %d", &mode, &mark.id, &mark.size); err != nil || mode&syscall.S_IFMT != syscall.S_IFREG {
		return logMark{isKnown: ok}
	}
	return mark
}

// logPosition is a log file, and the place from which its lines belong to a failed run.
type logPosition struct {
	watch *logWatch
	path  string
	mark  logMark
}

// logPositions returns the positions for an action that has just ended. If a recurring monitor finds a failure, the service may
// have logged it at any time since the previous action.
func (r *Runner) logPositions(req Request) (list []logPosition) {
	for _, path := range r.logFiles(req) {
		w := r.logWatch(req.Rsc.ID, path)
		w.mu.Lock()
		mark := w.current
		if req.IntervalMS > 0 && w.previous.isKnown {
			mark = w.previous
		}
		w.mu.Unlock()
		if mark.isKnown {
			list = append(list, logPosition{w, path, mark})
		}
	}
	return list
}

// newLogLines returns the last new lines of the log files of a failed run. Each line begins with the name of its file.
func (r *Runner) newLogLines(run failedRun) (text string) {
	for _, position := range run.logs {
		text += r.linesAfter(position)
	}
	return text
}

// linesAfter returns the last lines after a position.
func (r *Runner) linesAfter(p logPosition) (text string) {
	now := r.statLogFile(p.watch, p.path)
	if now.id == "" { // opening a device can have side effects
		return ""
	}
	from := int64(0) // the file is new, rotated or truncated
	if p.mark.id == now.id && p.mark.size <= now.size {
		from = p.mark.size
	}
	start := max(from, now.size-maxLogBytes)
	if start == now.size {
		return ""
	}
	data, _ := r.accessLogFile(p.watch, "dd", "if="+p.path, "iflag=nofollow,nonblock,skip_bytes", "count=1", "status=none",
		fmt.Sprint("skip=", start), fmt.Sprint("bs=", now.size-start)) // after an error, there are no lines
	if start > from { // the first line is cut, so a secret in it might not be recognized
		_, data, _ = bytes.Cut(data, []byte("\n"))
	}
	if bytes.IndexByte(data, 0) >= 0 { // a binary log, such as that of a database's transactions
		return ""
	}
	lines := slices.DeleteFunc(strings.FieldsFunc(string(data), func(r rune) bool { return r == '\n' }), statementLine().MatchString)
	for _, line := range lines[max(0, len(lines)-maxLogLines):] {
		text += filepath.Base(p.path) + ": " + line + "\n"
	}
	return text
}
