package main

import (
	"io"
	"os"
	"path/filepath"

	"gpcs/internal/base/launch"
	"gpcs/internal/base/logging"
	"gpcs/internal/base/paths"
	"gpcs/internal/remote/remoted"
)

// maxLogSize is the size above which a container's log file is rotated at startup.
const maxLogSize = 10 << 20

// runAsInit runs "gpcsd remote" as PID 1 of a container. It starts the daemon as a child process and exits with the
// child's status.
func runAsInit(debug bool) error {
	root := paths.FromEnv()
	out := io.Writer(os.Stderr)
	file, logErr := openLog(root.InitLog())
	if logErr == nil {
		out = io.MultiWriter(file, os.Stderr)
	}
	log := logging.New(out, logLevel(debug)).With(logging.Key, logging.Remoted)
	if logErr != nil {
		log.Warn("failed to open log file; logging to stderr only", "err", logErr)
	}
	if err := remoted.LoadEnvironment(root.InitEnvironment()); err != nil {
		log.Warn("failed to load some environment variables", "err", err)
	}
	if err := remoted.PrepareContainer(root); err != nil {
		log.Warn("failed to prepare container; agents may be missing tools", "err", err)
	}
	self, err := os.Executable()
	if err != nil {
		return err
	}
	launch.WithoutLauncher() // this is the only child
	status, err := remoted.RunInit(append([]string{self}, os.Args[1:]...), out)
	if err != nil {
		return err
	}
	log.Info("daemon exited; stopping container", "status", status)
	logging.Flush()
	os.Exit(status)
	return nil
}

func openLog(name string) (*os.File, error) {
	if info, err := os.Stat(name); err == nil && info.Size() > maxLogSize {
		if err := os.Rename(name, name+".1"); err != nil {
			return nil, err
		}
	}
	if err := os.MkdirAll(filepath.Dir(name), 0o755); err != nil {
		return nil, err
	}
	return os.OpenFile(name, os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o640)
}
