package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"time"

	"gpcs/test/internal/failover"
	"gpcs/test/testutil/wait"
)

// recoveryTime is how long the cluster may take to return to full redundancy once all nodes are back.
const recoveryTime = 3 * time.Minute

// run is a sequence of rounds. Each begins with full redundancy, plays one scenario, and removes all faults.
type run struct {
	*cluster
	ctx     context.Context
	random  *rand.Rand
	clients *clients
	counts  map[string]int
	faults  int
	actions int // of the administrator
	rounds  int

	plays      map[string]int // the completed rounds of each scenario
	recoveries []time.Duration

	// These are used only in a pair.
	addresses        addressWatch
	tolerance        time.Duration
	takesOverByLease bool

	failures   []scenario // the selected singleFailures
	savedCIBs  []string
	snapshots  map[string]time.Time // when each node's snapshot was taken
	violations []error              // those after which the run could continue

	primary     string         // at the beginning of the round
	repairs     []func() error // remove the round's faults
	lateRepairs []func() error // remove what must not keep a node from rejoining
	permitted   permittedLoss
	change      string // for the round's undo, or ""
	lastOff     string // the last cluster node whose power the round has cut, or ""
	err         error  // of the round's steps
}

// inject plays rounds until it has reached the number of steps, and has played each scenario often enough.
func (r *run) inject(scenarios []scenario) (err error) {
	if r.isTuned() {
		if err := r.takeBaseBackup(); err != nil {
			return err
		}
	}
	defer func() { r.printCounts(err != nil) }()
	began, each := time.Now(), max(r.each, 1)
	if r.beginsWithRelease {
		if err := r.upgradeUnderFaults(each); err != nil {
			return fmt.Errorf("upgrade from the last release: %w", err)
		}
	}
	isMissing := func(s scenario) bool { return r.plays[s.name] < each }
	var order []int
	for len(scenarios) > 0 && r.stepsDone() < r.steps || slices.ContainsFunc(scenarios, isMissing) {
		if len(order) == 0 {
			order = r.random.Perm(len(scenarios))
		}
		if err := r.playCounted(scenarios[order[0]]); err != nil {
			return err
		}
		order = order[1:]
		if r.timeLimit > 0 && time.Since(began) > r.timeLimit {
			break
		}
	}
	if r.isTuned() {
		r.report(r.checkRestore())
	}
	if r.dropsWrites {
		for _, node := range r.Nodes() {
			r.report(r.VerifyHistory(node))
		}
	}
	return nil
}

// playCounted plays a round, and records it for printCounts.
func (r *run) playCounted(s scenario) error {
	recovery, err := r.playRound(s)
	if err != nil {
		return fmt.Errorf("%s, after %d steps: %w", s.name, r.stepsDone(), err)
	}
	r.plays[s.name]++
	r.recoveries = append(r.recoveries, recovery.Round(100*time.Millisecond))
	return nil
}

func (r *run) printCounts(isAborted bool) {
	for _, table := range []struct {
		heading string
		counts  map[string]int
	}{{"Completed rounds", r.plays}, {"Faults", r.counts}} {
		fmt.Println(table.heading + ":")
		for _, name := range slices.Sorted(maps.Keys(table.counts)) {
			fmt.Printf("%5d %s\n", table.counts[name], name)
		}
	}
	times := slices.Sorted(slices.Values(r.recoveries))
	if isAborted {
		return
	}
	fmt.Printf("%d violations in %d steps (%d faults, %d actions of the administrator), %d rounds and %d commits\n",
		len(r.violations), r.stepsDone(), r.faults, r.actions, len(times), len(r.clients.log()))
	fmt.Printf("full redundancy after %v (median), %v at most; the nodes used %v of CPU time\n",
		times[len(times)/2], times[len(times)-1], r.CPUTime().Round(time.Second))
}

// stepsDone counts the faults. With an administrator, it counts the actions, and the faults of a round as one step.
func (r *run) stepsDone() int {
	if r.hasAdmin {
		return r.actions + r.rounds
	}
	return r.faults
}

