package main

import (
	"encoding/binary"
	"errors"
	"fmt"
	"os"
	"strconv"
	"time"

	"gpcs/internal/cluster/libcorosync/ipc"
	"gpcs/test/internal/failover"
)

// libraryClients is the number of clients connected on each node. Each sends one request per requestInterval.
const (
	libraryClients  = 50
	requestInterval = 100 * time.Millisecond
)

// libraries measures CIB write rates and failover times with and without connected libcorosync clients.
func libraries() error {
	self, err := os.Executable()
	if err != nil {
		return err
	}
	return onNodes(3, func(c *failover.Cluster) error {
		if err := c.Tutorial(); err != nil {
			return err
		}
		for range 2 {
			fmt.Println("  no clients connected")
			if err := errors.Join(rate(c, "API, 8 clients on all nodes", c.Nodes(), parallelClients), killTimes(c, rounds/2)); err != nil {
				return err
			}
			fmt.Printf("  %d clients connected to each node\n", libraryClients)
			for _, node := range c.Nodes() {
				if _, err := c.Sh(node, fmt.Sprintf("%s hold %d >/tmp/held 2>&1 </dev/null & echo $! >/tmp/holder; until [ -s "+
					"/tmp/held ]; do sleep 0.1; done; grep -q connected /tmp/held", self, libraryClients)); err != nil {
					return fmt.Errorf("connect clients on %s: %w", node, err)
				}
			}
			err := errors.Join(rate(c, "API, 8 clients on all nodes", c.Nodes(), parallelClients), killTimes(c, rounds/2))
			for _, node := range c.Nodes() {
				_, _ = c.Sh(node, "kill $(cat /tmp/holder)") // fails on a node that was powered off, where the clients are already gone
			}
			if err != nil {
				return err
			}
		}
		return nil
	})
}

// hold runs on a node and opens count libquorum connections. Each connection subscribes to quorum changes and polls the
// quorum state until the process is killed.
func hold(count string) error {
	n, err := strconv.Atoi(count)
	if err != nil {
		return err
	}
	request := func(id uint32, flags uint64) []byte {
		m := make([]byte, 24)
		binary.LittleEndian.PutUint32(m, id)
		binary.LittleEndian.PutUint32(m[8:], 24)
		binary.LittleEndian.PutUint64(m[16:], flags)
		return m
	}
	var clients []*ipc.Client
	for range n {
		c, err := ipc.Dial("quorum")
		if err != nil {
			return err
		}
		if _, err := c.Call(request(1, 2)); err != nil {
			return err
		}
		clients = append(clients, c)
	}
	fmt.Println("connected")
	for {
		for _, c := range clients {
			if _, err := c.Call(request(0, 0)); err != nil {
				return err
			}
			time.Sleep(requestInterval / time.Duration(n))
		}
	}
}
