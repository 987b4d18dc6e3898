package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"syscall"
	"time"
)

const (
	cibFile     = "cib.xml"
	callTimeout = 30 * time.Second // the real stonith_admin tries to connect for 18 seconds
)

// result is the normalized outcome of one call.
type result struct {
	Status         int
	Stdout, Stderr string
}

func (r result) String() string {
	return fmt.Sprintf("exit status %d\n-- stdout\n%s-- stderr\n%s", r.Status, r.Stdout, r.Stderr)
}

// crashed reports whether a signal killed the tool. The shell reports that as 128 plus the signal number.
func (r result) crashed() bool {
	return r.Status == 128+int(syscall.SIGSEGV) || r.Status == 128+int(syscall.SIGABRT)
}

// timedOut reports whether the call was killed after callTimeout.
func (r result) timedOut() bool { return r.Status < 0 }

// request is a shell command to run on fresh copies of some files.
type request struct {
	Path, Command string
	Files         map[string]string
}

// run runs the request. It must be called inside a sandbox process.
func (r request) run() (result, error) {
	for _, dir := range []string{workDir, agentStateDir} {
		if err := errors.Join(os.RemoveAll(dir), os.MkdirAll(dir, 0o755)); err != nil {
			return result{}, err
		}
	}
	for name, text := range r.Files {
		if err := os.WriteFile(filepath.Join(workDir, name), []byte(text), 0o644); err != nil {
			return result{}, err
		}
	}
	ctx, cancel := context.WithTimeout(context.Background(), callTimeout)
	defer cancel()
	cmd := exec.CommandContext(ctx, "/bin/sh", "-c", r.Command)
	cmd.Dir, cmd.WaitDelay = workDir, time.Second
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) }
	cmd.Env = []string{"PATH=" + r.Path, "TZ=UTC", "LC_ALL=C", "SHELL=/bin/sh", "HOME=/root", "USER=root",
		"CIB_file=" + cibFile, "CIB_shadow_dir=" + workDir}
	var stdout, stderr bytes.Buffer
	cmd.Stdout, cmd.Stderr = &stdout, &stderr
	start := time.Now()
	if err := cmd.Run(); cmd.ProcessState == nil {
		return result{}, fmt.Errorf("run %s: %w", r.Command, err)
	}
	end := time.Now()
	return result{cmd.ProcessState.ExitCode(), normalize(stdout.String(), start, end), normalize(stderr.String(), start, end)}, nil
}

// statusScript starts the resources of cib.xml in a simulation, and then records a failure. It sets all
// times to a fixed value.
const statusScript = `set -e
crm_simulate -Q -x cib.xml -u node1 -u node2 -g site -O cib.xml >&2
crm_attribute -N node1 -l reboot -n master-db -v 10; crm_attribute -N node2 -l reboot -n master-db -v 5
crm_attribute -N node1 -l reboot -n load -v 3
for round in 1 2; do crm_simulate -Q -x cib.xml -S -O cib.xml >&2; done
crm_simulate -Q -x cib.xml -i mail_monitor_10000@node2=7 -S -O cib.xml >&2
cibadmin -M -X '<cib dc-uuid="1" have-quorum="1"/>'
sed -E 's/="[0-9]{10}"/="1700000000"/g; s/(cib-last-written)="[^"]*"/\1="Tue Nov 14 22:13:20 2023"/' cib.xml | base64 -w0`

// versionStrings are the parts of the output that name a release or its authors.
var versionStrings = []struct {
	pattern     *regexp.Regexp
	replacement string
}{
	{regexp.MustCompile(`\b(api-version|crm_feature_set|feature_set)="[\d.]+"`), `$1="VERSION"`},
	{regexp.MustCompile(`(?m)^Pacemaker \d[^\n]*\n(Written by [^\n]*\n| Supporting v[^\n]*\n)?`), "Pacemaker VERSION\n"},
	{regexp.MustCompile(`(<version program="Pacemaker"|<pacemakerd) version="[^>]*?(/?>)`), "$1 VERSION$2"},
	{regexp.MustCompile(`(?m)^ +<feature>[^<]*</feature>\n`), ""},
}

// normalize masks version strings, and any timestamps between the call's start and end.
func normalize(text string, start, end time.Time) string {
	for _, v := range versionStrings {
		text = v.pattern.ReplaceAllString(text, v.replacement)
	}
	// time(2) may lag behind the precise clock.
	for second := start.Unix() - 1; second <= end.Unix(); second++ {
		text = strings.ReplaceAll(text, strconv.FormatInt(second, 10), "NOW")
		text = strings.ReplaceAll(text, time.Unix(second, 0).UTC().Format(time.TimeOnly), "NOW")
	}
	return text
}
