package crmreport

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"os/exec"
	"path"
	"strconv"
	"strings"
	"time"

	"gpcs/internal/admin/backup"
	"gpcs/internal/admin/diagnostics"
	"gpcs/internal/base/bounded"
	"gpcs/internal/base/lazyregexp"
	"gpcs/internal/cli/console"
	"gpcs/internal/cli/tools/tool"
)

// This file has the optional data sources of crm_report: a remote shell, and a search for log files.

// collectFromNodes returns the report files of the nodes. With --rsh or --user, it uses a remote shell for the other
// nodes. It requests the files of all remaining nodes from gpcsd.
func collectFromNodes(ctx context.Context, t *tool.Invocation, nodes []string, from, to time.Time) (map[string][]byte, error) {
	hostname, _ := os.Hostname() // on error, the empty name matches no node
	files := map[string][]byte{}
	var remaining []string
	for _, node := range nodes {
		if !t.HasOption("rsh") && !t.HasOption("user") || node == hostname {
			remaining = append(remaining, node)
			continue
		}
		part, err := collectByShell(ctx, t, node, from, to)
		if err != nil {
			t.Errorf(tool.ExitOK, "warning: cannot collect the report from %s with the remote shell: %v", node, err)
			remaining = append(remaining, node)
		}
		for name, text := range part {
			files[path.Join(node, name)] = text
		}
	}
	if len(remaining) == 0 {
		return files, nil
	}
	rest, err := collectFromDaemons(ctx, t.Call, remaining, from, to)
	if len(files) == 0 {
		return rest, err
	}
	maps.Copy(files, rest) // collectFromDaemons has warned about each node that failed
	return files, nil
}

const (
	// remoteReportScript prints a tar archive of a node's report files for a period in UTC.
	remoteReportScript = `d=$(mktemp -d) || exit; TZ=UTC crm_report -S -d --dest "$d" -f '%s' -t '%s' %s >/dev/null 2>&1 && ` +
		`cd "$d/$(uname -n)" && { [ ! -d ../found-logs ] || mv ../found-logs .; } && tar -cf - .; s=$?; rm -rf "$d"; exit $s`
	remoteReportTimeout = 5 * time.Minute
)

// collectByShell runs crm_report on a node through the remote shell, and returns the files of its report.
func collectByShell(ctx context.Context, t *tool.Invocation, node string, from, to time.Time) (backup.Archive, error) {
	shell := strings.Fields(cmp.Or(strings.TrimSpace(t.LastValue("rsh")), "ssh -T"))
	if strings.HasPrefix(node, "-") || !fs.ValidPath(node) {
		return nil, fmt.Errorf("%q is not a valid node name", node)
	}
	ctx, cancel := context.WithTimeout(ctx, remoteReportTimeout)
	defer cancel()
	search := ""
	if depth, err := strconv.Atoi(t.LastValue("max-depth")); err == nil && !t.HasOption("no-search") {
		search = fmt.Sprint("-D ", depth)
	}
	script := fmt.Sprintf(remoteReportScript, from.UTC().Format(time.DateTime), to.UTC().Format(time.DateTime), search)
	cmd := exec.CommandContext(ctx, shell[0], append(shell[1:], "-l", cmp.Or(t.LastValue("user"), "root"), node, script)...)
	cmd.Stderr, cmd.WaitDelay = t.Stderr, time.Second
	data, err := cmd.Output()
	if err != nil {
		return nil, err
	}
	return backup.OpenLimited(data, backup.MaxReportSize)
}

var (
	logFileName    = lazyregexp.Of(`(\.log|^messages|^syslog)(\.\d+|-\d+)?$`)
	clusterMessage = lazyregexp.Of(`\b(gpcsd|pcsd|pacemakerd?|corosync|sbd|booth)\b`)
)

// searchLogs implements --max-depth. It returns the cluster's messages in this node's log files, by report file name.
func searchLogs(t *tool.Invocation, from, to time.Time) (map[string][]byte, error) {
	if !t.HasOption("max-depth") || t.HasOption("no-search") {
		return nil, nil
	}
	depth, err := strconv.Atoi(t.LastValue("max-depth"))
	if err != nil || depth < 0 {
		return nil, console.Fail("invalid --max-depth value %q: expected a number such as 5", t.LastValue("max-depth"))
	}
	dir, found := t.Root.Join("/var/log"), map[string][]byte{}
	return found, fs.WalkDir(os.DirFS(dir), ".", func(name string, entry fs.DirEntry, err error) error {
		var data []byte
		switch {
		case err != nil || name == ".":
		case strings.Count(name, "/") >= depth:
			return fs.SkipDir
		case entry.Type().IsRegular() && logFileName().MatchString(entry.Name()):
			data, err = bounded.ReadFile(path.Join(dir, name), backup.MaxReportSize)
		}
		if err != nil {
			t.Errorf(tool.ExitOK, "warning: skipping %s: %s", path.Join(dir, name), console.PathReason(err))
		}
		for line := range bytes.Lines(diagnostics.Within(data, from, to)) {
			if key := path.Join("found-logs", name); clusterMessage().Match(line) {
				found[key] = append(found[key], line...)
			}
		}
		return nil
	})
}
