package failover

import (
	"context"
	"errors"
	"net"
	"slices"
	"sync"
	"time"

	"gpcs/internal/sandbox"
)

// OwnerEvent records that a node gained or lost the watched address.
type OwnerEvent struct {
	At   time.Time
	Node string
	Has  bool
}

// Polling intervals for WatchOwners. Use the short one if a duplicate address must not be missed, and the long one if
// the polling would distort a measurement.
const (
	FastPoll = time.Millisecond
	SlowPoll = 10 * time.Millisecond
)

// Owners polls the kernels of several nodes for an IP address.
type Owners struct {
	cancel context.CancelFunc
	wg     sync.WaitGroup
	mu     sync.Mutex
	events []OwnerEvent
	err    error
}

// watchOwners starts to record which nodes have the virtual IP.
func (c *Cluster) watchOwners(every time.Duration) (*Owners, error) {
	var networks []*sandbox.Network
	for _, node := range c.Nodes() {
		n, err := c.Network(node)
		if err != nil {
			return nil, err
		}
		defer n.Close() // the watches stay valid after this
		networks = append(networks, n)
	}
	return WatchOwners(networks, VIP, every)
}

// WatchOwners polls the networks for an address until Stop is called. A network is still polled after its node has
// died.
func WatchOwners(networks []*sandbox.Network, address string, every time.Duration) (*Owners, error) {
	ip := net.ParseIP(address)
	watches := make([]*sandbox.Watch, 0, len(networks))
	for _, n := range networks {
		w, err := n.Watch()
		if err != nil {
			for _, l := range watches {
				l.Close()
			}
			return nil, err
		}
		watches = append(watches, w)
	}
	ctx, cancel := context.WithCancel(context.Background())
	o := &Owners{cancel: cancel}
	o.wg.Go(func() {
		ticker := time.NewTicker(every)
		defer ticker.Stop()
		had := make([]bool, len(watches))
		for ctx.Err() == nil {
			// Losses are recorded before gains, so that a move between two polls does not count as a duplicate address.
			o.poll(networks, watches, ip, had)
			<-ticker.C
		}
		for _, l := range watches {
			l.Close()
		}
	})
	return o, nil
}

func (o *Owners) poll(networks []*sandbox.Network, watches []*sandbox.Watch, ip net.IP, had []bool) {
	var lost, gained []OwnerEvent
	for i, watch := range watches {
		has, err := watch.Has(ip)
		if err != nil {
			o.mu.Lock()
			o.err = errors.Join(o.err, err)
			o.mu.Unlock()
			o.cancel()
			return
		}
		switch event := (OwnerEvent{time.Now(), networks[i].Node(), has}); {
		case has && !had[i]:
			gained = append(gained, event)
		case !has && had[i]:
			lost = append(lost, event)
		}
		had[i] = has
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	o.events = append(append(o.events, lost...), gained...)
}

// Events returns the events that have been recorded so far.
func (o *Owners) Events() []OwnerEvent {
	o.mu.Lock()
	defer o.mu.Unlock()
	return slices.Clone(o.events)
}

// Stop stops polling and returns all events.
func (o *Owners) Stop() ([]OwnerEvent, error) {
	o.cancel()
	o.wg.Wait()
	return o.Events(), o.err
}

// HeldTwice reports whether two nodes had the address at the same time, and when that first happened.
func HeldTwice(events []OwnerEvent) (time.Time, bool) {
	holders := map[string]bool{}
	for _, e := range events {
		if !e.Has {
			delete(holders, e.Node)
			continue
		}
		holders[e.Node] = true
		if len(holders) > 1 {
			return e.At, true
		}
	}
	return time.Time{}, false
}

// Owner returns the node that currently has the virtual IP.
func (c *Cluster) Owner() (string, error) {
	for _, node := range c.Nodes() {
		n, err := c.Network(node)
		if err != nil {
			return "", err
		}
		defer n.Close()
		watch, err := n.Watch()
		if err != nil {
			return "", err
		}
		defer watch.Close()
		if has, err := watch.Has(net.ParseIP(VIP)); has || err != nil {
			return node, err
		}
	}
	return "", errors.New("no node has " + VIP)
}
