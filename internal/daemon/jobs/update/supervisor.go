package update

import (
	"context"
	"os"
	"os/signal"
	"syscall"

	"gpcs/internal/admin/systemd"
	"gpcs/internal/base/launch"
	"gpcs/internal/base/paths"
)

const (
	// SupervisorCommand is the first argument of gpcsd that makes it call Supervise. The second one is the ID of the
	// job.
	SupervisorCommand = "supervise-update"
	processName       = "gpcs-update"
	// commandVariable passes the command to the supervisor and to the shell. Every user can read the arguments of a
	// process, but only root can read its environment.
	commandVariable = "GPCS_UPDATE"
)

// Supervise runs the update command of a job, and stores its output and its result. It is the main function of the
// process that Host.Start starts. It never ends the command, because an interrupted package manager can leave a host
// unable to boot.
func Supervise(root paths.Root, job string) error {
	launch.WithoutLauncher()
	_ = os.WriteFile("/proc/self/comm", []byte(processName), 0) // the name is only for ps and pkill
	// A stop of the scope signals all of its processes. The supervisor stays to record how the command has ended.
	signal.Notify(make(chan os.Signal, 1), syscall.SIGTERM, syscall.SIGINT, syscall.SIGHUP)

	output := createLog(root, job)
	defer output.close()
	// A process that an earlier update has left behind keeps its scope, so each job has its own.
	err := systemd.EnterScope(context.Background(), root, processName+"-"+job, "Update of a rolling reboot (gpcs)")
	if err == nil {
		err = shellCommand(output).Run(context.Background())
	}
	ended := result{Job: job, Output: lastLines(output.content)}
	if err != nil {
		ended.Error = err.Error()
	}
	return writeJSON(resultFile(root), ended)
}

// shellCommand returns the shell that runs the update. It has no terminal and no input, so a question gets an end of
// file.
func shellCommand(output *logWriter) *launch.Cmd {
	cmd := launch.Command("/bin/sh", "-c", `eval "unset `+commandVariable+`; $`+commandVariable+`"`)
	cmd.Stdout, cmd.Stderr = output, output
	cmd.Env = []string{
		commandVariable + "=" + os.Getenv(commandVariable),
		"PATH=" + os.Getenv("PATH"),
		"HOME=/root",
		"LANG=C.UTF-8",
		"DEBIAN_FRONTEND=noninteractive",
		"NEEDRESTART_SUSPEND=1", // needrestart would restart cluster services just before the reboot
	}
	return cmd
}
