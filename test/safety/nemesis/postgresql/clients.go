package main

import (
	"cmp"
	"context"
	"net"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"gpcs/internal/agent/postgresql/wal"
)

const defaultPace = 30 * time.Millisecond

// clients write to every node through its local socket, which works during a partition too.
type clients struct {
	*cluster
	running sync.WaitGroup

	mu      sync.Mutex
	next    int64
	commits []commit
}

// connect logs in to a node's server as a superuser.
func (c *cluster) connect(ctx context.Context, node string) (*pgconn.PgConn, error) {
	return c.connectAs(ctx, node, "postgres")
}

func (c *cluster) connectAs(ctx context.Context, node, user string) (*pgconn.PgConn, error) {
	config, err := pgconn.ParseConfig("host=/tmp port=5432 dbname=postgres sslmode=disable user=" + user)
	if err != nil {
		return nil, err
	}
	config.DialFunc = func(ctx context.Context, _, _ string) (net.Conn, error) {
		socket, err := c.Path(node, "/tmp/.s.PGSQL.5432")
		if err != nil {
			return nil, err
		}
		return new(net.Dialer).DialContext(ctx, "unix", socket)
	}
	return pgconn.ConnectConfig(ctx, config)
}

// query runs a statement on a node, and returns the first column.
func (c *cluster) query(ctx context.Context, node, statement string) (values []string, err error) {
	ctx, cancel := context.WithTimeout(ctx, 20*time.Second)
	defer cancel()
	conn, err := c.connect(ctx, node)
	if err != nil {
		return nil, err
	}
	defer conn.Close(ctx)
	results, err := conn.Exec(ctx, statement).ReadAll()
	if err != nil {
		return nil, err
	}
	for _, row := range results[len(results)-1].Rows {
		values = append(values, string(row[0]))
	}
	return values, nil
}

func startClients(ctx context.Context, c *cluster) *clients {
	w := &clients{cluster: c}
	for _, node := range c.Nodes() {
		w.running.Go(func() { w.write(ctx, node) })
	}
	return w
}

// write commits one number after another. It never gives up on a commit, because PostgreSQL reports success for a commit
// whose wait for a standby is cancelled.
func (w *clients) write(ctx context.Context, node string) {
	pace := cmp.Or(w.pace, defaultPace)
	retryPace := 3 * pace
	var conn *pgconn.PgConn
	for ; ctx.Err() == nil; time.Sleep(pace) {
		if conn == nil || conn.IsClosed() {
			if conn, _ = w.connect(ctx, node); conn == nil {
				time.Sleep(retryPace)
				continue
			}
		}
		if conn.ParameterStatus("in_hot_standby") == "on" { // a refused statement would fill the log
			_ = conn.Exec(ctx, "select").Close() // the answer updates the parameter, and an error closes the connection
			time.Sleep(retryPace)
			continue
		}
		w.mu.Lock()
		w.next++
		c := commit{number: w.next, node: node, began: time.Now()}
		w.mu.Unlock()
		results, err := conn.Exec(ctx, "insert into numbers values ("+strconv.FormatInt(c.number, 10)+
			") returning left(pg_walfile_name(pg_current_wal_lsn()), 8), pg_current_wal_insert_lsn()").ReadAll()
		if err != nil {
			time.Sleep(retryPace)
			continue
		}
		c.timeline = string(results[0].Rows[0][0])
		c.position, _ = wal.ParseLSN(string(results[0].Rows[0][1])) // 0 excuses no loss
		w.mu.Lock()
		c.ended = time.Now()
		w.commits = append(w.commits, c)
		w.mu.Unlock()
	}
}

// log returns the acknowledged commits, in the order of their acknowledgements.
func (w *clients) log() []commit {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.commits[:len(w.commits):len(w.commits)]
}

// forget removes commits from the log.
func (w *clients) forget(lost []commit) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.commits = slices.DeleteFunc(slices.Clone(w.commits), func(c commit) bool { return slices.Contains(lost, c) })
}

// writerSince returns the node that has acknowledged the latest commit, if that began after the given time.
func (w *clients) writerSince(since time.Time) string {
	if log := w.log(); len(log) > 0 && log[len(log)-1].began.After(since) {
		return log[len(log)-1].node
	}
	return ""
}
