package statuscmd

import (
	"bytes"
	"compress/gzip"
	"context"
	"errors"
	"time"

	"gpcs/internal/admin/command"
	"gpcs/internal/admin/command/param"
	"gpcs/internal/admin/diagnostics"
	"gpcs/internal/auth"
)

// diagnosticsPeriod is how far back the report and the log of the API reach.
const diagnosticsPeriod = 24 * time.Hour

// lastDay returns the period of the report and the log. It allows for clock skew between the nodes.
func lastDay(env command.Env) (from, to time.Time) {
	now := env.Clock()
	return now.Add(-diagnosticsPeriod), now.Add(time.Minute)
}

// GetReport creates the report of "pcs cluster report" for the last day.
type GetReport struct{}

// ReportArchive is the result of GetReport.
type ReportArchive struct {
	Name string `json:"name"`
	Data []byte `json:"data"` // a tar archive, compressed with gzip
}

var _ = command.Declare(command.Plain, func(*GetReport) command.Descriptor {
	return command.Descriptor{API: []command.API{command.NewAPI("cluster.get_report", auth.Full).RequireWholeCIB()}}
})

// Query implements Query. The result is a ReportArchive.
func (GetReport) Query(ctx context.Context, env command.Env) (any, error) {
	cluster := diagnostics.Cluster{Clock: env.Clock}
	var err error
	if cluster.Nodes, err = env.Rollout(); err != nil {
		return nil, err
	}
	if _, cluster.Corosync, err = command.ReadCorosyncConf(env); err != nil {
		return nil, err
	}
	cluster.CIB, _ = env.LiveCIB(ctx) // a stopped cluster has a report too
	from, to := lastDay(env)
	files, err := cluster.Report(ctx, from, to)
	if err != nil {
		return nil, err
	}
	name := "report-" + env.Clock().Format("20060102-150405")
	archive, err := diagnostics.Pack(name, files, env.Clock())
	if err != nil {
		return nil, err
	}
	var data bytes.Buffer
	w := gzip.NewWriter(&data)
	_, err = w.Write(archive)
	err = errors.Join(err, w.Close())
	return ReportArchive{name + ".tar.gz", data.Bytes()}, err
}

// GetNodeLog reads the newest lines that a node's gpcsd and agents have logged in the last day, with secrets masked.
type GetNodeLog struct{ Node string }

var _ = command.Declare(command.Plain, func(r *GetNodeLog) command.Descriptor {
	return command.Descriptor{API: []command.API{command.NewAPI("node.get_log", auth.Full, param.ID("node", &r.Node)).RequireWholeCIB()}}
})

// NodeLog is the result of GetNodeLog.
type NodeLog struct {
	Lines []string `json:"lines"`
}

// Query implements Query. The result is a NodeLog.
func (r GetNodeLog) Query(ctx context.Context, env command.Env) (any, error) {
	nodes, err := env.Rollout()
	if err != nil {
		return nil, err
	}
	targets, reports := nodes.Members([]string{r.Node}, false)
	if err := env.Conclude(reports); err != nil {
		return nil, err
	}
	from, to := lastDay(env)
	lines, err := diagnostics.Log(ctx, targets[0], from, to)
	return NodeLog{lines}, err
}
