package record

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"gpcs/internal/cib"
	"gpcs/test/compare/twin/compare"
)

// quietPeriod is how long the CIB and the call log must stay unchanged. A controller that reports being idle may not
// have received the last result or attribute yet.
const quietPeriod = 1200 * time.Millisecond

// observe waits until the cluster is idle, and then records its state in o.
func (c *cluster) observe(ctx context.Context, o *compare.Observation) (err error) {
	if o.CIB, err = c.awaitIdle(ctx); err != nil {
		return err
	}
	node, err := c.operatorNode()
	if err != nil {
		return err
	}
	o.Status, err = c.output(ctx, node, "crm_mon", "--output-as=xml", "--inactive")
	return err
}

// readAgents records in o what the resource agent and the fence agent have done since the previous call.
func (c *cluster) readAgents(o *compare.Observation) error {
	calls, err := os.ReadFile(c.path("calls"))
	if err != nil {
		return err
	}
	o.Calls, c.callsRead = string(calls[c.callsRead:]), len(calls)
	c.mu.Lock()
	o.Fenced, c.fenced = c.fenced, nil
	c.mu.Unlock()
	o.Active, err = c.activeResources()
	if err == nil && c.seq.IsFencingSequence() {
		o.Timeline, err = c.unreadTimeline()
		c.timelineRead += len(o.Timeline)
	}
	return err
}

func (c *cluster) activeResources() (map[string]string, error) {
	files, err := filepath.Glob(c.path("state", "*", "*"))
	active := map[string]string{}
	for _, file := range files {
		role, readErr := os.ReadFile(file)
		active[filepath.Base(file)+"@"+filepath.Base(filepath.Dir(file))] = strings.TrimSpace(string(role))
		err = errors.Join(err, readErr)
	}
	return active, err
}

// awaitIdle returns the CIB once it shows the true membership, the controller is idle, and nothing changes.
func (c *cluster) awaitIdle(ctx context.Context) (string, error) {
	var idleCIB string
	var reason error
	for {
		changed := c.awaitQuietAgents(ctx)
		if ctx.Err() != nil {
			return "", fmt.Errorf("wait for an idle cluster: %w", errors.Join(ctx.Err(), reason))
		}
		node, err := c.operatorNode()
		if err != nil {
			return "", err
		}
		current, err := c.output(ctx, node, "cibadmin", "--query")
		// Check the membership in every poll, because a node can be fenced before the CIB changes.
		var dc string
		if err == nil {
			dc, err = c.checkMembership(current)
		}
		if err == nil && current == idleCIB && !changed {
			return current, nil
		}
		if err == nil {
			err = c.checkIdle(ctx, node, dc)
		}
		if idleCIB = current; err != nil {
			idleCIB, reason = "", err
			time.Sleep(quietPeriod) // each poll costs CPU time, and the cluster is usually waiting for a timeout
		}
	}
}

// awaitQuietAgents returns when no agent has logged a call for quietPeriod. It reports whether any call was logged.
func (c *cluster) awaitQuietAgents(ctx context.Context) (changed bool) {
	for ctx.Err() == nil {
		before := c.callLogSize()
		if !awaitCondition(ctx, quietPeriod, func() bool { return c.callLogSize() != before }) {
			break
		}
		changed = true
	}
	return changed
}

func (c *cluster) callLogSize() int64 {
	if info, err := os.Stat(c.path("calls")); err == nil {
		return info.Size()
	}
	return 0
}

// checkDeviceVote returns an error unless the nodes have the quorum device's vote exactly if the qnetd server runs.
func (c *cluster) checkDeviceVote(ctx context.Context, node string) error {
	r, err := c.execute(ctx, node, "corosync-quorumtool", "-s") // the exit status is not 0 without quorum
	if err != nil {
		return err
	}
	hasVote, lacksVote := strings.Contains(r.stdout, ",V,"), strings.Contains(r.stdout, ",NV,") || strings.Contains(r.stdout, " NR ")
	if isUp := c.state(c.seq.Qnetd) == running; hasVote != isUp || lacksVote == isUp {
		return fmt.Errorf("the quorum device's vote has not settled: %s", r.stdout)
	}
	return nil
}

// checkIdle returns the reason why the cluster is not idle, or nil.
func (c *cluster) checkIdle(ctx context.Context, node, dc string) error {
	if c.seq.Qnetd != "" {
		if err := c.checkDeviceVote(ctx, node); err != nil {
			return err
		}
	}
	if c.stack.isGpcs() {
		_, err := c.output(ctx, node, "crm_resource", "--wait", "--timeout=20s")
		return err
	}
	// Pacemaker's crm_resource --wait runs the scheduler, and never returns if an action is blocked.
	state, err := c.output(ctx, node, "crmadmin", "--status", dc, "--timeout=5s")
	if err == nil && strings.Contains(state, "S_NOT_DC") { // after a merge, Pacemaker's CIB can keep the DC of another partition
		if dc, err = c.output(ctx, node, "crmadmin", "--dc_lookup", "--quiet", "--timeout=5s"); err == nil {
			state, err = c.output(ctx, node, "crmadmin", "--status", strings.TrimSpace(dc), "--timeout=5s")
		}
	}
	if err == nil && !strings.Contains(state, "S_IDLE") {
		err = errors.New(state)
	}
	return err
}

// checkMembership returns the name of the DC, or an error if the CIB does not show yet which nodes are running.
func (c *cluster) checkMembership(cibText string) (dc string, err error) {
	doc, err := cib.Parse([]byte(cibText))
	if err != nil {
		return "", err
	}
	isSet := func(value string) bool { return value != "" && value != "0" && value != "false" && value != "offline" }
	online := map[string]bool{}
	for _, state := range cib.NodeStates(doc) {
		name := cib.Value(state, "uname")
		online[name] = isSet(cib.Value(state, "in_ccm"))
		if name != c.seq.Remote && c.state(name) == running {
			online[name] = online[name] && isSet(cib.Value(state, "crmd")) && cib.Value(state, "join") == "member"
		}
		if cib.ID(state) == cib.Value(doc.Root(), "dc-uuid") && c.state(name) == running {
			dc = name
		}
	}
	for _, node := range c.members {
		if online[node] != (c.state(node) == running) {
			return "", fmt.Errorf("the CIB shows %s with online=%t", node, online[node])
		}
	}
	if dc == "" {
		return "", errors.New("the cluster has no DC")
	}
	return dc, nil
}
