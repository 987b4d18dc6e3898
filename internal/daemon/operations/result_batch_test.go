package operations

import (
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"gpcs/internal/base/queue"
	"gpcs/internal/cib"
	"gpcs/internal/cib/ophistory"
)

func TestResultBatcher_DelaysOnlyExpectedResultsInABurst(t *testing.T) {
	const ms = time.Millisecond
	result := func(n int, out ophistory.Outcome) ophistory.Result {
		return ophistory.Result{Op: ophistory.Op{TransitionKey: fmt.Sprintf("%d:1:0:dc", n)}, Outcome: out, CallID: n}
	}
	first, second := result(1, ophistory.Outcome{}), result(2, ophistory.Outcome{})
	for _, c := range []struct {
		name          string
		earlier       int           // number of operations before the two under test
		pause         time.Duration // pause between the earlier operations and the two under test
		idleCPU       bool
		first         ophistory.Result // arrives 10 ms after both operations began
		secondAt      time.Duration
		wantAt        time.Duration
		wantBatchSize int
	}{
		{"both finish in time", burstLength, 0, false, first, 20 * ms, 20 * ms, 2},
		{"the other is slow", burstLength, 0, false, first, time.Minute, maxResultDelay, 1},
		{"few operations", burstLength - 2, 0, false, first, 20 * ms, 10 * ms, 1},
		{"the burst has ended", burstLength, 2 * burstGap, false, first, 20 * ms, 10 * ms, 1},
		{"a CPU is idle", burstLength, 0, true, first, 20 * ms, 10 * ms, 1},
		{"failure", burstLength, 0, false, result(1, ophistory.Outcome{RC: 1}), 20 * ms, 10 * ms, 1},
		{"pending entry", burstLength, 0, false, result(1, ophistory.Outcome{Status: cib.ExecPending}), 20 * ms, 10 * ms, 1},
		{"operation record", burstLength, 0, false, ophistory.Result{Record: &ophistory.NodeRecord{}, CallID: 1}, 20 * ms, 10 * ms, 1},
	} {
		t.Run(c.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				b, results := resultBatcher{overloaded: func() bool { return !c.idleCPU }}, queue.New[ophistory.Result]()
				for range c.earlier {
					b.begin(time.Now(), "never finishes", false)
				}
				time.Sleep(2*maxResultDelay + c.pause)
				began := time.Now()
				b.begin(began, first.Op.TransitionKey, false)
				b.begin(began, second.Op.TransitionKey, false)
				time.AfterFunc(10*ms, func() { results.Put(c.first) })
				time.AfterFunc(c.secondAt, func() { results.Put(second) })
				batch := b.next(t.Context(), results, nil)
				if at := time.Since(began); at != c.wantAt || len(batch) != c.wantBatchSize {
					t.Errorf("next() = %d results after %v, want %d after %v", len(batch), at, c.wantBatchSize, c.wantAt)
				}
				if len(batch) < 2 {
					batch = append(batch, b.next(t.Context(), results, nil)...)
				}
				if !slices.EqualFunc(batch, []int{1, 2}, func(r ophistory.Result, id int) bool { return r.CallID == id }) {
					t.Errorf("results = %+v, want the calls 1 and 2 in that order", batch)
				}
			})
		})
	}
}

func TestResultBatcher_BacklogDelaysResultsAfterReportingTheExit(t *testing.T) {
	const secondAt = 100 * time.Millisecond
	for _, c := range []struct {
		name       string
		earlier    int // number of operations before the two under test
		backlog    [2]bool
		second     ophistory.Outcome
		wantAt     time.Duration
		wantExited int
	}{
		{"backlog", burstLength, [2]bool{true, true}, ophistory.Outcome{}, maxBacklogDelay, 2},
		{"no backlog", burstLength, [2]bool{false, true}, ophistory.Outcome{}, 0, 0},
		{"the backlog ends", burstLength, [2]bool{true, false}, ophistory.Outcome{}, secondAt, 1},
		{"few operations", 0, [2]bool{true, true}, ophistory.Outcome{}, 0, 0},
		{"failure", burstLength, [2]bool{true, true}, ophistory.Outcome{RC: 1}, secondAt, 1},
		{"pending entry", burstLength, [2]bool{true, true}, ophistory.Outcome{Status: cib.ExecPending}, secondAt, 1},
	} {
		t.Run(c.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				b, results := resultBatcher{overloaded: func() bool { return false }}, queue.New[ophistory.Result]()
				began, keys := time.Now(), []string{"1:1:0:dc", "2:1:0:dc"}
				for range c.earlier {
					b.begin(began, "never finishes", false)
				}
				b.begin(began, keys[0], c.backlog[0])
				b.begin(began, keys[1], c.backlog[1])
				results.Put(ophistory.Result{Op: ophistory.Op{TransitionKey: keys[0]}})
				time.AfterFunc(secondAt, func() { results.Put(ophistory.Result{Op: ophistory.Op{TransitionKey: keys[1]}, Outcome: c.second}) })
				var exited []string
				batch := b.next(t.Context(), results, func(keys []string) { exited = append(exited, keys...) })
				wantSize := min(2, c.wantExited+1)
				if at := time.Since(began); at != c.wantAt || len(batch) != wantSize || !slices.Equal(exited, keys[:c.wantExited]) {
					t.Errorf("next() = %d results after %v with the exits %v, want %d after %v with %v",
						len(batch), at, exited, wantSize, c.wantAt, keys[:c.wantExited])
				}
			})
		})
	}
}
