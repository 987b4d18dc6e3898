package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"sync"
	"time"
)

const (
	addressPace = 10 * time.Millisecond
	// hostSearchPace limits the searches for a node that is off. A node needs longer than this to boot and join.
	hostSearchPace = 300 * time.Millisecond
)

// sighting is one observation of a virtual IP on both nodes of a pair.
type sighting struct {
	address string
	at      time.Time
}

// pauseSpan is the time for which a node was paused. end is zero until the node has been resumed.
type pauseSpan struct{ begin, end time.Time }

// checkSightings returns an error if an address was on both nodes at a time that no pause excuses. A paused node keeps
// its addresses. Its clock keeps running in a sandbox, so it must release them within the guard time after it resumes.
func checkSightings(sightings []sighting, pauses []pauseSpan, guard time.Duration) error {
	unexcused := slices.DeleteFunc(slices.Clone(sightings), func(s sighting) bool {
		return slices.ContainsFunc(pauses, func(p pauseSpan) bool {
			return !s.at.Before(p.begin) && (p.end.IsZero() || !s.at.After(p.end.Add(guard)))
		})
	})
	if len(unexcused) == 0 {
		return nil
	}
	first, last := unexcused[0], unexcused[len(unexcused)-1]
	return fmt.Errorf("both nodes have held %s at %s, and an address until %s",
		first.address, first.at.Format(clockFormat), last.at.Format(clockFormat))
}

// addressWatch polls the kernels of a pair for its virtual IPs. It does not consult gpcs.
type addressWatch struct {
	running sync.WaitGroup

	mu        sync.Mutex
	sightings []sighting
	pauses    []pauseSpan
	changes   int // how often the holder of an address has changed, also to or from no node
}

// routeTable reads the local addresses of one node, across its reboots.
type routeTable struct {
	cluster    *cluster
	node, path string
	lastSearch time.Time
}

// has reports whether the node is on, and has an address.
func (t *routeTable) has(address string) bool {
	text, err := os.ReadFile(t.path)
	if err != nil && time.Since(t.lastSearch) > hostSearchPace {
		t.path, _ = t.cluster.Path(t.node, "/proc/1/net/fib_trie") // a node that is off has no path
		t.lastSearch = time.Now()
	}
	return bytes.Contains(text, []byte(" "+address+"\n"))
}

// start polls the nodes until ctx ends.
func (w *addressWatch) start(ctx context.Context, c *cluster, addresses ...string) {
	first, second := &routeTable{cluster: c, node: c.Nodes()[0]}, &routeTable{cluster: c, node: c.Nodes()[1]}
	holders := map[string][2]bool{}
	w.running.Go(func() {
		for ; ctx.Err() == nil; time.Sleep(addressPace) {
			for _, address := range addresses {
				at := time.Now() // taken first, so that a delay of this process cannot prolong an overlap
				current := [2]bool{first.has(address), second.has(address)}
				// The address may have moved between the first two reads.
				isOnBoth := current[0] && current[1] && first.has(address)
				w.mu.Lock()
				if isOnBoth {
					w.sightings = append(w.sightings, sighting{address, at})
				}
				if current != holders[address] {
					w.changes++
				}
				w.mu.Unlock()
				holders[address] = current
			}
		}
	})
}

// beginPause records that a node is about to be paused. Call the returned function after the node has been resumed.
func (w *addressWatch) beginPause() (end func()) {
	w.mu.Lock()
	defer w.mu.Unlock()
	index := len(w.pauses)
	w.pauses = append(w.pauses, pauseSpan{begin: time.Now()})
	return func() {
		w.mu.Lock()
		defer w.mu.Unlock()
		w.pauses[index].end = time.Now()
	}
}

func (w *addressWatch) changeCount() int {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.changes
}

// judge checks the sightings since the last call. It also returns how long an overlap has outlasted the last pause.
func (w *addressWatch) judge(guard time.Duration) (afterPause time.Duration, err error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.changes == 0 {
		return 0, errors.New("the watch of the virtual IPs has never seen an address")
	}
	if len(w.sightings) > 0 && len(w.pauses) > 0 {
		afterPause = max(0, w.sightings[len(w.sightings)-1].at.Sub(w.pauses[len(w.pauses)-1].end))
	}
	err = checkSightings(w.sightings, w.pauses, guard)
	w.sightings = nil
	return afterPause, err
}
