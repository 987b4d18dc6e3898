package daemons

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"gpcs/internal/cib/ophistory"
	"gpcs/test/internal/simhost"
)

// site is a protected pair with takeover=lease. Its group has the virtual IP and a web server, whose process is in the cgroup of
// its agent.
type site struct {
	*rig
	// rig.mu guards the following fields.
	servers   map[*simhost.Host]*simhost.Process
	starts    map[*simhost.Host]int
	startTime time.Duration // how long the agent runs before it creates the server
}

func runSite(t *testing.T, script func(*site)) {
	runRig(t, true, func(r *rig) {
		s := &site{rig: r, servers: map[*simhost.Host]*simhost.Process{}, starts: map[*simhost.Host]int{}}
		r.mu.Lock()
		r.program = s.runAgent
		r.mu.Unlock()
		for _, h := range []*simhost.Host{r.a, r.b} {
			agent := h.Root().Join("/usr/lib/ocf/resource.d/heartbeat/nginx")
			check(os.MkdirAll(filepath.Dir(agent), 0o755))
			check(os.WriteFile(agent, []byte("#!/bin/sh\n"), 0o755))
		}
		r.pcs(r.a, "resource defaults update resource-stickiness=100")
		r.pcs(r.a, "resource group add site vip")
		r.pcs(r.a, "resource create web ocf:heartbeat:nginx op monitor interval=10s --group site")
		r.pcs(r.a, "property set takeover=lease")
		s.awaitServer(r.a)
		time.Sleep(5 * time.Second)
		s.expectAnnouncement(r.a, "vip web")
		script(s)
	})
}

func (s *site) runAgent(p *simhost.Process, c simhost.Command) (string, int) {
	if filepath.Base(c.Path) != "nginx" {
		return "", 1
	}
	s.mu.Lock()
	startTime := s.startTime
	s.mu.Unlock()
	switch c.Args[0] {
	case "meta-data":
		return resourceMetadata, 0
	case ophistory.Start:
		if p.Sleep(startTime) && s.server(p.Host) == nil {
			s.addServer(p.Daemonize())
		}
	case ophistory.Stop:
		if server := s.server(p.Host); server != nil {
			server.Terminate()
		}
	case ophistory.Monitor:
		if s.server(p.Host) == nil {
			return "", ophistory.RCNotRunning
		}
	}
	return "", 0
}

// server returns the running web server of a host, or nil.
func (s *site) server(h *simhost.Host) *simhost.Process {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.serverLocked(h)
}

func (s *site) serverLocked(h *simhost.Host) *simhost.Process {
	if p := s.servers[h]; p != nil && p.Context().Err() == nil {
		return p
	}
	return nil
}

func (s *site) addServer(p *simhost.Process) {
	fmt.Fprintf(s, "the web server starts on %s\n", p.Host.Name)
	s.mu.Lock()
	defer s.mu.Unlock()
	for h := range s.servers {
		if s.serverLocked(h) != nil {
			s.t.Errorf("the web server starts on %s while it runs on %s", p.Host.Name, h.Name)
		}
	}
	s.servers[p.Host] = p
	s.starts[p.Host]++
}

// restartByHand replaces the web server with one outside its cgroup.
func (s *site) restartByHand(h *simhost.Host) {
	s.server(h).Terminate()
	s.addServer(h.Go(func(p *simhost.Process) { <-p.Context().Done() }))
}

func (s *site) awaitServer(h *simhost.Host) {
	s.t.Helper()
	s.await("the web server on "+h.Name, func() bool { return s.serverLocked(h) != nil })
}

// expectTakeover checks that the site moves to h, and whether it does so before the end of the watchdog fencing.
func (s *site) expectTakeover(h *simhost.Host, since time.Time, wantEarly bool) {
	s.t.Helper()
	s.awaitHolder(h)
	s.awaitServer(h)
	if delay := time.Since(since); (delay < protectedWatchdogWait) != wantEarly {
		s.t.Errorf("the site has moved after %v; want it before the fencing: %t", delay, wantEarly)
	}
}

func (s *site) expectAnnouncement(h *simhost.Host, want string) {
	s.t.Helper()
	_, state, _ := strings.Cut(s.pcs(h, "cluster cib"), `<node_state id="`+strings.TrimPrefix(h.Name, "node")+`"`)
	state, _, _ = strings.Cut(state, ">")
	_, got, _ := strings.Cut(state, `releases="`)
	if got, _, _ = strings.Cut(got, `"`); got != want {
		s.t.Errorf("%s announces %q, want %q", h.Name, got, want)
	}
}

// expectHealthy checks that the site stays on h, that its server has been started that often there, and that nothing has failed.
func (s *site) expectHealthy(h *simhost.Host, starts int) {
	s.t.Helper()
	s.expectSteady(h)
	s.mu.Lock()
	if s.serverLocked(h) == nil || s.starts[h] != starts {
		s.t.Errorf("%s: web server running = %t after %d starts, want true and %d", h.Name, s.serverLocked(h) != nil, s.starts[h], starts)
	}
	s.mu.Unlock()
	if status := s.pcs(h, "status --full"); strings.Contains(status, "fail-count") || strings.Contains(status, "Failed Resource") {
		s.t.Errorf("pcs status = %s, want no failure", status)
	}
}

func (s *site) heal(h *simhost.Host) {
	for _, other := range []*simhost.Host{s.a, s.b, s.witness} {
		s.world.SetCut(h, other, false)
	}
}

// stopDaemon sends SIGTERM to gpcsd, and waits for its exit.
func (s *site) stopDaemon(h *simhost.Host) {
	s.mu.Lock()
	p := s.daemons[h]
	s.mu.Unlock()
	p.Terminate()
	<-p.Done()
}
