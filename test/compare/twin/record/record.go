// Package record runs a sequence of the twin test on one cluster stack, in a sandbox, and records what can be observed
// after each step. It does not interpret the observations, so a recording stays valid when the comparison changes.
package record

import (
	"context"
	"errors"
	"fmt"
	"time"

	"gpcs/test/compare/twin/compare"
	"gpcs/test/compare/twin/sequence"
)

// Stack is a cluster stack to test.
type Stack struct {
	// Root is the root directory of a Debian 13 system with pcs, Pacemaker, Pacemaker Remote and Corosync.
	Root string
	// BinDir contains gpcs and gpcsd, which then replace those packages. It is empty for the real stack.
	BinDir string
}

// Name returns "pacemaker" or "gpcs".
func (s Stack) Name() string {
	if s.isGpcs() {
		return "gpcs"
	}
	return "pacemaker"
}

func (s Stack) isGpcs() bool { return s.BinDir != "" }

// Recording is the result of one sequence on one stack.
type Recording struct {
	Steps []compare.Observation `json:"steps"`
	// Error is the reason why the recording ends before the sequence does.
	Error string `json:"error,omitempty"`
	// Unfinished is what was observed in the step that failed with Error.
	Unfinished *compare.Observation `json:"unfinished,omitempty"`
	CPUTime    time.Duration        `json:"cpu_time"`
	// Logs maps each node to the log of its daemons.
	Logs map[string]string `json:"logs"`
}

// Run records seq on stack. A step that does not finish ends the recording, but does not make Run return an error.
func Run(ctx context.Context, stack Stack, seq sequence.Sequence) (rec Recording, err error) {
	c, err := newCluster(stack, seq)
	if err != nil {
		return rec, err
	}
	defer func() {
		rec.CPUTime, rec.Logs = c.sandbox.CPUTime(), c.logs()
		err = errors.Join(err, c.close())
	}()
	if err := c.start(ctx); err != nil {
		return rec, fmt.Errorf("start %s cluster: %w", stack.Name(), err)
	}
	runStep := c.runStep
	if seq.Timed {
		runStep = c.runTimedStep
	}
	for _, step := range seq.Steps {
		observation, err := runStep(ctx, step)
		if err != nil {
			rec.Error, rec.Unfinished = err.Error(), &observation
			break
		}
		rec.Steps = append(rec.Steps, observation)
	}
	return rec, ctx.Err()
}
