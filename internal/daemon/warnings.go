package daemon

import (
	"context"
	"encoding/json"
	"slices"
	"sync"
	"time"

	"gpcs/internal/cluster/lost"
	"gpcs/internal/engine/controller"
)

// kindWarnings brings what an administrator must know of a member, whichever
// node's status is looked at.
const kindWarnings = "troubles"

// recheck is the time after which a node with troubles looks whether they are over.
const recheck = 5 * time.Second

// warnings are the conditions of this node and of the other members.
type warnings struct {
	i     *instance
	host  func() []string // returns the warnings of the daemon around the cluster services
	dirty chan struct{}   // something of this node's own has changed

	mu     sync.Mutex
	own    []string
	others map[uint32][]string
}

func newWarnings(i *instance, host func() []string) *warnings {
	return &warnings{i: i, host: host, dirty: make(chan struct{}, 1), others: map[uint32][]string{}}
}

// add notes a condition of this node that lasts until its services stop.
func (t *warnings) add(text string) {
	t.mu.Lock()
	t.own = append(t.own, text)
	t.mu.Unlock()
	t.changed()
}

// changed has the others told what is otherwise on this node.
func (t *warnings) changed() {
	select {
	case t.dirty <- struct{}{}:
	default: // it is known
	}
}

// run tells the other members whenever this node's troubles change or a member
// is new.
func (t *warnings) run(ctx context.Context) error {
	states, stop := t.i.cluster.Watch()
	defer stop()
	var online []uint32
	var own, said []string
	heard := controller.Audience{}
	for {
		var again <-chan time.Time
		var to []uint32
		if len(said) > 0 { // lost changes are applied or cleared without a word to this daemon
			again = time.After(recheck)
		}
		select {
		case <-ctx.Done():
			return nil
		case <-t.dirty:
		case <-again:
		case s := <-states:
			if own = s.Own; s.Open {
				online, to = s.OnlinePeers(), heard.Anew(viewOf(s))
			}
		}
		list := t.ofThisNode(own)
		if !slices.Equal(list, said) {
			said, to = list, online
		}
		payload, err := json.Marshal(list)
		if err != nil {
			continue // strings always have a form
		}
		for _, id := range to {
			if t.i.cluster.Send(ctx, id, kindWarnings, payload) != nil {
				heard.Missed(id) // a member that is back is told again
			}
		}
	}
}

// ofThisNode adds the daemon's own conditions to those of the membership. It is never nil.
func (t *warnings) ofThisNode(cluster []string) []string {
	t.mu.Lock()
	defer t.mu.Unlock()
	list := slices.Concat([]string{}, cluster, t.own, t.host(), t.i.watchdog.troubles())
	if names, err := lost.Names(t.i.root); err == nil && len(names) > 0 {
		list = append(list, lostChanges)
	}
	return list
}

// lostChanges is the warning of a node that has saved a losing CIB.
const lostChanges = "This node's CIB was replaced by one that lacks some of its configuration changes. " +
	"Review them with 'pcs cluster lost-changes', then apply or clear them"

func (t *warnings) receive(from uint32, payload []byte) {
	var list []string
	if err := json.Unmarshal(payload, &list); err != nil {
		t.i.log.Error("message about troubles cannot be read", "node", from, "err", err)
		return
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	t.others[from] = list
}

// list are the conditions of this node's daemon, then those of the other members
// that are online, with their names.
func (t *warnings) list() []string {
	members, timeouts := t.i.cluster.State().Members, t.i.watchdog.timeoutWarnings()
	t.mu.Lock()
	defer t.mu.Unlock()
	out := slices.Concat(t.own, t.i.watchdog.troubles(), timeouts)
	for _, m := range members {
		for _, text := range t.others[m.ID] {
			if m.Online && m.ID != t.i.self {
				out = append(out, "On "+m.Name+": "+text)
			}
		}
	}
	return out
}
