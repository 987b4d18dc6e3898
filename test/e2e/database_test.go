package e2e

import (
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"gpcs/internal/sandbox"
	"gpcs/test/internal/dbclient"
	"gpcs/test/internal/failover"
)

// database is a replicated database behind a virtual IP. It tracks the rows of the table app.numbers whose writes were
// acknowledged.
type database struct {
	*failover.Cluster
	acknowledged map[string]bool
	client       func(host, statement string) []string // returns the command that runs a statement on a server
}

// query runs a statement on a server from the client host.
func (d *database) query(host, statement string) (string, error) {
	r, err := d.Do(sandbox.Client, d.client(host, statement)...)
	if err == nil && r.Code != 0 {
		err = fmt.Errorf("%s: %s", host, r.Stderr)
	}
	return r.Stdout, err
}

// write inserts a number and remembers it if the server acknowledges the write.
func (d *database) write(n int) error {
	_, err := d.query(failover.VIP, fmt.Sprintf("insert into app.numbers values (%d)", n))
	if err == nil {
		d.acknowledged[fmt.Sprint(n)] = true
	}
	return err
}

// checkRows returns an error if a node lacks a number whose write was acknowledged.
func (d *database) checkRows(node string) error {
	out, err := d.query(node, "select n from app.numbers")
	if err != nil {
		return err
	}
	there := map[string]bool{}
	for _, n := range strings.Fields(out) {
		there[n] = true
	}
	for n := range d.acknowledged {
		if !there[n] {
			return fmt.Errorf("%s has %d numbers, but lacks %s, one of the %d acknowledged ones", node, len(there), n, len(d.acknowledged))
		}
	}
	return nil
}

// switchOver runs a switchover of db-clone while more writes every dbclient.Interval. It checks that no acknowledged
// write is lost, and returns the result and the messages of the command.
func (d *database) switchOver(t *testing.T, more func() error, node ...string) (switchoverResult, string) {
	t.Helper()
	sh(t, d.Cluster, "node1", "pcs status wait 60")
	var writing sync.WaitGroup
	var done atomic.Bool
	stop := func() { done.Store(true); writing.Wait() }
	defer stop()
	writing.Go(func() {
		for ; !done.Load(); time.Sleep(dbclient.Interval) {
			_ = more() // writes fail during the outage
		}
	})
	result, messages := switchOver(t, d.Cluster, "db-clone", node...)
	stop()
	eventually(t, more)
	if err := d.checkRows(failover.VIP); err != nil {
		t.Fatalf("after the switchover to %s: %v", result.Node, err)
	}
	return result, messages
}
