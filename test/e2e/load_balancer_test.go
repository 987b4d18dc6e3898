package e2e

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os/exec"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"gpcs/internal/sandbox"
	"gpcs/test/checks/docs"
	"gpcs/test/internal/failover"
	"gpcs/test/testutil/tier"
	"gpcs/test/testutil/wait"
)

func needHAProxy(t *testing.T) {
	t.Helper()
	if _, err := exec.LookPath("haproxy"); err != nil {
		t.Skipf("NOT RUN: %v; 'scripts/setup haproxy' installs it", err)
	}
}

// healthResponse sends a request line to port 8008 of a node, from the node itself. It returns the status code and the
// body, or the error.
func healthResponse(c *failover.Cluster, node, request string) string {
	network, err := c.Network(node)
	if err != nil {
		return err.Error()
	}
	defer network.Close()
	return rawRequest(network, "127.0.0.1:8008", request)
}

func rawRequest(network *sandbox.Network, address, request string) string {
	conn, err := network.Dial(context.Background(), "tcp", address)
	if err != nil {
		return err.Error()
	}
	defer conn.Close()
	_ = conn.SetDeadline(time.Now().Add(stepTimeout)) // an error shows in the next call
	if _, err := fmt.Fprint(conn, request+" HTTP/1.0\r\n\r\n"); err != nil {
		return err.Error()
	}
	method, _, _ := strings.Cut(request, " ")
	response, err := http.ReadResponse(bufio.NewReader(conn), &http.Request{Method: method})
	if err != nil {
		return err.Error()
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	if err != nil {
		return err.Error()
	}
	return strings.TrimSpace(fmt.Sprint(response.StatusCode, " ", string(body)))
}

const healthy, unhealthy = "200 OK", "503 Service Unavailable"

// awaitHealthy waits until the given nodes return 200 for a path, and all other nodes return 503.
func awaitHealthy(t *testing.T, c *failover.Cluster, path string, nodes ...string) {
	t.Helper()
	eventually(t, func() error {
		for _, node := range c.Nodes() {
			want := unhealthy
			if slices.Contains(nodes, node) {
				want = healthy
			}
			if got := healthResponse(c, node, "GET "+path); got != want {
				return fmt.Errorf("GET %s on %s = %q, want %q", path, node, got, want)
			}
		}
		return nil
	})
}

func wantHealth(t *testing.T, c *failover.Cluster, node, request, want string) {
	t.Helper()
	if got := healthResponse(c, node, request); got != want {
		t.Errorf("%s on %s = %q, want %q", request, node, got, want)
	}
}

// newHealthCluster runs the promotable resource db with an endpoint. It is promoted on node1.
func newHealthCluster(t *testing.T, nodes int) *failover.Cluster {
	c := newCluster(t, nodes)
	sh(t, c, "node1", `set -e
pcs property set stonith-enabled=false
pcs resource create private ocf:pacemaker:Dummy
pcs resource create db ocf:pacemaker:Stateful state=/run/db.state --disabled promotable
pcs resource meta db-clone health-port=8008
pcs constraint location db-clone rule role=Promoted score=1000 '#uname eq node1'
pcs resource enable db-clone --wait`)
	awaitHealthy(t, c, "/db/promoted", "node1")
	return c
}

func TestHealthEndpoint_FollowsResource(t *testing.T) {
	slowTier(t)
	c := newHealthCluster(t, 2)
	allowSlowRestarts(t, c)
	awaitHealthy(t, c, "/db-clone/unpromoted", "node2")
	for request, want := range map[string]string{
		"GET /db": healthy, "HEAD /db": "200", "OPTIONS /db/promoted?probe": healthy,
		"POST /db":     "405 Method Not Allowed",
		"GET /private": unhealthy, "GET /unknown": unhealthy, "GET /db/primary": unhealthy, "GET //db": unhealthy,
		"GET /db/readable": unhealthy, "GET /db?drain=404": healthy, "GET /unknown?drain=404": unhealthy,
		"OPTIONS /": unhealthy, "OPTIONS *": unhealthy,
	} {
		wantHealth(t, c, "node1", request, want)
	}

	// A restart of the daemon closes the port, but never causes a 503.
	for _, node := range c.Nodes() {
		if responses := responsesDuring(c, node, "GET /db", func() {
			restartDaemon(t, c, node)
			sh(t, c, node, "pcs status wait")
		}); responses[unhealthy] > 0 || responses[healthy] == 0 {
			t.Errorf("responses of %s during a restart = %v, want 200 and no 503", node, responses)
		}
	}

	// A drain that is cancelled stops nothing.
	sh(t, c, "node1", "pcs resource meta db-clone health-drain-time=5min && pcs node standby node1")
	awaitHealthy(t, c, "/db", "node2")
	wantHealth(t, c, "node1", "GET /db?drain=404", "404 Not Found")
	wantHealth(t, c, "node2", "GET /db/promoted?drain=404", unhealthy)
	sh(t, c, "node1", "pcs node unstandby node1 --wait")
	awaitHealthy(t, c, "/db/promoted", "node1")

	// A failure shows even if the resource is unmanaged, and its recovery does not wait for the drain time.
	sh(t, c, "node1", "pcs resource update db op monitor interval=1s role=Unpromoted --wait")
	sh(t, c, "node1", "pcs resource unmanage db")
	sh(t, c, "node2", "pcs status wait && rm /run/db.state")
	awaitHealthy(t, c, "/db", "node1")
	sh(t, c, "node1", "pcs resource manage db")
	awaitHealthy(t, c, "/db", "node1", "node2")
}

// responsesDuring polls a node's endpoint while do runs, and counts each response or error.
func responsesDuring(c *failover.Cluster, node, request string, do func()) map[string]int {
	responses, done := map[string]int{}, make(chan struct{})
	var polling sync.WaitGroup
	polling.Go(func() {
		for tick := time.Tick(5 * time.Millisecond); ; {
			responses[healthResponse(c, node, request)]++
			select {
			case <-done:
				return
			case <-tick:
			}
		}
	})
	defer polling.Wait()
	defer close(done)
	do()
	return responses
}

func TestHealthEndpoint_RetriesBusyPort(t *testing.T) {
	slowTier(t)
	c := newCluster(t, 2)
	sh(t, c, "node2", "nginx")
	sh(t, c, "node1", "pcs resource create web ocf:pacemaker:Dummy meta health-port=80 --wait")
	awaitWarning := func(want bool) {
		t.Helper()
		eventually(t, func() error {
			status := sh(t, c, "node1", "pcs status")
			if strings.Contains(status, "On node2: The health endpoint of web cannot use port 80") != want {
				return fmt.Errorf("want a warning about the port: %v; status:\n%s", want, status)
			}
			return nil
		})
	}
	awaitWarning(true)
	sh(t, c, "node2", "nginx -s stop")
	awaitWarning(false)
	if got := rawRequest(c.Client, sandbox.Address(2)+":80", "GET /"); got != unhealthy {
		t.Errorf("GET / on node2 = %q, want %q", got, unhealthy)
	}
	sh(t, c, "node1", "pcs resource meta web health-port=")
	eventually(t, func() error { _, err := c.Sh("node2", "nginx"); return err })
}

// Without fencing, the others replace a paused node. It still has a promoted instance when it resumes.
func TestHealthEndpoint_ResumedNodeIsUnhealthy(t *testing.T) {
	slowTier(t)
	c := newHealthCluster(t, 3)
	if err := c.Pause("node1"); err != nil {
		t.Fatal(err)
	}
	var successor string
	eventually(t, func() error {
		for _, successor = range []string{"node2", "node3"} {
			if healthResponse(c, successor, "GET /db/promoted") == healthy {
				return nil
			}
		}
		return errors.New("no other node is promoted")
	})
	sh(t, c, successor, "pcs resource ban db-clone node1 --promoted")
	if err := c.Resume("node1"); err != nil {
		t.Fatal(err)
	}
	if err := wait.Poll(stepTimeout, time.Millisecond, func() error {
		wantHealth(t, c, "node1", "GET /db/promoted", unhealthy)
		if got := healthResponse(c, "node1", "GET /db/unpromoted"); got != healthy {
			return fmt.Errorf("GET /db/unpromoted on node1 = %q, want %q", got, healthy)
		}
		return nil
	}); err != nil {
		t.Fatal(err)
	}
}

// A primary that has lost and regained its lease does not wait for the slow probe of an unrelated resource.
func TestHealthEndpoint_RejoinedNodeIgnoresUnrelatedAction(t *testing.T) {
	slowTier(t)
	c := newHealthCluster(t, 3)
	sh(t, c, "node1", `set -e
pcs constraint location db-clone rule role=Promoted score=-INFINITY '#uname ne node1'
pcs resource create slow ocf:pacemaker:Dummy op_sleep=600 op monitor timeout=20min`)
	if err := c.Pause("node1"); err != nil {
		t.Fatal(err)
	}
	eventuallyPrints(t, c, "node2", "pcs status", "OFFLINE: [ node1 ]")
	if err := c.Resume("node1"); err != nil {
		t.Fatal(err)
	}
	awaitHealthy(t, c, "/db/promoted", "node1")
	if r := runOn(t, c, "node1", "pcs", "status", "wait", "1"); r.Code == 0 {
		t.Error("the cluster is idle, so the test proves nothing")
	}
}

func TestHealthEndpoint_Bundle(t *testing.T) {
	tier.Full(t)
	needPodman(t)
	c := newCluster(t, 2)
	allowSlowRestarts(t, c)
	buildImages(t, c)
	sh(t, c, "node1", `set -e
pcs resource bundle create box container podman image=busybox replicas=2 promoted-max=1 network=host \
	network control-port=3122 meta health-port=8008
pcs resource create db ocf:pacemaker:Stateful bundle box`)
	promoted := awaitReplicas(t, c, "node1", "box", "Promoted", "Unpromoted")
	awaitHealthy(t, c, "/box/promoted", promoted)
	awaitHealthy(t, c, "/db/unpromoted", peerOf(promoted))

	restartDaemon(t, c, promoted)
	awaitHealthy(t, c, "/box/promoted", promoted)

	sh(t, c, "node1", "pcs resource bundle update box meta health-drain-time=5min && pcs node standby "+promoted)
	awaitHealthy(t, c, "/box", peerOf(promoted))
	awaitReplicas(t, c, "node1", "box", "Promoted", "Unpromoted")
	sh(t, c, "node1", "pcs resource bundle update box meta health-drain-time=")
	awaitHealthy(t, c, "/box/promoted", peerOf(promoted))
}

// The manual's HAProxy recipe loses no request in a planned move, although each takes about a second. Without the
// drain time, requests fail.
func TestHealthEndpoint_MoveBehindHAProxyFailsNoRequest(t *testing.T) {
	tier.Full(t)
	needHAProxy(t)
	pages, err := docs.Read(repository(t), "docs/services/load-balancer.md")
	if err != nil {
		t.Fatal(err)
	}
	c := newCluster(t, 3)
	for _, node := range []string{"node1", "node2"} {
		sh(t, c, node, `sed -i 's/^http *{/& limit_rate 2k;/' /etc/nginx/nginx.conf`)
		sh(t, c, node, "truncate -s 3k /var/www/html/slow")
	}
	run := &pageRun{c: c}
	for _, b := range pages[len(pages)-1].Blocks {
		if err := run.block(t, b); err != nil {
			t.Fatalf("%s: %v", b.At(), err)
		}
	}
	for _, node := range []string{"node1", "node2"} {
		total, failures := requestsDuring(t, c, "pcs resource move web "+node)
		if t.Logf("move to %s: %d of %d requests failed", node, len(failures), total); len(failures) > 0 {
			t.Errorf("failed requests: %q, want none", failures)
		}
	}
	sh(t, c, "node1", "pcs resource meta web health-drain-time=0")
	total, failures := requestsDuring(t, c, "pcs resource move web node1")
	if t.Logf("move without a drain: %d of %d requests failed", len(failures), total); len(failures) == 0 {
		t.Error("no request failed without a drain time, so the test proves nothing")
	}
}

// requestsDuring sends a request to HAProxy every 50 ms, from before a command starts until it has ended.
func requestsDuring(t *testing.T, c *failover.Cluster, command string) (total int, failures []string) {
	t.Helper()
	var mu sync.Mutex
	var requests sync.WaitGroup
	done := make(chan struct{})
	requests.Go(func() {
		for tick := time.Tick(50 * time.Millisecond); ; {
			requests.Go(func() {
				got := rawRequest(c.Client, sandbox.Address(3)+":80", "GET /slow")
				mu.Lock()
				defer mu.Unlock()
				if total++; !strings.HasPrefix(got, "200") {
					failures = append(failures, got)
				}
			})
			select {
			case <-done:
				return
			case <-tick:
			}
		}
	})
	defer requests.Wait()
	defer close(done)
	eventually(t, func() error {
		mu.Lock()
		defer mu.Unlock()
		if total == 0 {
			return errors.New("no request has finished")
		}
		return nil
	})
	sh(t, c, "node1", command)
	return
}
