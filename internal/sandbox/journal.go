package sandbox

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"syscall"
)

// journaldPaths are the locations of systemd-journald on RHEL and on Debian.
var journaldPaths = []string{"/usr/lib/systemd/systemd-journald", "/lib/systemd/systemd-journald"}

// journaldConfig overrides the host's settings. It keeps a node's journal in memory, and away from the host's kernel log,
// audit setting and terminals.
const journaldConfig = `[Journal]
Storage=volatile
RuntimeMaxUse=16M
ReadKMsg=no
Audit=
ForwardToSyslog=no
ForwardToKMsg=no
ForwardToConsole=no
ForwardToWall=no
`

// startJournal starts systemd-journald in a node, if it is installed. Most agents report their errors only through syslog.
func startJournal() error {
	installed := slices.IndexFunc(journaldPaths, exists)
	if installed < 0 {
		return nil
	}
	const dir = "/run/systemd/journald.conf.d"
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return err
	}
	if err := os.WriteFile(filepath.Join(dir, "zz-gpcs-sandbox.conf"), []byte(journaldConfig), 0o644); err != nil {
		return err
	}
	if err := link("/run/systemd/journal/dev-log", "/dev/log"); err != nil {
		return err
	}
	cmd := &exec.Cmd{Path: journaldPaths[installed], Dir: "/", Env: nodeEnvironment(), SysProcAttr: &syscall.SysProcAttr{Setsid: true}}
	if err := cmd.Start(); err != nil {
		return err
	}
	return cmd.Process.Release() // the function reap collects the exit status
}
