package diagnostics

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"

	"gpcs/internal/base/launch"
	"gpcs/internal/cib/redact"
)

const (
	// LogFile is the only file of a report with Options.OnlyLog.
	LogFile = "log.txt"
	// MaxLogLines and maxLogTail limit each of its two sources.
	MaxLogLines = 1000
	maxLogTail  = 256 << 10
)

// addCommandOutput adds the output of system commands such as ip and journalctl.
func (c *collector) addCommandOutput(ctx context.Context) {
	for name, argv := range map[string][]string{
		"uname.txt": {"uname", "-a"}, "addresses.txt": {"ip", "-o", "address"}, "routes.txt": {"ip", "route"}, "sockets.txt": {"ss", "-lntu"},
		"disks.txt": {"df", "-hT"}, "uptime.txt": {"uptime"},
		"kernel.txt": c.journalctl("_TRANSPORT=kernel"), "journal.txt": c.journalctl(c.clusterUnits()...),
	} {
		if out := c.output(ctx, argv); len(out) > 0 {
			c.files.Text[name] = out
		}
	}
}

// output runs a command, and returns the end of its output. It skips one that is not installed.
func (c *collector) output(ctx context.Context, argv []string) []byte {
	program, err := launch.LookPath(argv[0])
	if err != nil {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, commandTimeout)
	defer cancel()
	cmd, out := launch.Command(program, argv[1:]...), &tailWriter{limit: maxLog}
	cmd.Stdout = out
	if err := cmd.Run(ctx); err != nil {
		c.recordMissing(strings.Join(argv, " "), err)
	}
	return out.lines()
}

func (c *collector) journalctl(args ...string) []string {
	return append([]string{"journalctl", "--no-pager", "-o", "short-iso-precise",
		"--since", fmt.Sprint("@", c.From.Unix()), "--until", fmt.Sprint("@", c.To.Unix())}, args...)
}

// clusterUnits returns the arguments of journalctl that select the cluster's messages. Without systemd, as in a sandbox, they
// belong to no unit.
func (c *collector) clusterUnits() []string {
	if _, err := os.Stat(c.Root.Join("/run/systemd/system")); err != nil {
		return []string{"_TRANSPORT=syslog"}
	}
	return []string{"-u", "gpcsd.service", "-u", "pcsd.service", "-u", "pacemaker.service", "-u", "corosync.service", "-u", "pacemaker_remote.service"}
}

// logTail returns the result for Options.OnlyLog. Only a node without systemd has the log file.
func (c *collector) logTail(ctx context.Context, secrets *redact.Secrets) Files {
	text, _ := readTail(c.Root.Join("/var/log/gpcsd.log"), maxLogTail)
	if len(text) == maxLogTail { // the first line is cut, so a secret in it might not be recognized
		_, text, _ = bytes.Cut(text, []byte("\n"))
	}
	journal := c.output(ctx, c.journalctl(append(c.clusterUnits(), "--quiet", "--lines", strconv.Itoa(MaxLogLines))...))
	text = slices.Concat(journal, Within(text, c.From, c.To))
	secrets.Learn(text)
	return Files{Text: map[string][]byte{LogFile: secrets.Hide(text)}, Missing: c.files.Missing}
}
