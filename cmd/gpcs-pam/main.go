// Gpcs-pam runs one PAM transaction for gpcsd. PAM modules are shared libraries, which the statically linked gpcsd
// cannot load. Unlike su or login, gpcs-pam lets its caller choose the PAM service.
//
// Standard input has five fields, separated by NUL: the service, the user, the password, the remote host and the
// configuration directory. An empty password selects the account check alone. An empty directory selects the system's
// configuration. A running gpcsd also calls the gpcs-pam of a later release, so this format must not change.
//
// If PAM accepts the request, gpcs-pam prints "gpcs-pam: accepted". Otherwise it prints the reason, and exits with
// status 1 for a refusal or with status 2 if PAM could not be called.
package main

import (
	"errors"
	"fmt"
	"io"
	"os"
	"runtime"
	"strings"

	"golang.org/x/sys/unix"
)

// PAM modules expect to run on the main thread, with its large stack.
func init() { runtime.LockOSThread() }

type request struct {
	service, user, password, remoteHost, configDir string
}

func main() {
	result, err := takeStdout()
	if err == nil {
		err = run()
	}
	switch {
	case err == nil:
		fmt.Fprintln(result, "gpcs-pam: accepted")
	case errors.As(err, new(refusal)):
		fmt.Fprintln(result, err)
		os.Exit(1)
	default:
		fmt.Fprintln(result, err)
		os.Exit(2)
	}
}

// takeStdout returns standard output, and redirects descriptor 1 to standard error. PAM modules and the programs that
// they run can then no longer write the result.
func takeStdout() (*os.File, error) {
	fd, err := unix.FcntlInt(1, unix.F_DUPFD_CLOEXEC, 3)
	if err != nil {
		return os.Stdout, fmt.Errorf("duplicate standard output: %w", err)
	}
	return os.NewFile(uintptr(fd), "result"), unix.Dup3(2, 1, 0)
}

func run() error {
	errUsage := errors.New("gpcs-pam is an internal program of gpcsd, and expects a request on standard input")
	if len(os.Args) > 1 {
		return errUsage
	}
	input, err := io.ReadAll(os.Stdin)
	if err != nil {
		return fmt.Errorf("read request: %w", err)
	}
	f := strings.Split(string(input), "\x00")
	if len(f) != 5 {
		return errUsage
	}
	lib, err := loadLibpam()
	if err != nil {
		return fmt.Errorf("%w. Install Linux-PAM 1.4 or later", err)
	}
	return lib.transact(request{service: f[0], user: f[1], password: f[2], remoteHost: f[3], configDir: f[4]})
}
