package rollout

import (
	"context"
	"encoding/json"
	"errors"
	"strings"
	"time"

	"gpcs/internal/api/client"
	"gpcs/internal/base/report"
)

// startup returns the steps that s selects: enable cluster services, start them, and wait for the nodes to join.
func (g *group) startup(s Startup) (steps []Step) {
	add := func(description, manualCommand string, do func(context.Context) error) {
		steps = append(steps, Step{Description: description, Nodes: g.names, manualCommand: manualCommand, do: do})
	}
	names := " " + strings.Join(g.names, " ")
	if s.Enable {
		add("start the cluster at boot", "pcs cluster enable"+names, g.enable)
	}
	if s.Start {
		add("start the cluster", "pcs cluster start"+names, g.start)
	}
	if s.Start && s.Wait >= 0 {
		add("wait for the cluster", "pcs status", func(ctx context.Context) error { return g.waitStarted(ctx, s.Wait) })
	}
	return steps
}

func (g *group) enable(ctx context.Context) error {
	g.info("Enabling cluster on hosts: %s...", report.Quote(g.names))
	return g.all(ctx, "cluster_enable", nil, infoOf("Cluster enabled"))
}

func (g *group) start(ctx context.Context) error {
	g.info("Starting cluster on hosts: %s...", report.Quote(g.names))
	var err error
	client.Each(ctx, g.targets, Remote("cluster_start", startTimeout(g.Peers, len(g.targets)), nil), func(_ *client.Target, _ string, failure error) {
		if failure != nil {
			err = g.Conclude(report.List{CallFailed(failure)})
		}
	})
	return err
}

// startTimeout returns the timeout for a cluster_start request. As in pcs, it grows with the number of nodes, because
// nodes that start together slow each other down. If the user has set a request timeout, it returns 0, which selects
// that timeout.
func startTimeout(peers *client.Client, nodes int) time.Duration {
	if peers.Timeout != client.DefaultTimeout {
		return 0
	}
	return client.DefaultTimeout * time.Duration((nodes+7)/8)
}

func (g *group) waitStarted(ctx context.Context, wait time.Duration) error {
	g.info("Waiting for node(s) to start: %s...", report.Quote(g.names))
	ok := true
	client.Each(ctx, g.targets, WaitStarted(wait), func(t *client.Target, _ string, err error) {
		if err == nil {
			g.info("%s: Cluster started", t.Name)
			return
		}
		if ok {
			g.Report(report.NewError("WAIT_FOR_NODE_STARTUP_TIMED_OUT", "Node(s) startup timed out"))
		}
		ok = false
	})
	if ok {
		return nil
	}
	return g.Conclude(report.List{report.NewError("WAIT_FOR_NODE_STARTUP_ERROR", "Unable to verify all nodes have started")})
}

// startPollInterval is the interval at which a starting node is polled.
const startPollInterval = 200 * time.Millisecond

// WaitStarted returns a function that polls a node until the node is online, an HTTP error occurs or wait expires. The
// result and error texts match pcs.
func WaitStarted(wait time.Duration) func(context.Context, *client.Target) (string, error) {
	return func(ctx context.Context, t *client.Target) (string, error) {
		ctx, cancel := context.WithTimeout(ctx, wait)
		defer cancel()
		tick := time.NewTicker(startPollInterval)
		defer tick.Stop()
		for {
			started, err := nodeStarted(ctx, t)
			var f *client.Failure
			switch {
			case ctx.Err() != nil:
				return "", errStartTimeout
			case started:
				return "Started", nil
			case errors.As(err, &f) && f.Status != 0:
				return "", errors.New(f.Legacy())
			}
			select {
			case <-tick.C:
			case <-ctx.Done():
				return "", errStartTimeout
			}
		}
	}
}

var errStartTimeout = pcsErrorf("Waiting timeout")

func nodeStarted(ctx context.Context, t *client.Target) (bool, error) {
	text, err := t.Remote(ctx, "pacemaker_node_status", nil)
	if err != nil {
		return false, err
	}
	var status struct {
		Online  bool `json:"online"`
		Pending bool `json:"pending"`
	}
	if err := json.Unmarshal([]byte(text), &status); err != nil {
		return false, err
	}
	return status.Online && !status.Pending, nil
}
