package clienttest

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/url"
	"os"
	"strings"
	"time"

	"gpcs/internal/api"
	"gpcs/internal/base/endpoint"
	"gpcs/internal/base/machine"
	"gpcs/internal/base/printable"
	"gpcs/internal/cib"
	"gpcs/internal/status/service"
)

const (
	// interval is the time between two attempts.
	interval = 5 * time.Second
	// retryInterval replaces interval during the first fastRetries failures, so that a short outage is not overstated.
	retryInterval = time.Second
	fastRetries   = 30
	timeout       = 3 * time.Second
	// minFailures is the number of consecutive failed attempts after which a test fails.
	minFailures = 2
)

// run is the state of one test on this node, for one placement of its service.
type run struct {
	test         service.Test
	named        namedSite
	dueAt        time.Time
	failures     int // in a row
	failingSince time.Time
	reach        reach  // of the last attempt
	knownSite    string // the last site that an attempt has reached
	err          error
}

// attempt uses the service once.
func (r *run) attempt(ctx context.Context, m machine.Network) {
	began := time.Now()
	r.reach, r.err = use(ctx, m, r.test, r.named.name, r.knownSite)
	if r.err != nil && r.named.name != "" && !r.named.hasPassed { // that site may not be in service
		untested := fmt.Sprintf("%s has never worked for it (%v)", r.named.name, r.err)
		r.reach, r.err = use(ctx, m, r.test, "", "")
		r.reach.untested = printable.Line(untested)
	}
	r.knownSite = cmp.Or(r.reach.site, r.knownSite)
	if r.err == nil {
		r.failures = 0
	} else if r.failures++; r.failures == 1 {
		r.failingSince = began
	}
	if r.dueAt = began.Add(interval); r.failures > 0 && r.failures <= fastRetries {
		r.dueAt = began.Add(retryInterval)
	}
}

// result returns the result of the test, and whether it is decided. hasPassed is true if the test has ever passed on a node other than
// the service's own. A success on the service's own node does not set that.
func (r *run) result(node string, hasPassed bool) (api.ClientTest, bool) {
	result := api.ClientTest{Service: r.test.Service, Target: r.test.PublicTarget(), Node: node, Placement: r.test.Placement, HasPassed: hasPassed}
	result.Site, result.Untested = r.reach.site, r.reach.untested
	if r.failures >= minFailures {
		result.Error, result.FailingSinceMS = printable.Line(r.err.Error()), r.failingSince.UnixMilli()
	}
	return result, r.failures >= minFailures || r.failures == 0
}

// use makes one attempt. See visitSite for name and knownSite.
func use(ctx context.Context, m machine.Network, t service.Test, name, knownSite string) (reached reach, err error) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	switch isURL := strings.Contains(t.Target, "://"); {
	case isURL && t.IsAutomatic:
		reached, err = visitSite(ctx, m, t, name, knownSite)
		reached.name = name
	case isURL:
		u, _ := url.Parse(t.Target)                 // service.Tests has accepted it
		hasName := net.ParseIP(u.Hostname()) == nil // a certificate rarely lists an address
		_, err = endpoint.Get(ctx, m, endpoint.Request{URL: t.Target, VerifiesTLS: hasName})
	case t.IsAutomatic:
		err = endpoint.AwaitClose(ctx, m, t.Target)
	default:
		err = endpoint.Connect(ctx, m, t.Target)
	}
	return reached, shorten(ctx, err)
}

// shorten returns the cause of a failed attempt, or nil.
func shorten(ctx context.Context, err error) error {
	var call *os.SyscallError
	var operation *net.OpError
	switch {
	case err == nil:
		return nil
	case ctx.Err() != nil, os.IsTimeout(err):
		return fmt.Errorf("no response within %v", timeout)
	case errors.As(err, &call):
		return call.Err
	case errors.As(err, &operation):
		return operation.Err // without the ephemeral port, which would make each result a new one
	}
	return err
}

// plan caches the tests of the last CIB.
type plan struct {
	doc          *cib.Document
	config       cib.Version // without num_updates
	mayHaveTests bool
	tests        []service.Test
	notBefore    time.Time
}

// update returns the tests of doc, or those of an earlier CIB if reading it has been costly.
func (p *plan) update(doc *cib.Document, log *slog.Logger) []service.Test {
	began, v := time.Now(), doc.Version()
	if doc == p.doc || began.Before(p.notBefore) {
		return p.tests
	}
	if config := (cib.Version{AdminEpoch: v.AdminEpoch, Epoch: v.Epoch}); p.doc == nil || config != p.config {
		p.config, p.mayHaveTests = config, service.MayHaveTests(doc.Copy())
	}
	if p.doc, p.tests = doc, nil; p.mayHaveTests {
		var err error
		if p.tests, err = service.Tests(doc, began); err != nil {
			log.Warn("failed to plan the client tests", "err", err)
		}
	}
	p.notBefore = began.Add(service.Pause(doc, time.Since(began)))
	return p.tests
}
