package daemons

import (
	"strings"
	"testing"
	"time"
)

// The watchdog process resets a node that has not released its resources within a guard time of the end of its lease.
const (
	latestReleaseReset   = rigTolerance + rigTolerance/8
	earliestReleaseReset = rigTolerance - time.Second
)

func TestRelease_IsolatedNodeKillsAndRejoinsWithoutHarm(t *testing.T) {
	runSite(t, func(s *site) {
		s.isolate(s.a)
		s.expectTakeover(s.b, time.Now(), true)
		s.heal(s.a)
		s.expectHealthy(s.b, 1)
		s.expectAnnouncement(s.a, "vip web")
	})
}

func TestRelease_NodeThatRegainsLeaseStartsAgain(t *testing.T) {
	runSite(t, func(s *site) {
		s.isolate(s.a)
		s.isolate(s.b)
		s.await("the release", func() bool { return s.serverLocked(s.a) == nil })
		s.heal(s.a)
		s.heal(s.b)
		s.expectHealthy(s.a, 2)
	})
}

func TestRelease_ShortOutageChangesNothing(t *testing.T) {
	runSite(t, func(s *site) {
		s.isolate(s.a)
		time.Sleep(5 * time.Second)
		s.heal(s.a)
		s.expectHealthy(s.a, 1)
	})
}

func TestRelease_KillsStartInFlight(t *testing.T) {
	runSite(t, func(s *site) {
		s.pcs(s.a, "resource disable web --wait")
		s.mu.Lock()
		s.startTime = 18 * time.Second
		s.mu.Unlock()
		s.pcs(s.a, "resource enable web")
		time.Sleep(time.Second)
		s.isolate(s.a)
		s.awaitHolder(s.b)
		s.heal(s.a)
		s.expectHealthy(s.b, 1)
		if s.starts[s.a] != 1 {
			t.Errorf("node1 has started the server %d times, want only the start before the fault", s.starts[s.a])
		}
	})
}

func TestRelease_DeadDaemonIsResetBeforeTakeover(t *testing.T) {
	runSite(t, func(s *site) {
		began := time.Now()
		s.crashDaemon(s.a)
		s.expectReset(s.a, began, earliestReleaseReset, latestReleaseReset)
		s.expectTakeover(s.b, began, true)
	})
}

func TestRelease_DeadDaemonOfIdleNodeWaitsForWatchdog(t *testing.T) {
	runSite(t, func(s *site) {
		s.crashDaemon(s.b)
		s.expectReset(s.b, time.Now(), earliestReset, latestReset)
	})
}

func TestRelease_NextDaemonKeepsPromise(t *testing.T) {
	runSite(t, func(s *site) {
		s.crashDaemon(s.a)
		time.Sleep(time.Second)
		s.startDaemon(s.a)
		s.expectHealthy(s.a, 1)

		began := time.Now()
		s.crashDaemon(s.a)
		s.isolate(s.a)
		time.Sleep(time.Second)
		s.startDaemon(s.a) // it never joins, and so knows the promise only from its predecessor
		s.expectTakeover(s.b, began, true)
		s.heal(s.a)
		s.expectHealthy(s.b, 1)
	})
}

func TestRelease_SlowRestartResetsNothing(t *testing.T) {
	runSite(t, func(s *site) {
		s.stopDaemon(s.a)
		time.Sleep(rigTolerance + 2*time.Second)
		s.startDaemon(s.a)
		s.expectHealthy(s.a, 2) // the virtual IP is removed, so its group restarts
	})
}

func TestRelease_CleanStopResetsNothing(t *testing.T) {
	runSite(t, func(s *site) {
		s.pcs(s.a, "cluster stop")
		s.expectHealthy(s.b, 1)
		s.pcs(s.a, "cluster start")
		s.expectHealthy(s.b, 1)
	})
}

func TestRelease_SparesResourcesThatAreNotManaged(t *testing.T) {
	for _, command := range []string{"property set maintenance-mode=true", "node maintenance node1", "resource unmanage web"} {
		t.Run(command, func(t *testing.T) {
			runSite(t, func(s *site) {
				s.pcs(s.a, command)
				time.Sleep(time.Second)
				s.expectAnnouncement(s.a, "")
				s.crashDaemon(s.a)
				time.Sleep(rigTolerance + 2*time.Second)
				s.startDaemon(s.a)
				if time.Sleep(time.Minute); !s.a.IsOn() || s.server(s.a) == nil {
					t.Errorf("power = %t and web server = %v, want both", s.a.IsOn(), s.server(s.a))
				}
			})
		})
	}
}

// The daemon dies at some point of a change of the maintenance mode, which ends afterwards. The rig checks for an overlap.
func TestRelease_DaemonDiesDuringMaintenanceChange(t *testing.T) {
	for _, first := range []string{"true", "false"} {
		for _, delay := range []time.Duration{0, time.Millisecond, time.Second} {
			t.Run(first+"/"+delay.String(), func(t *testing.T) {
				runSite(t, func(s *site) {
					if first == "false" {
						s.pcs(s.b, "property set maintenance-mode=true")
						time.Sleep(time.Second)
					}
					time.AfterFunc(delay, func() { s.crashDaemon(s.a) })
					s.pcs(s.b, "property set maintenance-mode="+first)
					time.Sleep(2 * time.Second)
					s.pcs(s.b, "property set maintenance-mode=false")
					s.awaitHolder(s.b)
					s.awaitServer(s.b)
				})
			})
		}
	}
}

func TestRelease_ServerStartedByHandWaitsForFencing(t *testing.T) {
	runSite(t, func(s *site) {
		s.restartByHand(s.a)
		time.Sleep(11 * time.Second) // a monitor finds it
		s.expectAnnouncement(s.a, "")
		s.isolate(s.a)
		s.expectTakeover(s.b, time.Now(), false)
	})
}

func TestRelease_ServerRestartedByHandAfterLastMonitorEndsInTime(t *testing.T) {
	runSite(t, func(s *site) {
		s.isolate(s.a)
		began := time.Now()
		s.restartByHand(s.a)
		s.expectTakeover(s.b, began, true)
	})
}

func TestRelease_SurvivorRestartsDuringFencing(t *testing.T) {
	for _, delay := range []time.Duration{time.Second, 7 * time.Second, 25 * time.Second} {
		t.Run(delay.String(), func(t *testing.T) {
			runSite(t, func(s *site) {
				s.world.Quietly(s.b.PowerOff)
				time.Sleep(delay)
				s.stopDaemon(s.a)
				time.Sleep(300 * time.Millisecond)
				s.startDaemon(s.a)
				s.b.PowerOn() // without a daemon, for expectSteady
				s.expectHealthy(s.a, 1)
			})
		})
	}
}

// The survivor's lease ends before the witness gives up on the peer. The survivor has retracted its announcement.
func TestRelease_PeerDiesDuringRestart(t *testing.T) {
	runSite(t, func(s *site) {
		s.stopDaemon(s.a)
		time.Sleep(2 * time.Second)
		s.world.Quietly(s.b.PowerOff)
		s.startDaemon(s.a)
		s.b.PowerOn() // without a daemon, for expectSteady
		s.expectSteady(s.a)
		s.mu.Lock()
		defer s.mu.Unlock()
		if log := s.log.String(); !strings.Contains(log, "membership lease lost") || strings.Contains(log, "killed the resources") {
			s.t.Error("want the lease to end without a kill, because no peer could take over")
		}
	})
}
