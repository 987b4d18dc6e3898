package lab

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"os"
	"runtime"
	"slices"
	"sync"
	"time"

	"github.com/jackc/pgx/v5"
	"golang.org/x/sys/unix"
)

// service is a set of the things that clients need from the cluster.
type service int

const (
	site    service = 1 << iota // nginx responds on its virtual IP
	primary                     // a primary responds on the database's virtual IP
	commits                     // that primary acknowledges commits
)

var serviceNames = map[service]string{site: "site", primary: "primary", commits: "commits"}

const (
	requestInterval = 200 * time.Millisecond
	// requestTimeout is long, so that a slow response on a busy machine does not count as an outage.
	requestTimeout = 8 * time.Second
)

// client repeats one request, and records the results.
type client struct {
	mu      sync.Mutex
	results []result
}

type result struct {
	start, end time.Time
	err        error
}

// since returns the results of the requests that started after a time.
func (c *client) since(start time.Time) []result {
	c.mu.Lock()
	defer c.mu.Unlock()
	first, _ := slices.BinarySearchFunc(c.results, start, func(r result, t time.Time) int { return r.start.Compare(t) })
	return c.results[first:]
}

func (p *pair) startClient(s service, request func(context.Context) error) {
	p.startClientEvery(requestInterval, s, request)
}

func (p *pair) startClientEvery(interval time.Duration, s service, request func(context.Context) error) {
	c := &client{}
	p.clients[s] = c
	p.repeat(interval, func(ctx context.Context) {
		start := time.Now()
		err := request(ctx)
		c.mu.Lock()
		defer c.mu.Unlock()
		c.results = append(c.results, result{start, time.Now(), err})
	})
}

// repeat calls f in the background until the test ends. The context of each call ends after requestTimeout.
func (p *pair) repeat(interval time.Duration, f func(context.Context)) {
	var running sync.WaitGroup
	testCtx := p.t.Context()
	running.Go(func() {
		for ; testCtx.Err() == nil; time.Sleep(interval) {
			ctx, cancel := context.WithTimeout(testCtx, requestTimeout)
			f(ctx)
			cancel()
		}
	})
	p.t.Cleanup(running.Wait)
}

// dialInLab connects to an IP address from the lab's network namespace.
func dialInLab(ctx context.Context, network, address string) (conn net.Conn, err error) {
	namespace, err := os.Open("/run/netns/" + os.Getenv("LAB_NS"))
	if err != nil {
		return nil, err
	}
	defer namespace.Close()
	var dialing sync.WaitGroup
	dialing.Go(func() {
		runtime.LockOSThread() // never unlocked, so that no other goroutine runs in the namespace
		if err = unix.Setns(int(namespace.Fd()), unix.CLONE_NEWNET); err == nil {
			conn, err = new(net.Dialer).DialContext(ctx, network, address)
		}
	})
	dialing.Wait()
	return conn, err
}

var siteTransport = &http.Transport{DialContext: dialInLab, DisableKeepAlives: true}

func requestSite(ctx context.Context) error {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+siteIP, nil)
	if err != nil {
		return err
	}
	response, err := siteTransport.RoundTrip(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		return errors.New(response.Status)
	}
	return nil
}

// session is a connection to a PostgreSQL server. It reconnects after an error, and is not safe for concurrent use.
type session struct {
	address string
	conn    *pgx.Conn
}

// query runs a statement in its own transaction, and stores the only value of the result.
func (s *session) query(ctx context.Context, sql string, value any) error {
	if s.conn == nil {
		config, err := pgx.ParseConfig("user=shop password=shop dbname=shop port=5432 sslmode=disable host=" + s.address)
		if err != nil {
			return err
		}
		config.DialFunc, config.DefaultQueryExecMode = dialInLab, pgx.QueryExecModeSimpleProtocol
		if s.conn, err = pgx.ConnectConfig(ctx, config); err != nil {
			return err
		}
	}
	err := s.conn.QueryRow(ctx, sql).Scan(value)
	if err != nil {
		s.close(ctx)
	}
	return err
}

func (s *session) close(ctx context.Context) {
	if s.conn != nil {
		_ = s.conn.Close(ctx) // the server may be gone
		s.conn = nil
	}
}

// checkPrimary returns an error unless the server responds and is a primary.
func (s *session) checkPrimary(ctx context.Context) error {
	var isStandby bool
	if err := s.query(ctx, "SELECT pg_is_in_recovery()", &isStandby); err != nil || !isStandby {
		return err
	}
	return errors.New("the server is a standby")
}

// ledger remembers the orders whose commits the database has acknowledged.
type ledger struct {
	mu  sync.Mutex
	ids []int
}

func (l *ledger) add(id int) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.ids = append(l.ids, id)
}

func (l *ledger) acknowledged() []int {
	l.mu.Lock()
	defer l.mu.Unlock()
	return slices.Clone(l.ids)
}

// startSQLClients starts one client that inserts orders, and one that only reads.
func (p *pair) startSQLClients() {
	writer, reader, id := &session{address: databaseIP}, &session{address: databaseIP}, 0
	p.startClient(primary, reader.checkPrimary)
	p.startClient(commits, func(ctx context.Context) error {
		id++
		err := writer.query(ctx, fmt.Sprintf("INSERT INTO orders VALUES (%d) RETURNING id", id), new(int))
		if err == nil {
			p.ledger.add(id)
		}
		return err
	})
}
