package main

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"gpcs/internal/sandbox"
	"gpcs/test/internal/failover"
	"gpcs/test/testutil/wait"
)

// onPair runs a benchmark on two nodes that "pcs cluster protect" has given a witness and watchdogs.
func onPair(run func(c *failover.Cluster) error) (err error) {
	c, err := failover.Up(sandbox.Options{Name: sandboxes.NewName(), BinDir: "bin", Nodes: 3, Watchdog: true})
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, c.Down()) }()
	if err := c.FormPair(""); err != nil {
		return err
	}
	return run(c)
}

// awaitAddresses calls move, and returns the time at which a node has got each of the addresses.
func awaitAddresses(c *failover.Cluster, node string, addresses []string, move func() error) (map[string]time.Time, error) {
	network, err := c.Network(node)
	if err != nil {
		return nil, err
	}
	defer network.Close()
	watches := map[string]*failover.Owners{}
	for _, address := range addresses {
		if watches[address], err = failover.WatchOwners([]*sandbox.Network{network}, address, failover.SlowPoll); err != nil {
			return nil, err
		}
		defer watches[address].Stop()
	}
	if err := move(); err != nil {
		return nil, err
	}
	arrivals := map[string]time.Time{}
	return arrivals, wait.Poll(waitTimeout, 100*time.Millisecond, func() error {
		for address, w := range watches {
			events := w.Events()
			at := slices.IndexFunc(events, func(e failover.OwnerEvent) bool { return e.Has })
			if at < 0 {
				return fmt.Errorf("%s does not have %s", node, address)
			}
			arrivals[address] = events[at].At
		}
		return nil
	})
}
