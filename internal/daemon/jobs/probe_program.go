package jobs

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"syscall"

	"gpcs/internal/admin/drill"
	"gpcs/internal/base/launch"
)

// checkProgram returns an error unless only root and gpcsd's user can replace a probe's program, which runs as that user.
func checkProgram(path string) error {
	resolved, err := filepath.EvalSymlinks(path)
	if err != nil {
		return err
	}
	for _, name := range []string{resolved, filepath.Dir(path)} {
		for ; name != "/"; name = filepath.Dir(name) {
			info, err := os.Stat(name)
			if err != nil {
				return err
			}
			owner, ok := info.Sys().(*syscall.Stat_t)
			if !ok || owner.Uid != 0 && int(owner.Uid) != os.Geteuid() || info.Mode().Perm()&0o022 != 0 {
				return fmt.Errorf("%s must belong to root, and no other user may write it", name)
			}
		}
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
