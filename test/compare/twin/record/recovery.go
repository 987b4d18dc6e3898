package record

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"gpcs/internal/cib"
	"gpcs/test/compare/twin/compare"
)

// promotionScore is the node attribute that files/Service sets when it starts the promotable clone.
const promotionScore = "master-db"

// recoverFrom undoes the lasting effects of a timed step, so that both stacks begin the next step in the same state.
// It returns the observation of the recovery, or nil if there was nothing to do.
func (c *cluster) recoverFrom(ctx context.Context, step compare.Observation) (*compare.Observation, error) {
	o := &compare.Observation{Began: time.Now(), CIB: step.CIB}
	for round := 0; ; round++ { // the cluster may fence again during the recovery
		changed, err := c.restartFenced(ctx)
		if err == nil && !changed {
			changed, err = c.restoreScores(ctx, o.CIB)
		}
		switch {
		case err == nil && !changed && round == 0:
			return nil, nil
		case err == nil && changed:
			err = c.observe(ctx, o)
		}
		if err != nil || !changed {
			return o, errors.Join(err, c.readAgents(o))
		}
	}
}

// restartFenced boots the nodes that are off, and starts those that should be running. It reports whether any was off.
func (c *cluster) restartFenced(ctx context.Context) (bool, error) {
	fenced := slices.DeleteFunc(c.seq.Nodes(), func(node string) bool { return c.state(node) != off })
	var nodes errgroup.Group
	for _, node := range fenced {
		nodes.Go(func() error {
			if c.role(node) == "spare" || node == c.stoppedMember {
				return c.boot(node)
			}
			return c.startServices(ctx, node)
		})
	}
	return len(fenced) > 0, nodes.Wait()
}

// restoreScores sets the promotion scores that the CIB lacks, and reports whether there were any. Pacemaker drops the
// attributes of a node that leaves the membership, even if the node returns before it is fenced.
func (c *cluster) restoreScores(ctx context.Context, cibText string) (changed bool, err error) {
	doc, err := cib.Parse([]byte(cibText))
	if err != nil {
		return false, err
	}
	isScore := func(pair *cib.Element) bool { return cib.Value(pair, "name") == promotionScore }
	for _, state := range cib.NodeStates(doc) {
		node := cib.Value(state, "uname")
		if !exists(c.path("state", node, "db")) || slices.ContainsFunc(cib.Transient(state), isScore) {
			continue
		}
		score := fmt.Sprint(100 - 10*nodeID(node)) // as in files/Service
		_, err := c.output(ctx, node, "crm_attribute", "--lifetime=reboot", "--name="+promotionScore, "--update="+score)
		if err == nil { // the node's own attribute manager may still have the value, and would not write it again
			_, err = c.output(ctx, node, "attrd_updater", "--refresh")
		}
		if err != nil {
			return changed, err
		}
		changed = true
	}
	return changed, nil
}
