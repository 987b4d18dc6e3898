package record

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	"gpcs/test/compare/twin/compare"
	"gpcs/test/compare/twin/sequence"
)

const (
	// powerCutTimeout is how long a stack may take to reach a fence device that works.
	powerCutTimeout = 2 * time.Minute
	// leaveTime is how long Pacemaker's DC needs to notice that Corosync has stopped on another node.
	leaveTime = 2500 * time.Millisecond
)

// awaitPlannedDC delays the first start of a node of a fencing sequence until sequence.PlannedDC has become the DC.
func (c *cluster) awaitPlannedDC(ctx context.Context, node string) error {
	for c.seq.IsFencingSequence() && node != sequence.PlannedDC {
		if err := sleep(ctx, quietPeriod); err != nil {
			return fmt.Errorf("wait until %s is the DC: %w", sequence.PlannedDC, err)
		}
		if dc, _ := c.currentDC(ctx); dc == sequence.PlannedDC { // the query fails until the daemons have started
			break
		}
	}
	return nil
}

func (c *cluster) currentDC(ctx context.Context) (string, error) {
	name, err := c.output(ctx, sequence.PlannedDC, "crmadmin", "--dc_lookup", "--quiet", "--timeout=5s")
	return strings.TrimSpace(name), err
}

// applyFencing applies a step of a fencing sequence, and returns when its node has been rebooted or resumed.
func (c *cluster) applyFencing(ctx context.Context, step sequence.Step, o *compare.Observation) (err error) {
	if err := c.rejoinOnce(ctx); err != nil {
		return fmt.Errorf("restart a node before the first step: %w", err)
	}
	o.Began = time.Now()
	dc, err := c.currentDC(ctx)
	if err != nil {
		return err
	}
	if (step.Node == dc) != (step.Node == sequence.PlannedDC) {
		return fmt.Errorf("the sequence assumes that the DC is %s, but it is %s", sequence.PlannedDC, dc)
	}
	if o.Initial, err = c.activeResources(); err != nil {
		return err
	}
	if err := c.setDevices(step.Devices); err != nil {
		return err
	}
	defer func() { err = errors.Join(err, c.setDevices(nil)) }()
	if step.Kind == sequence.Pause {
		return c.pauseVisibly(ctx, step, o)
	}
	group, groupCtx := errgroup.WithContext(ctx)
	group.Go(func() error { return c.causeFencing(groupCtx, step, o) })
	group.Go(func() error { return c.followFencing(groupCtx, step) })
	return group.Wait()
}

// rejoinOnce restarts one Pacemaker node, unless it has done so before. The DC compares the CIB of a joining node with
// the version that it had at its own last join, which predates the setup steps. It would therefore wait for the CIB of a
// rejoined target, even after that node has left. A completed join brings the version up to date.
func (c *cluster) rejoinOnce(ctx context.Context) error {
	if c.stack.isGpcs() || c.hasRejoined {
		return nil
	}
	c.hasRejoined = true
	node := c.members[len(c.members)-1]
	if err := c.stopServices(ctx, node); err != nil {
		return err
	}
	if err := c.startServices(ctx, node); err != nil {
		return err
	}
	_, err := c.awaitIdle(ctx)
	return errors.Join(err, c.readAgents(&compare.Observation{})) // these records belong to no step
}

// setDevices resets all fence devices, and then gives them the behaviours.
func (c *cluster) setDevices(devices map[string]sequence.Behaviour) error {
	err := errors.Join(os.RemoveAll(c.path("devices")), os.Mkdir(c.path("devices"), 0o755))
	for id, b := range devices {
		variables := fmt.Sprintf("before=%g after_off=%g after_on=%g defect=%s only_from=%s",
			b.Before.Seconds(), b.AfterOff.Seconds(), b.AfterOn.Seconds(), b.Defect, b.OnlyFrom)
		if b.PausedAsOff {
			variables += " paused_as_off=true"
		}
		err = errors.Join(err, os.WriteFile(c.path("devices", id), []byte(variables+"\n"), 0o644))
	}
	return err
}

// pauseVisibly pauses a node as a timed sequence does, and lets the fence devices see the pause.
func (c *cluster) pauseVisibly(ctx context.Context, step sequence.Step, o *compare.Observation) (err error) {
	marker := c.path("devices", step.Node+".paused")
	pause := func(node string) error { return errors.Join(c.sandbox.Pause(node), os.WriteFile(marker, nil, 0o644)) }
	resume := func(node string) error { return errors.Join(os.Remove(marker), c.sandbox.Resume(node)) }
	if o.Lasted, err = c.interrupt(ctx, step, pause, resume); err != nil {
		return err
	}
	return sleep(ctx, step.Tolerance)
}

