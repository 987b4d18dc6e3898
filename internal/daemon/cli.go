package daemon

import (
	"bytes"
	"context"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"gpcs/internal/agent/catalog"
	"gpcs/internal/api/client"
	"gpcs/internal/base/launch"
	"gpcs/internal/base/machine"
	"gpcs/internal/server"
)

// cliExitTimeout is the time between SIGTERM and SIGKILL for a canceled CLI process.
const cliExitTimeout = 5 * time.Second

// runCLI runs the gpcs executable that is installed next to gpcsd, under the name pcs.
func (d *Daemon) runCLI(ctx context.Context, run server.Invocation) (server.Output, error) {
	self, err := os.Executable()
	if err != nil {
		return server.Output{}, err
	}
	cmd := launch.Command(filepath.Join(filepath.Dir(self), "gpcs"), run.Args...)
	cmd.Args[0] = "pcs"
	cmd.Env = append(catalog.Inherited(), "PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin", "LC_ALL=C", "HOME=/root")
	cmd.Env = append(cmd.Env, client.CallerEnviron(run.User)...)
	var out, errs bytes.Buffer
	cmd.Dir, cmd.Stdin, cmd.Stdout, cmd.Stderr = "/", strings.NewReader(run.Stdin), &out, &errs
	cmd.StopSignal, cmd.Grace = syscall.SIGTERM, cliExitTimeout
	err = machine.Run(ctx, d.opts.Machine, cmd)
	code, _ := launch.ExitCode(err)
	if code >= 0 {
		err = nil
	}
	return server.Output{Stdout: out.String(), Stderr: errs.String(), Code: code}, err
}
