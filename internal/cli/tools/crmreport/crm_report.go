package crmreport

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"gpcs/internal/admin/backup"
	"gpcs/internal/admin/crmtools"
	"gpcs/internal/admin/diagnostics"
	"gpcs/internal/base/atomicfile"
	"gpcs/internal/base/bounded"
	"gpcs/internal/cib/redact"
	"gpcs/internal/cli/console"
	"gpcs/internal/cli/tools/tool"
)

const crmReportOptions = `
from|f=TIME           Include logs from this time on. The default is 24 hours ago.
to|t=TIME             Include logs up to this time.
dest=PATH             The name of the archive or directory.
nodes|n=NODES         Collect from these nodes instead of all nodes.
single-node|S         Collect from this node only.
as-directory|d        Write a directory instead of an archive.
sos-mode              Collect from this node only, for sos.
no-search|M           Do not search for log files, even with --max-depth.
logfile|l=FILE        Also include this file from this node, without secrets. This option can be repeated.
log-pattern|L=REGEXP  Copy the log lines that match into analysis.txt. This option can be repeated.
sanitize|p=REGEXP     Also mask the values of the CIB attributes whose names match. This option can be repeated.
rsh|e=COMMAND         Collect from the other nodes with this remote shell, and from gpcsd only if that fails.
user|u=USER           Like --rsh, and log in as this user. The defaults are ssh and root.
cluster|c=TYPE        The cluster type. Only corosync is valid.
corosync|C            Same as --cluster=corosync.
max-depth|D=DEPTH     Also search /var/log for cluster messages, to this depth. Other nodes need --rsh or --user.
verbose|V             List the collected files.
version|v             Print the version.
features              Same as --version.
`

// crmReport implements crm_report(8). It collects the same diagnostic data as "pcs cluster report", for callers that
// use the Pacemaker tool, such as the pacemaker plugin of sos.
func crmReport(ctx context.Context, t *tool.Invocation) int {
	if err := t.ParseLeniently(crmReportOptions); err != nil {
		return t.UsageError(err)
	}
	if t.HasOption("version") || t.HasOption("features") {
		return t.PrintTextVersion()
	}
	if kind := cmp.Or(t.LastValue("cluster"), "corosync"); kind != "corosync" {
		return t.Errorf(tool.ExitUsage, "unknown cluster type %q: only corosync is supported", kind)
	}
	now := t.Clock()
	from, to := now.AddDate(0, 0, -1), now.Add(time.Minute) // allow for clock skew between nodes
	for option, at := range map[string]*time.Time{"from": &from, "to": &to} {
		text, given := t.Option(option)
		if !given {
			continue
		}
		var err error
		if *at, err = reportTime(text); err != nil {
			return t.Errorf(tool.ExitUsage, "'%s' is not a valid --%s value, use \"YYYY-M-D H:M:S\"", text, option)
		}
	}
	dest, given := t.Option("dest")
	if !given && len(t.Operands) > 0 {
		dest = t.Operands[0]
	} else if !given {
		dest = "pcmk-" + now.Format("Mon-02-Jan-2006")
	}
	directory := t.HasOption("as-directory")
	if !directory {
		dest = strings.TrimSuffix(dest, console.BackupSuffix) + console.BackupSuffix
		if _, err := os.Lstat(dest); err == nil {
			return t.Errorf(tool.ExitCantCreate, "Destination %s already exists, specify an alternate name with --dest", dest)
		}
	}
	files, err := reportFiles(ctx, t, from, to)
	if err == nil {
		err = amendReport(ctx, t, files, from, to)
	}
	if err != nil {
		return t.Errorf(tool.ExitError, "%v", console.ErrorReason(err))
	}
	if directory {
		err = writeReport(dest, files)
	} else {
		err = PackReport(ctx, t.Call, dest, files)
	}
	if err != nil {
		return t.Errorf(tool.ExitError, "%v", err)
	}
	if t.HasOption("verbose") {
		for _, name := range slices.Sorted(maps.Keys(files)) {
			t.Errorf(tool.ExitOK, "Collected %s", name)
		}
	}
	t.Errorf(tool.ExitOK, "Collected results are available in %s", dest)
	return tool.ExitOK
}

// reportFiles collects the report files of the selected nodes. Each path starts with the name of its node.
func reportFiles(ctx context.Context, t *tool.Invocation, from, to time.Time) (map[string][]byte, error) {
	if !t.HasOption("single-node") && !t.HasOption("sos-mode") {
		var nodes []string
		for _, w := range t.Options {
			if w.Name == "nodes" {
				nodes = append(nodes, strings.Fields(w.Value)...)
			}
		}
		if _, err := os.Stat(t.Root.CorosyncConf()); nodes == nil && !errors.Is(err, fs.ErrNotExist) {
			if nodes, err = t.ClusterNodes(); err != nil {
				return nil, err
			}
		}
		if nodes != nil {
			return collectFromNodes(ctx, t, nodes, from, to)
		}
	}
	hostname, err := os.Hostname()
	if err != nil {
		return nil, err
	}
	options := diagnostics.Options{Root: t.Root, From: from, To: to}
	if doc, err := t.LoadUnfilteredCIB(ctx); err == nil {
		options.Doc = doc // if the cluster is stopped, the CIB on disk is used instead
	}
	files := map[string][]byte{}
	part := diagnostics.Node(ctx, options)
	for name, text := range part.Text {
		files[filepath.Join(hostname, name)] = text
	}
	if len(part.Missing) > 0 {
		files[filepath.Join(hostname, diagnostics.MissingListFile)] = []byte(strings.Join(part.Missing, "\n") + "\n")
	}
	return files, nil
}