// causeFencing applies the fault of a step, and records its time.
func (c *cluster) causeFencing(ctx context.Context, step sequence.Step, o *compare.Observation) (err error) {
	at := time.Now()
	switch step.Kind {
	case sequence.PowerOff:
		if at, err = c.sandbox.Kill(step.Node); err == nil { // the time of the disconnection, which can be much later
			err = c.powerOff(step.Node)
		}
	case sequence.Hang:
		at, err = time.Now(), c.sandbox.Pause(step.Node)
	case sequence.Partition:
		at, err = c.sandbox.Cut(step.Node)
	case sequence.FailedStop: // the resource agent records the time of the stop
		return c.failResource(ctx, step.Resource, sequence.StopError)
	case sequence.Request:
		operator := c.members[slices.IndexFunc(c.members, func(node string) bool { return node != step.Node })]
		var r result
		r, err = c.execute(ctx, operator, step.Argv...)
		o.ExitStatus, o.Output = r.status, r.stdout+r.stderr
	default:
		err = fmt.Errorf("unknown kind of fencing step %q", step.Kind)
	}
	o.Began = at
	return err
}

// followFencing waits until a device has rebooted the step's node. If the node is to rejoin, followFencing starts it,
// and waits until the agent has finished.
//
// The node boots only when its loss is known. If it returned sooner, Pacemaker might not notice that it was down. It
// would then start resources there, and leave them running when the agent's answer makes it exit.
func (c *cluster) followFencing(ctx context.Context, step sequence.Step) error {
	if !c.awaitRecords(ctx, step.Node+" cuts", step.Node+" restores") {
		return fmt.Errorf("%s was not rebooted within %v", step.Node, powerCutTimeout)
	}
	if !step.Rejoin {
		return nil
	}
	var longest time.Duration
	for _, b := range step.Devices {
		longest = max(longest, b.AfterOn)
	}
	answer := time.Now().Add(longest)
	if !c.awaitRecords(ctx, "alert node "+step.Node+" lost") {
		return fmt.Errorf("no alert has reported the loss of %s within %v", step.Node, powerCutTimeout)
	}
	if err := c.startServices(ctx, step.Node); err != nil && c.state(step.Node) != off { // it may be fenced again
		return err
	}
	if !c.stack.isGpcs() {
		if err := c.leaveBefore(ctx, step.Node, answer); err != nil {
			return err
		}
	}
	return sleep(ctx, time.Until(answer)+quietPeriod)
}

// awaitRecords reports whether the step's timeline gets lines with these endings, in this order, within powerCutTimeout.
func (c *cluster) awaitRecords(ctx context.Context, endings ...string) bool {
	return awaitCondition(ctx, powerCutTimeout, func() bool {
		rest, err := c.unreadTimeline()
		found := err == nil
		for _, ending := range endings {
			if found {
				_, rest, found = strings.Cut(rest, " "+ending+"\n")
			}
		}
		return found
	})
}

// leaveBefore takes a rejoined Pacemaker node down just before its fence agent answers, so that the recovery starts it
// again. Pacemaker would stop Corosync in the same way when it hears of its own fencing. But that races with the DC's
// handling of the answer, and often blocks the recovery for many minutes, which would excuse any delay of gpcs.
func (c *cluster) leaveBefore(ctx context.Context, node string, answer time.Time) error {
	if err := sleep(ctx, time.Until(answer)-leaveTime); err != nil {
		return err
	}
	if err := c.runScript(ctx, node, "stop-corosync"); err != nil {
		return err
	}
	return c.powerOff(node)
}

// addToTimeline appends a record about a node to the file in which the agents record their calls.
func (c *cluster) addToTimeline(node, text string) error {
	file, err := os.OpenFile(c.path("timeline"), os.O_WRONLY|os.O_APPEND, 0)
	if err != nil {
		return err
	}
	_, err = fmt.Fprintln(file, time.Now().UnixMilli(), node, text)
	return errors.Join(err, file.Close())
}

// unreadTimeline returns the records that no observation has yet.
func (c *cluster) unreadTimeline() (string, error) {
	text, err := os.ReadFile(c.path("timeline"))
	if err != nil {
		return "", err
	}
	return string(text[c.timelineRead:]), nil
}
