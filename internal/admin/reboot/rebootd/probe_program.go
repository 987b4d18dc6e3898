package rebootd

import (
	"context"
	"errors"
	"fmt"
	"os"
	"syscall"

	"gpcs/internal/admin/drill"
	"gpcs/internal/base/launch"
)

// checkProgram returns an error unless only gpcsd's user can change a probe's program, which runs as that user.
func checkProgram(path string) error {
	info, err := os.Stat(path)
	if err != nil {
		return err
	}
	owner, ok := info.Sys().(*syscall.Stat_t)
	if !ok || int(owner.Uid) != os.Geteuid() || !info.Mode().IsRegular() || info.Mode().Perm()&0o022 != 0 {
		return fmt.Errorf("%s must be a file that belongs to root, and that no other user can write", path)
	}
	return nil
}

// runProgram runs a probe's program once. It discards the output, which may contain a secret and would be stored in the CIB.
func runProgram(ctx context.Context, path string) error {
	ctx, cancel := context.WithTimeout(ctx, drill.AttemptTimeout)
	defer cancel()
	cmd := launch.Command(path)
	cmd.Setsid = true // the timeout also ends the client that a script has started
	err := cmd.Run(ctx)
	if err != nil && errors.Is(ctx.Err(), context.DeadlineExceeded) {
		return fmt.Errorf("no result within %v", drill.AttemptTimeout)
	}
	return err
}
