package runner

import (
	"bytes"
	"context"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"gpcs/internal/base/launch"
	"gpcs/internal/base/lazyregexp"

	"gpcs/internal/cib/value"
)

// A service often explains a failure only in its own log file, which a parameter of its resource names. The runner notes
// the size of each such file when an action begins, so that it can read the new lines after a failure. A log file may be on
// a hung disk, so no action waits for this.

const (
	// maxLogFiles is the maximum number of log files of one resource.
	maxLogFiles = 3
	// maxLogLines and maxLogBytes limit what is read from the end of one file.
	maxLogLines = 6
	maxLogBytes = 16 << 10
	// logReadTimeout limits the reading of a resource's log files.
	logReadTimeout = time.Second
)

var (
	logParameter   = lazyregexp.Of(`(?i)log`)
	otherParameter = lazyregexp.Of(`(?i)login|conf|bin|cmd|command|pass|key`)
	// statementLine matches the lines in which a database quotes a statement or a row. They may have passwords and users' data.
	statementLine = lazyregexp.Of(`(?i)\b(statement|query|detail|context):|\bpassword\s*[('"]|\bidentified\s+(by|with)\b|^\s`)
)

// logFiles returns the values of the parameters that look like the path of a log file.
func logFiles(attrs []value.Attr) (paths []string) {
	for _, a := range attrs {
		isLog := logParameter().MatchString(a.Name) && !otherParameter().MatchString(a.Name) || strings.HasSuffix(a.Value, ".log")
		if isLog && filepath.IsAbs(a.Value) && !strings.HasPrefix(a.Name, "CRM_meta_") && len(paths) < maxLogFiles {
			paths = append(paths, a.Value)
		}
	}
	return paths
}

// logMark is the state of a log file when an action began. info is nil if the file did not exist.
type logMark struct {
	info    fs.FileInfo
	isKnown bool
}

// logWatch follows one log file of a resource.
type logWatch struct {
	mu                sync.Mutex // guards the following; not held during I/O
	previous, current logMark    // at the last two actions
	isBusy            bool       // a call on the file has not returned
}

type logKey struct{ resource, path string }

func (r *Runner) logWatch(resource, path string) *logWatch {
	w, _ := r.logWatches.LoadOrStore(logKey{resource, path}, &logWatch{})
	return w.(*logWatch)
}

// markLogFiles notes the sizes of the log files of an action that begins. It does not block.
func (r *Runner) markLogFiles(req Request) {
	for _, path := range logFiles(req.Attrs) {
		w := r.logWatch(req.Rsc.ID, path)
		w.mu.Lock()
		w.previous, w.current = w.current, logMark{}
		w.mu.Unlock()
		w.goUnlessBusy(func() {
			info, _ := os.Lstat(path) // a missing file is read from its beginning
			w.mu.Lock()
			defer w.mu.Unlock()
			w.current = logMark{info, true}
		})
	}
}

// goUnlessBusy runs access in a new goroutine, unless an earlier access hangs. The result is closed when access has returned.
func (w *logWatch) goUnlessBusy(access func()) <-chan struct{} {
	done := make(chan struct{})
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.isBusy {
		close(done)
		return done
	}
	w.isBusy = true
	go func() {
		defer close(done)
		access()
		w.mu.Lock()
		defer w.mu.Unlock()
		w.isBusy = false
	}()
	return done
}

// logPosition is a log file, and the place from which its lines belong to a failed run.
type logPosition struct {
	path string
	mark logMark
}

// logPositions returns the positions for an action that has just ended. If a recurring monitor finds a failure, the service may
// have logged it at any time since the previous action.
func (r *Runner) logPositions(req Request) (list []logPosition) {
	for _, path := range logFiles(req.Attrs) {
		w := r.logWatch(req.Rsc.ID, path)
		w.mu.Lock()
		mark := w.current
		if req.IntervalMS > 0 && w.previous.isKnown {
			mark = w.previous
		}
		w.mu.Unlock()
		if mark.isKnown {
			list = append(list, logPosition{path, mark})
		}
	}
	return list
}

// newLogLines returns the last new lines of the log files of a failed run. Each line begins with the name of its file.
func (r *Runner) newLogLines(run failedRun) (text string) {
	ctx, cancel := context.WithTimeout(context.Background(), logReadTimeout)
	defer cancel()
	for _, position := range run.logs {
		lines := make(chan string, 1)
		select {
		case <-r.logWatch(run.req.Rsc.ID, position.path).goUnlessBusy(func() { lines <- position.read(ctx, r.systemProgram("dd")) }):
			if len(lines) > 0 {
				text += <-lines
			}
		case <-ctx.Done():
			return text
		}
	}
	return text
}

// read returns the last lines after the position. It does not follow a symbolic link, because the service's user may have created
// it to read another file. The program dd opens the file, because the stop of a file system kills the processes that use it.
func (p logPosition) read(ctx context.Context, dd string) (text string) {
	info, err := os.Lstat(p.path)
	if err != nil || !info.Mode().IsRegular() || dd == "" { // opening a device can have side effects
		return ""
	}
	from := int64(0) // the file is new, rotated or truncated
	if old := p.mark.info; old != nil && os.SameFile(old, info) && old.Size() <= info.Size() {
		from = old.Size()
	}
	start := max(from, info.Size()-maxLogBytes)
	if start == info.Size() {
		return ""
	}
	data, _ := launch.Command(dd, "if="+p.path, "iflag=nofollow,nonblock,skip_bytes", "count=1", "status=none",
		fmt.Sprint("skip=", start), fmt.Sprint("bs=", info.Size()-start)).Output(ctx) // after an error, there are no lines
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
