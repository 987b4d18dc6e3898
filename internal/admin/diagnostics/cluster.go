package diagnostics

import (
	"context"
	"errors"
	"os"
	"path"
	"strings"
	"time"

	"gpcs/internal/admin/backup"
	"gpcs/internal/admin/checkup"
	"gpcs/internal/admin/rollout"
	"gpcs/internal/api/client"
	"gpcs/internal/base/report"
	"gpcs/internal/cib"
	"gpcs/internal/cib/edit"
	"gpcs/internal/conf"
	"gpcs/internal/status/doctor"
	"gpcs/internal/status/finding"
)

// ErrNoData means that no node has sent its part of a report.
var ErrNoData = errors.New("no node returned any data for the report. Run 'pcs status pcsd' to see which daemons respond")

// Log returns the newest lines that a node's gpcsd and agents have logged in a period.
func Log(ctx context.Context, t *client.Target, from, to time.Time) ([]string, error) {
	files, err := unpack(t.Log(ctx, from, to))
	lines := strings.FieldsFunc(string(files[LogFile])+string(files["journal.txt"]), func(r rune) bool { return r == '\n' })
	if missing := strings.TrimSpace(string(files[MissingListFile])); len(lines) == 0 && missing != "" {
		return nil, errors.New("cannot read the log of " + t.Name + ": " + missing)
	}
	return append([]string{}, lines[max(0, len(lines)-MaxLogLines):]...), err
}

func unpack(data []byte, err error) (backup.Archive, error) {
	if err != nil {
		return nil, err
	}
	return backup.OpenLimited(data, backup.MaxReportSize)
}

// FromNodes requests the report files from each node, and warns about nodes that fail. Each path begins with the name of its node.
// If the local daemon does not respond, it collects this node's files directly.
func FromNodes(ctx context.Context, e *rollout.Env, nodes []string, from, to time.Time) (map[string][]byte, error) {
	var targets []*client.Target
	for _, name := range nodes {
		targets = append(targets, e.Peers.Host(name, e.Known.Hosts[name]))
	}
	files := map[string][]byte{}
	add := func(node string, texts map[string][]byte) {
		for name, text := range texts {
			if name == MissingListFile {
				e.Report(report.NewWarning("REPORT_LACKS", "the report from node '"+node+"' lacks "+strings.ReplaceAll(strings.TrimSpace(string(text)), "\n", "; ")))
			}
			files[path.Join(node, name)] = text
		}
	}
	hostname, _ := os.Hostname() // on error, the empty name matches no node
	client.Each(ctx, targets, func(ctx context.Context, t *client.Target) (backup.Archive, error) {
		return unpack(t.Report(ctx, from, to))
	}, func(t *client.Target, part backup.Archive, err error) {
		if err == nil {
			add(t.Name, part)
			return
		}
		reason, failure := err.Error(), (*client.Failure)(nil)
		if errors.As(err, &failure) {
			reason = failure.Reason
		}
		e.Report(report.NewWarning("REPORT_LACKS", "unable to collect the report from node '"+t.Name+"': "+reason))
		if isRefused := failure != nil && failure.Layer == client.LayerPermission; t.Name == hostname && !isRefused {
			add(hostname, Node(ctx, Options{Root: e.Root, From: from, To: to}).Text)
		}
	})
	if len(files) == 0 {
		return nil, ErrNoData
	}
	return files, nil
}

// Cluster describes the cluster for a complete report.
type Cluster struct {
	Nodes    *rollout.Env
	Corosync *conf.Corosync
	CIB      *cib.Document // nil if the cluster does not run on this node
	Clock    func() time.Time
}

// Report returns the files of all members, of the remote nodes for which this node has a token, and the summary.
func (c Cluster) Report(ctx context.Context, from, to time.Time) (map[string][]byte, error) {
	summary := Summary{Cluster: c.Corosync.ClusterName(), From: from, To: to, Nodes: c.Corosync.NodeNames()}
	if c.CIB != nil {
		for _, name := range edit.RemoteNodeNames(c.CIB) {
			if c.Nodes.Known.Hosts[name].Token != "" {
				summary.Nodes = append(summary.Nodes, name)
			}
		}
	}
	files, err := FromNodes(ctx, c.Nodes, summary.Nodes, from, to)
	if err != nil {
		return nil, err
	}
	summary.Findings, summary.FindingsNote = c.findings(ctx)
	return files, AddSummary(files, summary)
}

// findings returns the findings of "pcs doctor", and a note on them. It runs no agent, because the cluster may be in trouble.
func (c Cluster) findings(ctx context.Context) (list []finding.Finding, note string) {
	var result doctor.Report
	e, err := checkup.New(c.Nodes, c.Corosync, c.Clock)
	if err == nil {
		e.SkipAgents = true
		result, err = e.Run(ctx)
	}
	if err != nil {
		return nil, "The doctor did not run: " + err.Error()
	}
	if note = "The agents of the resources were not tested."; len(result.Findings) == 0 {
		note = "No problems found. " + note
	}
	return result.Findings, note
}
