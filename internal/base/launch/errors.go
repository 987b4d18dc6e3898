package launch

import (
	"errors"
	"os"
	"strconv"
	"syscall"
)

// ErrStatusLost is the error of Wait if the launcher died before a recorded child exited. The child may still be
// running.
var ErrStatusLost = errors.New("the launcher process died, so the exit status is lost")

// ExitError is the error of a program that did not exit with status 0.
type ExitError struct{ Status syscall.WaitStatus }

func (e *ExitError) Error() string {
	if e.Status.Signaled() {
		return "signal: " + e.Status.Signal().String()
	}
	return "exit status " + strconv.Itoa(e.Status.ExitStatus())
}

// ExitCode returns the exit status for an error of Wait or Run, which is 0 for nil and -1 after a signal. If the
// program did not run to its end for another reason, ExitCode returns -1 and false.
func ExitCode(err error) (code int, exited bool) {
	var exit *ExitError
	switch {
	case err == nil:
		return 0, true
	case errors.As(err, &exit):
		return exit.Status.ExitStatus(), true
	}
	return -1, false
}

func execError(path string, errno syscall.Errno) error {
	return &os.PathError{Op: "fork/exec", Path: path, Err: errno}
}
