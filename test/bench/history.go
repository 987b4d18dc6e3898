package main

import (
	"errors"
	"fmt"

	"gpcs/test/internal/failover"
)

// These scripts restart a node's daemon with its history store disabled or enabled.
const (
	disableHistory = `own=$(readlink -f /usr/sbin/gpcsd); mkdir -p /usr/local/own; ln -sf $own /usr/local/own/gpcsd
printf '#!/bin/sh\nGPCS_HISTORY_SIZE=0 exec /usr/local/own/gpcsd "$@"\n' >/usr/sbin/gpcsd.new
chmod 755 /usr/sbin/gpcsd.new; mv /usr/sbin/gpcsd.new /usr/sbin/gpcsd; kill $(pgrep -xo gpcsd)`
	enableHistory = `ln -sf $(readlink -f /usr/local/own/gpcsd) /usr/sbin/gpcsd; kill $(pgrep -xo gpcsd)`
)

// histories measures the rate of CIB changes with the history store alternately enabled and disabled, and then with its
// disks full or failed.
func histories() error {
	return onNodes(3, func(c *failover.Cluster) error {
		if err := c.Form(failover.Layout{}); err != nil {
			return err
		}
		for _, state := range []struct{ what, do string }{
			{"history on", "true"}, {"history off", disableHistory}, {"history on", enableHistory}, {"history off", disableHistory}, {"history on", enableHistory},
			{"history disks full", failover.HistoryFull}, {"history disks failed", failover.HistoryDead},
		} {
			for _, node := range c.Nodes() {
				if _, err := c.Sh(node, state.do); err != nil {
					return err
				}
			}
			if err := c.AwaitOnline(waitTimeout, c.Nodes()...); err != nil {
				return err
			}
			if err := c.AwaitSettled(waitTimeout); err != nil {
				return err
			}
			fmt.Println(" ", state.what)
			if err := errors.Join(rate(c, "API, 8 clients on all nodes", c.Nodes(), parallelClients), commandRate(c, parallelClients)); err != nil {
				return err
			}
		}
		return nil
	})
}
