package main

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"gpcs/internal/agent/postgresql"
	"gpcs/test/testutil/wait"
)

const (
	// settleTime is how long a status must stay the same to be settled. It covers several monitors.
	settleTime = 10 * time.Second
	// promiseTime is how long a healthy, redundant cluster may take to say "could take over".
	promiseTime = 30 * time.Second
	// commitTime is how long after a failure a client must be able to commit, if the status has promised that.
	commitTime = 2 * time.Minute
)

// singleFailures are the events that "could take over" covers.
var singleFailures = []scenario{
	{"power-loss", func(r *run) { r.powerOff("power loss", r.primary) }},
	{"diverged", (*run).diverge},
	{"other-node", func(r *run) {
		node := r.standby()
		if r.QnetdNode != "" {
			node = r.pick(node, node, r.QnetdNode)
		}
		r.powerOff("power loss", node)
	}},
	{"partition", func(r *run) { r.partition(r.primary) }},
	{"crash", func(r *run) {
		if r.try(r.primary, "pkill -9 --exact postgres") {
			r.note("crash of PostgreSQL", r.primary)
		}
	}},
	{"switchover", func(r *run) { // a refusal is fine, because the primary then keeps its role
		r.note("switchover", r.primary)
		r.try(r.primary, "timeout 80 pcs resource switchover "+resource+"-clone")
	}},
}

func (r *run) status() (string, error) { return r.Sh(r.primary, "pcs postgresql status "+resource) }

// settledStatus returns the status once its summary has stopped changing and the cluster is idle, or else "".
func (r *run) settledStatus() (status string) {
	var summary string
	var since time.Time
	err := wait.Poll(6*settleTime, time.Second, func() (err error) {
		status, err = r.status()
		if first, _, _ := strings.Cut(status, "\n"); err != nil || first != summary {
			summary, since = first, time.Now()
		}
		if time.Since(since) < settleTime {
			return errors.New("the status keeps changing")
		}
		return r.AwaitIdle(r.primary, time.Second)
	})
	r.logf("status: %s", strings.ReplaceAll(status, "\n", "\n    "))
	if err != nil {
		r.logf("  not settled: %v", err)
		return ""
	}
	return status
}

// awaitPromise checks the status of a healthy, redundant cluster.
func (r *run) awaitPromise() error {
	return wait.Poll(promiseTime, time.Second, func() error {
		status, err := r.status()
		if err == nil && !promisesTakeover(status) {
			err = fmt.Errorf("a healthy cluster has not said \"could take over\" within %v:\n%s", promiseTime, status)
		}
		return err
	})
}

// testPromise injects one failure. If the status has promised it, a client must commit before anything is repaired.
func (r *run) testPromise(status string) {
	failure := r.failures[r.random.IntN(len(r.failures))]
	failure.play(r)
	began := time.Now()
	if !promisesCommits(status, r.mode == postgresql.Always) {
		r.counts["(failures without a promise)"]++
		r.awaitWriter(r.takeoverTime()) // an unsafe promotion needs time too
		return
	}
	err := r.awaitCommit(commitTime)
	outage := time.Since(began)
	if err == nil { // the cluster may not have reacted yet, or the new primary may fail its first monitor
		time.Sleep(max(takeoverTime-outage, 3*time.Second))
		err = r.awaitCommit(commitTime - outage)
	}
	if r.ctx.Err() != nil {
		return
	}
	if err != nil {
		r.report(fmt.Errorf("the status said \"could take over\", but no client commits %v after the failure %q: %w",
			commitTime, failure.name, err))
		return
	}
	r.logf("a client commits after %v", outage.Round(100*time.Millisecond))
	r.counts["(promises kept)"]++
}

func (r *run) awaitCommit(limit time.Duration) error {
	began := time.Now()
	return wait.Poll(limit, 500*time.Millisecond, func() error {
		err := r.commitAsApplication()
		if r.ctx.Err() != nil || isConnectionLimit(err) && r.clients.writerSince(began) != "" {
			return nil // if the administrator has taken all slots, an existing session counts
		}
		return err
	})
}

func isConnectionLimit(err error) bool {
	const tooManyConnections = "53300"
	refusal, ok := errors.AsType[*pgconn.PgError](err)
	return ok && refusal.Code == tooManyConnections
}

// commitAsApplication commits through the virtual IP, from outside the cluster and without privileges.
func (r *run) commitAsApplication() error {
	config, err := pgconn.ParseConfig("host=" + r.databaseIP() +
		" port=5432 user=app password=app dbname=postgres sslmode=disable connect_timeout=2")
	if err != nil {
		return err
	}
	config.DialFunc = r.Client.Dial
	ctx, cancel := context.WithTimeout(r.ctx, 20*time.Second)
	defer cancel()
	conn, err := pgconn.ConnectConfig(ctx, config)
	if err != nil {
		return err
	}
	defer conn.Close(ctx)
	return conn.Exec(ctx, "insert into report values (1)").Close()
}
