package main

import (
	"bufio"
	"bytes"
	_ "embed"
	"errors"
	"io"
	"os"
	"path/filepath"
	"sync"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// The sandbox mounts the program directory on every node. Nemesis gives each run its own directory with copies of the
// programs, and uses it as shared storage.
const (
	sharedDir    = "/usr/lib/gpcs" // the directory as the nodes see it
	writesFile   = "writes"
	slowStopFile = writesFile + ".slow-stop" // while this file exists, a demote does not complete
	sbdDiskFile  = "sbd-disk"
	actionsFile  = writesFile + ".actions" // the agents' log
	agentFile    = "writer"
	fabricFile   = "fence_fabric"
	wrapperFile  = "gpcsd-wrapper"
)

// Files that nemesis creates on a node.
const (
	failMarker = "/run/nemesis-writer.fail" // makes the writer's next monitor fail
	holdMarker = "/run/nemesis-hold"        // keeps a new daemon from starting
)

// daemonWrapper precedes gpcsd in the PATH of a node's init.
const daemonWrapper = "#!/bin/sh\nwhile [ -e " + holdMarker + " ]; do sleep 0.02; done\nexec /usr/sbin/gpcsd \"$@\"\n"

//go:embed writer.sh
var writerAgent []byte

//go:embed fence_fabric.sh
var fabricAgent []byte

// createSharedDir fills dir with the programs from binDir and the files that the nodes share.
func createSharedDir(dir, binDir string) error {
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return err
	}
	files := map[string][]byte{
		writesFile: nil, actionsFile: nil, sbdDiskFile: make([]byte, 1<<20), agentFile: writerAgent,
		fabricFile: fabricAgent, wrapperFile: []byte(daemonWrapper),
	}
	for _, program := range []string{"gpcs", "gpcsd"} {
		data, err := os.ReadFile(filepath.Join(binDir, program))
		if err != nil {
			return err
		}
		files[program] = data
	}
	// A process that another set-up forks meanwhile would inherit an open file, and exec would fail with ETXTBSY.
	syscall.ForkLock.RLock()
	defer syscall.ForkLock.RUnlock()
	for name, data := range files {
		if err := os.WriteFile(filepath.Join(dir, name), data, 0o755); err != nil {
			return err
		}
	}
	return nil
}

// logPipe stands in for journald. It copies a daemon's log from a named pipe to a file, and can stop reading.
type logPipe struct {
	pipe, file *os.File
	copied     chan struct{} // closed when the copying goroutine has returned

	mu      sync.Mutex
	resumed *sync.Cond
	hung    bool
}

// openLogPipe creates the named pipe pipePath and starts to copy from it to filePath.
func openLogPipe(pipePath, filePath string) (*logPipe, error) {
	if err := unix.Mkfifo(pipePath, 0o600); err != nil {
		return nil, &os.PathError{Op: "mkfifo", Path: pipePath, Err: err}
	}
	pipe, err := os.OpenFile(pipePath, os.O_RDWR, 0)
	if err != nil {
		return nil, err
	}
	file, err := os.Create(filePath)
	if err != nil {
		return nil, errors.Join(err, pipe.Close())
	}
	l := &logPipe{pipe: pipe, file: file, copied: make(chan struct{})}
	l.resumed = sync.NewCond(&l.mu)
	go l.copyLines()
	return l, nil
}

func (l *logPipe) copyLines() {
	defer close(l.copied)
	for reader := bufio.NewReader(l.pipe); ; {
		line, err := reader.ReadBytes('\n')
		if err != nil {
			return
		}
		if len(line) > 1 { // hang fills the pipe with empty lines
			_, _ = l.file.Write(line) // the log is only a diagnostic aid
		}
		l.mu.Lock()
		for l.hung {
			l.resumed.Wait()
		}
		l.mu.Unlock()
	}
}

// hang stops reading and fills the pipe, so that the daemon's next write blocks.
func (l *logPipe) hang() error {
	l.setHung(true)
	if err := l.pipe.SetWriteDeadline(time.Now().Add(200 * time.Millisecond)); err != nil {
		return err
	}
	for filler := bytes.Repeat([]byte{'\n'}, 64<<10); ; {
		if _, err := l.pipe.Write(filler); errors.Is(err, os.ErrDeadlineExceeded) {
			return nil
		} else if err != nil {
			return err
		}
	}
}

func (l *logPipe) setHung(hung bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.hung = hung
	l.resumed.Broadcast()
}

func (l *logPipe) close() error {
	l.setHung(false)
	err := l.pipe.Close()
	<-l.copied
	return errors.Join(err, l.file.Close())
}

// readWrites reads the data appended to the shared file since the previous call, and feeds it to r.writes.
func (r *run) readWrites() error {
	_, err := io.Copy(r.writes, r.writesFile)
	return err
}
