package main

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/json"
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
	callTimeout = 20 * time.Second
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

// newerAttributes are the attributes of the XML status that Pacemaker 3.0.2 added. gpcs prints them.
var newerAttributes = regexp.MustCompile(` (removed|fencing-enabled|fencing-timeout-ms)="[^"]*"`)

// clusterOptionsOrder matches two attributes of <cluster_options> that Pacemaker 3.0.2 moved.
var clusterOptionsOrder = regexp.MustCompile(`(<cluster_options)( symmetric.*)( priority-fencing-delay-ms="\d+")( stonith-enabled="\w+")( stonith-timeout-ms="\d+")`)

// as300 returns the result with the XML status in the form of Pacemaker 3.0.0.
func (r result) as300() result {
	r.Stdout = clusterOptionsOrder.ReplaceAllString(newerAttributes.ReplaceAllString(r.Stdout, ""), "$1$4$2$5$3")
	return r
}

// runner runs calls on fresh copies of its files.
type runner struct{ files map[string]string }

// run runs a shell command with the tools that are in path.
func (r runner) run(path, command string) (result, error) {
	if err := errors.Join(os.RemoveAll(workDir), os.Mkdir(workDir, 0o755)); err != nil {
		return result{}, err
	}
	for name, text := range r.files {
		if err := os.WriteFile(filepath.Join(workDir, name), []byte(text), 0o644); err != nil {
			return result{}, err
		}
	}
	ctx, cancel := context.WithTimeout(context.Background(), callTimeout)
	defer cancel()
	cmd := exec.CommandContext(ctx, "/bin/sh", "-c", command)
	cmd.Dir, cmd.WaitDelay = workDir, time.Second
	cmd.Env = []string{"PATH=" + path, "TZ=UTC", "LC_ALL=C", "SHELL=/bin/sh", "HOME=/root", "USER=root",
		"CIB_file=" + cibFile, "CIB_shadow_dir=" + workDir}
	var stdout, stderr bytes.Buffer
	cmd.Stdout, cmd.Stderr = &stdout, &stderr
	start := time.Now()
	if err := cmd.Run(); cmd.ProcessState == nil {
		return result{}, fmt.Errorf("run %s: %w", command, err)
	}
	end := time.Now()
	return result{cmd.ProcessState.ExitCode(), normalize(stdout.String(), start, end), normalize(stderr.String(), start, end)}, nil
}

// runReal runs a command with the real tools, unless the cache has its result.
func (r runner) runReal(command string) (result, error) {
	key, err := json.Marshal([]any{command, r.files})
	if err != nil {
		return result{}, err
	}
	file := filepath.Join(cacheDir, fmt.Sprintf("%x", sha256.Sum256(key)))
	var res result
	if data, err := os.ReadFile(file); err == nil && json.Unmarshal(data, &res) == nil {
		return res, nil
	}
	if res, err = r.run(realPath, command); err != nil {
		return res, err
	}
	data, err := json.Marshal(res)
	if err != nil {
		return res, err
	}
	return res, os.WriteFile(file, data, 0o644)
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

// normalize masks version strings, and the times between start and end, when the call ran.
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
