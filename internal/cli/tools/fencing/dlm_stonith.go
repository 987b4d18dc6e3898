package fencing

import (
	"bufio"
	"context"
	"fmt"
	"strconv"
	"strings"
	"time"

	"gpcs/internal/api"
	"gpcs/internal/base/ctxtime"
	"gpcs/internal/cib/option"
	"gpcs/internal/cli/console"
	"gpcs/internal/cli/tools/tool"
	"gpcs/internal/fence"
)

// dlm_controld retries immediately if dlm_stonith fails, so dlm_stonith keeps trying until dlmFenceTimeout. It checks
// for a successful fencing every dlmPollInterval. The delay between its own fencing requests starts at
// dlmFirstRetryDelay and doubles each time, because every failed request is recorded in the fencing history.
const (
	dlmFenceTimeout    = 5 * time.Minute
	dlmPollInterval    = time.Second
	dlmFirstRetryDelay = 15 * time.Second
)

const dlmStonithOptions = `
node|n=NODEID   The node to fence. Without options, it is read from standard input.
time|t=SECONDS  When the node failed, in seconds since 1970.
`

// dlmStonith implements dlm_stonith(8), which dlm_controld runs to fence a lost node. It exits with 0 once the node has
// been fenced after its failure, regardless of who requested the fencing. dlm_controld then releases the node's locks.
func dlmStonith(ctx context.Context, t *tool.Invocation) int {
	if err := t.Parse(dlmStonithOptions); err != nil {
		return t.UsageErrorWithStatus(tool.ExitError, err)
	}
	node, failed := t.LastValue("node"), t.LastValue("time")
	if len(t.Options) == 0 {
		for lines := bufio.NewScanner(t.Stdin); lines.Scan(); {
			switch name, v, _ := strings.Cut(strings.TrimSpace(lines.Text()), "="); name {
			case "node":
				node = v
			case "fail_time":
				failed = v
			}
		}
	}
	since, err := strconv.ParseInt(failed, 10, 64)
	if err != nil && failed != "" {
		return t.Errorf(tool.ExitError, "invalid time '%s': expected seconds since 1970", failed)
	}
	ctx, cancel := context.WithTimeout(ctx, dlmFenceTimeout)
	defer cancel()
	nextRequest, retryDelay := t.Clock(), dlmFirstRetryDelay
	for {
		due := !t.Clock().Before(nextRequest)
		done, err := fenceSince(ctx, t, node, since, due)
		switch {
		case done:
			return tool.ExitOK
		case err != nil && (since == 0 || ctx.Err() != nil):
			return t.Errorf(tool.ExitError, "%v", err)
		case due:
			nextRequest, retryDelay = t.Clock().Add(retryDelay), 2*retryDelay
			if err != nil {
				t.Errorf(tool.ExitError, "%v. Retrying until the node is fenced, for up to %v", err, dlmFenceTimeout)
			}
		}
		if !ctxtime.Sleep(ctx, dlmPollInterval) {
			return t.Errorf(tool.ExitError, "node %s was not fenced within %v", node, dlmFenceTimeout)
		}
	}
}

// fenceSince reports whether the node with the given ID has been fenced since a Unix time. If since is 0, earlier
// fencing is ignored. If the node has not been fenced and request is true, fenceSince fences it.
func fenceSince(ctx context.Context, t *tool.Invocation, node string, since int64, request bool) (bool, error) {
	state, err := t.RunningState(ctx)
	if err != nil {
		return false, err
	}
	m, known := tool.MemberOf(state, node)
	if !known {
		return false, fmt.Errorf("unknown node ID '%s'", node)
	}
	doc, err := t.LoadCIB(ctx)
	switch {
	case err != nil:
		return false, err
	case since > 0 && fence.Since(doc, node, m.Name, since):
		return true, nil
	case !request:
		return false, nil
	case !option.Read(doc, t.Clock().Unix()).Flag("fencing-enabled"):
		return false, fmt.Errorf("fencing is disabled, so %s is not fenced and its locks remain held. Set stonith-enabled to true or, "+
			"if you are sure that the node is powered off, run: pcs stonith confirm %s", m.Name, m.Name)
	}
	daemon, err := t.Local()
	if err != nil {
		return false, err
	}
	if err := daemon.Fence(ctx, api.FenceRequest{Do: api.FenceReboot, Node: m.Name, Client: t.ToolName}); err != nil {
		return false, fmt.Errorf("%s was not fenced: %s", m.Name, console.ErrorReason(err))
	}
	return true, nil
}
