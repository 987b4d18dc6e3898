package device

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"gpcs/internal/fence"
)

// checkTarget implements Job.NeedsHostCheck: it queries whether the device can fence the target. If not, it also
// returns the reply to send. Only a definite answer rules the device out, because a query that fails here may succeed
// on another member.
func (h *handle) checkTarget(ctx context.Context, j Job) (bool, fence.Reply) {
	checkCtx := ctx
	if j.HostCheckTimeoutMS > 0 {
		limited, cancel := context.WithTimeout(ctx, time.Duration(j.HostCheckTimeoutMS)*time.Millisecond)
		defer cancel()
		checkCtx = limited
	}
	can, listed, err := h.queryCanFence(checkCtx, j.Target)
	switch {
	case err != nil:
		onlyCheckTimedOut := checkCtx.Err() != nil && ctx.Err() == nil
		reason := fmt.Sprintf("cannot query the device's targets from this node: %v", err)
		return false, fence.Reply{NotRun: true, Slow: onlyCheckTimedOut, Reason: reason}
	case !can:
		reason := fmt.Sprintf("the device does not list the node as a target (it lists %s); "+
			"if it knows the node by another name, set pcmk_host_map", fence.Abbreviate(listed))
		return false, fence.Reply{Unfit: true, Reason: reason}
	}
	return true, fence.Reply{}
}

// queryCanFence queries the agent whether it can fence target. If the list action decides, it also returns the list.
func (h *handle) queryCanFence(ctx context.Context, target string) (can bool, listed []string, err error) {
	check := h.device.HostCheck()
	if check == "" { // pcmk_host_check is not set, so use an action that the agent has
		switch {
		case h.runner.hasAction(ctx, h.device, "list"):
			check = fence.CheckDynamic
		case h.runner.hasAction(ctx, h.device, fence.Status):
			check = fence.CheckStatus
		default:
			return true, nil, nil
		}
	}
	if check == fence.CheckStatus { // an agent that reports a status knows the target
		if res := h.runReadOnly(ctx, fence.Status, target); !res.hasStatus() {
			return false, nil, errors.New(res.reason)
		}
		return true, nil, nil
	}
	res := h.runReadOnly(ctx, "list", noTarget)
	if !res.ok() {
		return false, nil, res.err()
	}
	return fence.Listed(res.out, h.device.Plug(target)), h.listedNames(res), nil
}

// listedNames returns the names and aliases in the output of the list action, which has one line per machine.
func (h *handle) listedNames(res result) []string {
	return slices.DeleteFunc(fence.SplitList(h.device.Hide(res.out)), func(word string) bool {
		return strings.EqualFold(word, fence.On) || strings.EqualFold(word, fence.Off) // the power status
	})
}
