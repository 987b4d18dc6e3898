package daemons

import (
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"

	"gpcs/internal/cib/ophistory"
	"gpcs/test/internal/simhost"
)

// scrapeMetrics returns the metrics of a member, or an error message.
func (s *scenario) scrapeMetrics(name string) (text string) {
	<-s.node(name).Go(func(p *simhost.Process) {
		dial := func(ctx context.Context, _, _ string) (net.Conn, error) {
			return p.Dial(ctx, &net.Dialer{}, "unix", p.Host.Root().Socket())
		}
		local := http.Client{Transport: &http.Transport{DialContext: dial, DisableKeepAlives: true}}
		response, err := local.Get("http://localhost/metrics")
		if err != nil {
			text = err.Error()
			return
		}
		defer response.Body.Close()
		body, err := io.ReadAll(response.Body)
		if text = string(body); err != nil {
			text = err.Error()
		}
	}).Done()
	return text
}

// A monitor fails fewer times than its failure-threshold, and then that many times, on a member and on a remote node.
func TestFailureThreshold_ToleratesFailures(t *testing.T) {
	runScenario(t, layout{members: 3, remote: true}, func(s *scenario) {
		var failuresLeft atomic.Int64 // negative when a monitor has succeeded again
		s.installAgent("flaky", func(_ *simhost.Process, cmd simhost.Command) (int, bool) {
			if cmd.Args[0] != ophistory.Monitor || isProbe(cmd) || failuresLeft.Add(-1) < 0 {
				return 0, false
			}
			fmt.Fprintln(cmd.Stderr, "ocf-exit-reason:too busy")
			return ophistory.RCError, true
		})
		failMonitor := func(times int64) {
			t.Helper()
			failuresLeft.Store(times)
			s.eventually(func() error {
				if left := failuresLeft.Load(); left >= 0 {
					return fmt.Errorf("%d of %d failures are left, want a successful monitor", left, times)
				}
				return nil
			})
			s.awaitSettled()
		}
		for name, firstThreshold := range map[string]string{"node2": "1", remoteNode: "2"} {
			rsc := "db-" + name
			s.createOn(name, rsc, "ocf:sim:flaky op monitor interval=1s failure-threshold="+firstThreshold)
			// The threshold is raised while the monitor runs.
			s.must("node1", "pcs resource update "+rsc+" op monitor interval=1s failure-threshold=3 --wait")

			failMonitor(2)
			s.expectCalls()
			s.awaitOutput("node1", "pcs history --kind tolerated --resource "+rsc, "(too busy); failure 2 was tolerated (failure-threshold=3)")
			metrics := ""
			for _, member := range s.memberNames() {
				metrics += s.scrapeMetrics(member)
			}
			if want := fmt.Sprintf("gpcs_monitor_failures_tolerated_total{node=%q,resource=%q} 2\n", name, rsc); !strings.Contains(metrics, want) {
				t.Errorf("metrics of all members:\n%swant %s", metrics, want)
			}

			failMonitor(3)
			s.expectCalls(name+" "+rsc+" stop", name+" "+rsc+" start")
			if got := s.must("node1", "crm_failcount -G -q -r "+rsc+" -N "+name); got != "1" {
				t.Errorf("fail count of %s = %s, want 1", rsc, got)
			}
			s.must("node1", "pcs resource delete "+rsc)
		}
	})
}