// playRound returns the time that the cluster took to recover from the scenario.
func (r *run) playRound(s scenario) (time.Duration, error) {
	r.logf("== %s, with the primary %s, after %d steps", s.name, r.primary, r.stepsDone())
	r.change, r.lastOff, r.permitted = "", "", permittedLoss{}
	if r.isProtected {
		r.check(r.readTiming())
	}
	if r.hasAdmin {
		r.check(r.saveCIB())
	} else if r.dropsWrites {
		r.changeForUndo()
		time.Sleep(failover.HistoryFlushTime)
	}
	s.play(r)
	r.rounds++
	began := time.Now()
	err := errors.Join(r.err, r.recover(), r.ctx.Err())
	if r.isProtected {
		r.report(r.checkAddresses())
	}
	if err != nil {
		return 0, err
	}
	recovery := time.Since(began)
	if r.isTuned() {
		r.report(r.awaitPromise())
	}
	if r.change != "" {
		r.report(r.CheckUndo(cmp.Or(r.lastOff, r.primary), r.change))
		r.counts["(checks of the history and undo)"]++
	}
	return recovery, nil
}

func (r *run) changeForUndo() {
	r.change = fmt.Sprint("undo-", time.Now().UnixMilli())
	r.check(r.ChangeForUndo(r.primary, r.change))
}

// report records a violation, if there is one. The run continues, and fails at its end.
func (r *run) report(violation error) {
	if violation != nil {
		r.logf("VIOLATION: %v", violation)
		r.violations = append(r.violations, errors.Join(violation, r.saveLogs()))
	}
}

func (r *run) logf(format string, args ...any) {
	fmt.Println(time.Now().Format(clockFormat), fmt.Sprintf(format, args...))
}

// recover removes the faults, waits for full redundancy, and checks the clients' log against every node.
func (r *run) recover() error {
	if err := runRepairs(&r.repairs); err != nil {
		return err
	}
	if r.hasAdmin {
		if err := r.takeSnapshots(); err != nil {
			return err
		}
	}
	began := time.Now()
	var violation error
	err := wait.Poll(recoveryTime, max(500*time.Millisecond, 5*r.pace), func() (err error) {
		if err := r.repairNodes(); err != nil { // a fencing can still follow
			return err
		}
		log := r.clients.log()
		writer := r.clients.writerSince(began)
		if writer != "" { // a loss shows even if the standbys cannot follow
			if stored, err := r.query(r.ctx, writer, "select n from numbers where not pg_is_in_recovery()"); err == nil && len(stored) > 0 {
				violation = r.checkPrimary(log, stored)
			}
		}
		if violation = errors.Join(violation, checkOneWriter(log)); violation != nil || r.ctx.Err() != nil {
			return nil
		}
		if r.isProtected {
			if err := r.checkPair(); err != nil {
				return err
			}
		}
		if r.primary, err = r.checkRedundancy(); err != nil {
			return err
		}
		if writer != r.primary {
			return fmt.Errorf("the primary %s acknowledges no commit", r.primary)
		}
		return r.checkAllNodes(log)
	})
	if err != nil {
		return fmt.Errorf("the cluster has not returned to full redundancy: %w", err)
	}
	copies, rewinds, err := r.removeLeftovers()
	r.counts["(directories moved aside)"] += copies
	r.counts["(rewinds)"] += rewinds
	return errors.Join(violation, err, runRepairs(&r.lateRepairs))
}

// runRepairs runs a list of repairs, and empties it.
func runRepairs(repairs *[]func() error) (err error) {
	for _, repair := range *repairs {
		err = errors.Join(err, repair())
	}
	*repairs = nil
	return err
}

// repairNodes corrects the administrator's mistakes, and boots the nodes that are off.
func (r *run) repairNodes() (err error) {
	for _, node := range r.Sandbox.Nodes() {
		if r.hasAdmin {
			err = errors.Join(err, r.correctMistakes(node))
		}
		err = errors.Join(err, r.boot(node))
	}
	return err
}

// checkPrimary is like checkStored, but counts a permitted loss, and removes those commits from the clients' log.
func (r *run) checkPrimary(log []commit, stored []string) error {
	lost := missing(log, stored)
	if len(lost) == 0 || !r.permitted.covers(lost) {
		return checkStored(log, stored)
	}
	r.logf("%d commits above %s are lost, from the last %v before the crash", len(lost), r.permitted.above,
		r.permitted.crash.Sub(lost[0].ended).Round(100*time.Millisecond))
	r.counts["(commits lost above the confirmed position, after a snapshot and a crash)"] += len(lost)
	r.clients.forget(lost)
	return nil
}

// checkAllNodes checks that each node has the commits, and that its table and index agree.
func (r *run) checkAllNodes(log []commit) error {
	for _, node := range r.Nodes() {
		for _, disabled := range []string{"indexonlyscan", "seqscan"} {
			stored, err := r.query(r.ctx, node, "set enable_"+disabled+" = off; select n from numbers")
			if err == nil {
				err = checkStored(log, stored)
			}
			if err != nil {
				return fmt.Errorf("on %s: %w", node, err)
			}
		}
	}
	return nil
}