// amendReport applies --logfile, --max-depth, --sanitize and --log-pattern to the files of a report.
func amendReport(ctx context.Context, t *tool.Invocation, files map[string][]byte, from, to time.Time) error {
	secretNames, errNames := regexp.Compile(strings.Join(t.OptionValues("sanitize"), "|"))
	interesting, errLines := regexp.Compile(strings.Join(t.OptionValues("log-pattern"), "|"))
	if err := errors.Join(errNames, errLines); err != nil {
		return err
	}
	secrets := new(redact.Secrets)
	if doc, err := t.LoadUnfilteredCIB(ctx); err == nil {
		secrets = redact.FromCIB(doc, t.Agents().PrivateParameters)
	}
	for i, name := range t.OptionValues("logfile") {
		data, err := bounded.ReadFile(name, backup.MaxReportSize)
		if errors.Is(err, fs.ErrNotExist) { // scripts pass the log files of Pacemaker and Corosync, which may not exist
			t.Errorf(tool.ExitOK, "warning: skipping %s, which does not exist", name)
			continue
		}
		if err != nil {
			return err
		}
		files[fmt.Sprintf("logfile%d-%s.log", i+1, filepath.Base(name))] = secrets.Hide(data)
	}
	found, err := searchLogs(t, from, to)
	if err != nil {
		return err
	}
	for name, lines := range found {
		secrets.Learn(lines)
		files[name] = secrets.Hide(lines)
	}
	if t.HasOption("sanitize") {
		crmtools.MaskAttributes(files, secretNames)
	}
	if t.HasOption("log-pattern") {
		files["analysis.txt"] = crmtools.MatchingLogLines(files, interesting)
	}
	return nil
}

// writeReport writes the files of a report to a directory, and creates the directory if necessary.
func writeReport(dir string, files map[string][]byte) error {
	for name, text := range files {
		file := filepath.Join(dir, name)
		if err := os.MkdirAll(filepath.Dir(file), 0o700); err != nil {
			return console.Fail("unable to write the report: %s", console.PathReason(err))
		}
		if err := atomicfile.Write(file, text, 0o600); err != nil {
			return console.Fail("unable to write '%s': %s", file, console.PathReason(err))
		}
	}
	return nil
}

// PackReport writes the files of a report to the compressed archive name.
func PackReport(ctx context.Context, c *console.Call, name string, files map[string][]byte) error {
	data, err := diagnostics.Pack(strings.TrimSuffix(filepath.Base(name), console.BackupSuffix), files, c.Clock())
	if err != nil {
		return console.Fail("unable to create tarball: %v", err)
	}
	if data, err = c.Compress(ctx, data); err != nil {
		return console.Fail("unable to create tarball: %v", err)
	}
	if err := atomicfile.Write(name, data, 0o600); err != nil {
		return console.Fail("unable to write '%s': %s", name, console.PathReason(err))
	}
	return nil
}

// ReportTimes parses --from and --to. The default period is the last 24 hours.
func ReportTimes(c *console.Call, now time.Time) (from, to time.Time, err error) {
	from, to = now.AddDate(0, 0, -1), now.Add(time.Minute) // allow for clock skew between nodes
	for option, at := range map[string]*time.Time{"--from": &from, "--to": &to} {
		text, given := c.Value(option)
		if !given {
			continue
		}
		if *at, err = reportTime(text); err != nil {
			return from, to, console.Fail("'%s' is not a valid %s value, use YYYY-M-D H:M:S", text, strings.TrimLeft(option, "-"))
		}
	}
	if to.Before(from) {
		return from, to, console.Fail("--to is before --from")
	}
	return from, to, nil
}

func reportTime(text string) (at time.Time, err error) {
	for _, layout := range []string{"2006-1-2 15:4:5", "2006-1-2 15:4", "2006-1-2"} {
		if at, err = time.ParseInLocation(layout, strings.TrimSpace(text), time.Local); err == nil {
			return at, nil
		}
	}
	return at, err
}

// collectFromDaemons requests the report files from the daemon of each node.
func collectFromDaemons(ctx context.Context, c *console.Call, nodes []string, from, to time.Time) (map[string][]byte, error) {
	e, err := c.Rollout()
	if err != nil {
		return nil, err
	}
	return diagnostics.FromNodes(ctx, e, nodes, from, to)
}
