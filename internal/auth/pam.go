package auth

import (
	"cmp"
	"context"
	_ "embed"
	"errors"
	"fmt"
	"os"
	"strings"

	"gpcs/internal/base/launch"
	"gpcs/internal/base/paths"
)

// PAM modules are shared libraries, which a static binary cannot load. gpcsd therefore runs each PAM transaction
// in a child process: the system's Python interpreter with the program below, which calls libpam through ctypes.
// Unlike su or login, the program can choose the PAM service, so /etc/pam.d/pcsd and directory rules for "pcsd" apply.
//
//go:embed pam.py
var pamProgram string

const (
	pamService     = "pcsd"
	pamInterpreter = "/usr/bin/python3"
	// pamAccepted is the output of the program after every PAM call has succeeded.
	pamAccepted = "gpcs-pam: accepted"
)

var errPAMRefused = errors.New("refused by PAM service " + pamService)

// pamRequest is one PAM transaction. If password is empty, only the account is checked.
type pamRequest struct {
	user, password string
	remoteHost     string
}

// runPAM returns nil only if PAM accepts the request. The request is passed on standard input.
func runPAM(ctx context.Context, root paths.Root, r pamRequest) error {
	fields := []string{pamService, r.user, r.password, r.remoteHost}
	if strings.Contains(strings.Join(fields, ""), "\x00") {
		return errWrongPassword
	}
	interpreter := root.Join(pamInterpreter)
	if _, err := os.Stat(interpreter); err != nil {
		return fmt.Errorf("cannot call PAM for a directory user: %w. Install the python3 package", err)
	}
	ctx, cancel := context.WithTimeout(ctx, lookupTimeout)
	defer cancel()
	// -I and -S exclude the environment, the working directory and site packages. -B writes no files.
	cmd := launch.Command(interpreter, "-I", "-S", "-B", "-c", pamProgram)
	cmd.Env, cmd.Dir = systemEnv, "/"
	cmd.Stdin = strings.NewReader(strings.Join(fields, "\x00"))
	cmd.Setsid = true // PAM modules must not have a controlling terminal
	stdout, err := cmd.Output(ctx)
	result := strings.TrimSpace(string(stdout))
	switch {
	case err == nil && result == pamAccepted:
		return nil
	case ctx.Err() != nil:
		return fmt.Errorf("wait for PAM: %w", ctx.Err())
	case result == "":
		return fmt.Errorf("%s did not report a PAM result: %v", interpreter, cmp.Or(err, errors.New("exit status 0")))
	}
	return fmt.Errorf("%w: %s", errPAMRefused, result)
}
