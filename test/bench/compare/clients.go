package main

import (
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"gpcs/internal/sandbox"
	"gpcs/test/internal/failover"
)

// This file has the clients of the web site and of the database.

const (
	siteInterval  = 20 * time.Millisecond
	writeInterval = 50 * time.Millisecond
	// slowQueryTime is the duration of each request of one database client. That client is usually waiting for a reply
	// when a fault comes, as some client of a busy application always is.
	slowQueryTime = 100 * time.Millisecond
)

// dialer returns a function that connects from a network. Go would send keepalive probes after 15 s, whereas libpq
// and most other libraries leave that to the kernel, which waits for two hours or sends none.
func dialer(from *sandbox.Network) func(ctx context.Context, network, address string) (net.Conn, error) {
	return func(ctx context.Context, network, address string) (net.Conn, error) {
		ctx, cancel := context.WithTimeout(ctx, connectTimeout)
		defer cancel()
		conn, err := from.Dial(ctx, network, address)
		if err != nil {
			return nil, err
		}
		return conn, conn.(*net.TCPConn).SetKeepAlive(false)
	}
}

// visitSite starts a pool that requests the web site.
func visitSite(from *sandbox.Network) *pool {
	return startPool(siteInterval, func(int) client {
		return visitor{&http.Client{Transport: &http.Transport{DialContext: dialer(from)}}}
	})
}

// visitor is a client of the web site, whose pages name their node.
type visitor struct{ http *http.Client }

func (v visitor) request(ctx context.Context) (string, error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+failover.VIP, nil)
	if err != nil {
		return "", err
	}
	response, err := v.http.Do(request)
	if err != nil {
		return "", err
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		return "", fmt.Errorf("status %d", response.StatusCode)
	}
	body, err := io.ReadAll(response.Body)
	node, _, _ := strings.Cut(string(body), "\n")
	return node, err
}

func (visitor) duration() time.Duration { return 0 }

func (v visitor) close() { v.http.CloseIdleConnections() }

// numbers gives each insert of a database its own number, and records the acknowledged ones.
type numbers struct {
	mu           sync.Mutex
	last         int
	acknowledged []int
}

func (n *numbers) next() int {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.last++
	return n.last
}

func (n *numbers) acknowledge(number int) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.acknowledged = append(n.acknowledged, number)
}

func (n *numbers) listAcknowledged() []int {
	n.mu.Lock()
	defer n.mu.Unlock()
	return slices.Clone(n.acknowledged)
}

// startWriters starts a pool that inserts rows.
func (d *database) startWriters() *pool {
	return startPool(writeInterval, func(index int) client {
		w := &writer{database: d}
		if index == 0 {
			w.sleep = slowQueryTime
		}
		return w
	})
}

// conninfo returns the connection string of the database's clients.
func (d *database) conninfo() string {
	return fmt.Sprintf("host=%s user=app password=app dbname=postgres connect_timeout=%.0f", d.address, connectTimeout.Seconds())
}

func (d *database) connect(ctx context.Context) (*pgconn.PgConn, error) {
	config, err := pgconn.ParseConfig(d.conninfo())
	if err != nil {
		return nil, err
	}
	config.DialFunc = dialer(d.Client)
	return pgconn.ConnectConfig(ctx, config)
}

// writer is a client of the database. It names a server by its start time, because all may have the same address.
type writer struct {
	database *database
	sleep    time.Duration
	conn     *pgconn.PgConn // nil after an error
}

func (w *writer) request(ctx context.Context) (server string, err error) {
	if w.conn == nil {
		if w.conn, err = w.database.connect(ctx); err != nil {
			return "", err
		}
	}
	number := w.database.numbers.next()
	results, err := w.conn.Exec(ctx, fmt.Sprintf("insert into numbers select %d from pg_sleep(%g) returning pg_postmaster_start_time()",
		number, w.sleep.Seconds())).ReadAll()
	if err != nil {
		w.close()
		return "", err
	}
	w.database.numbers.acknowledge(number)
	return string(results[0].Rows[0][0]), nil
}

func (w *writer) duration() time.Duration { return w.sleep }

func (w *writer) close() {
	if w.conn != nil {
		_ = w.conn.Conn().Close() // the server may be gone
		w.conn = nil
	}
}
