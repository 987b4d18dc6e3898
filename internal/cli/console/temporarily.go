package console

import (
	"context"
	"errors"
	"io"
	"os"
	"os/exec"
	"syscall"

	"gpcs/internal/admin/command"
)

// Temporarily applies the edit set, calls during, and then applies the edit unset. It applies unset even if ctx is
// canceled by a signal. If this process cannot roll the change back, because it is killed or the daemon does not
// respond, a fallback process runs undo instead.
//
// Temporarily does not return the outcome of during. The caller reports it afterwards, when the change has been rolled
// back.
func (c *Call) Temporarily(ctx context.Context, set, unset command.Edit, undo command.Change, during func()) error {
	rollback, err := startFallback(c, undo)
	if err != nil {
		return Fail("cannot start the process that rolls back the temporary change: %v\n%s", err, c.edits.summary())
	}
	if err := c.EditCIB(ctx, set); err != nil && ctx.Err() == nil {
		if c.edits.uncertain {
			rollback.takeOver()
		} else {
			rollback.cancel()
		}
		return err
	}
	if ctx.Err() == nil {
		c.edits.temporary = true
		during()
		c.edits.temporary = false
	}
	// Roll back even after a cancellation, because the interrupted request may have been applied.
	if err := c.EditCIB(context.WithoutCancel(ctx), unset); err != nil {
		// A version conflict means that this command has not written anything, so there is nothing to undo.
		if coded := new(command.Error); errors.As(err, &coded) && coded.Report.Code == command.CodeVersionConflict {
			rollback.cancel()
		} else {
			rollback.takeOver()
		}
		return err
	}
	rollback.cancel()
	if ctx.Err() != nil {
		return Fail("interrupted; the command's temporary change was rolled back")
	}
	return nil
}

// fallback is a process that runs an undo job unless this process cancels it. To cancel, this process writes a line to
// the fallback's standard input. If the pipe closes without a line, as it does when this process dies, the job runs.
type fallback struct{ line io.WriteCloser }

// fallbackScript is the shell script of a fallback. It retries for a few minutes, because the cluster may be electing a
// DC. The job does not appear in the process list: it is passed in the environment, which only its owner can read, and
// printf is a shell builtin.
const fallbackScript = `read done && exit
for i in 1 2 3 4 5 6 7 8 9 10 11 12 13 14 15 16 17 18 19 20; do
	printf %s "$GPCS_UNDO_JOB" | "$0" ` + command.WorkerFlag + ` && exit
	sleep 10
done`

// startFallback starts a fallback in a new session, so that signals for this process do not reach it. In a dry run, it
// returns a fallback that does nothing.
func startFallback(c *Call, undo command.Change) (*fallback, error) {
	if c.Plan != nil {
		return &fallback{}, nil
	}
	self, err := os.Executable()
	if err != nil {
		return nil, err
	}
	job, err := command.Job{Request: undo}.Encode()
	if err != nil {
		return nil, err
	}
	cmd := exec.Command("/bin/sh", "-c", fallbackScript, self)
	cmd.Env = append(os.Environ(), "GPCS_UNDO_JOB="+string(job))
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	line, err := cmd.StdinPipe()
	if err != nil {
		return nil, err
	}
	if err := cmd.Start(); err != nil {
		return nil, err
	}
	return &fallback{line: line}, nil
}

// cancel tells the fallback process to exit without running its undo job.
func (h *fallback) cancel() {
	if h.line != nil {
		_, _ = io.WriteString(h.line, "done\n") // if the write fails, the fallback has already exited
		h.takeOver()
	}
}

// takeOver closes the pipe, which makes the fallback process run its undo job unless it was canceled.
func (h *fallback) takeOver() {
	if h.line != nil {
		_ = h.line.Close()
	}
}
