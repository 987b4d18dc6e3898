package daemons

import (
	"testing"
	"time"

	"gpcs/internal/engine/alert/send"
)

func TestVerdict_ChangeForTheWorseIsSent(t *testing.T) {
	runIncident(t, func(s *session, p *pager) {
		s.crash("solo", "")
		time.Sleep(20 * time.Second)
		p.expect(s.cluster, `solo is up \(solo failed on node3\)`)
		s.do("fail solo start node1", "fail solo start node2", "fail solo start node3")
		s.crash("solo", "")
		time.Sleep(30 * time.Second)
		if m := p.expect(s.cluster, "solo is DOWN$"); len(m) == 1 && m[0].Status != send.Changed {
			s.violate("status = %s, want %s", m[0].Status, send.Changed)
		}
		s.expectOutput("status", "Service 'solo' is down")
		s.expectOutput("incident", "Service: solo is DOWN", "Outage:  since")
		time.Sleep(5 * time.Minute)
		p.expect(s.cluster)
		s.must("resource cleanup")
		time.Sleep(2 * time.Minute)
		p.expect(s.cluster, "solo is up$", "Ended: solo is up")
		s.expectOutput("incident", "while it was down: solo is stopped", "Outage:  at most 5min")
	})
}

// banEverywhere makes solo go down without a failure, and returns the command that ends that.
func (s *session) banEverywhere() (undo string) {
	s.must("constraint location solo rule id=mistake constraint-id=everywhere score=-INFINITY defined #uname")
	return "constraint delete everywhere"
}

func TestVerdict_OutageWithoutFailureIsAnIncident(t *testing.T) {
	runIncident(t, func(s *session, p *pager) {
		time.Sleep(10 * time.Second)
		undo := s.banEverywhere()
		time.Sleep(30 * time.Second)
		p.expect(s.cluster, "solo is DOWN$")
		s.must("cluster stop node1") // the next DC continues the incident
		time.Sleep(time.Minute)
		s.must(undo)
		time.Sleep(2 * time.Minute)
		p.expect(s.cluster, "solo is back, but at risk$", "Ended: solo is at risk")
		s.expectOutput("status", "1 incident has")
	})
}

func TestVerdict_FlappingIsSummarized(t *testing.T) {
	runIncident(t, func(s *session, p *pager) {
		time.Sleep(10 * time.Second)
		for range 20 {
			undo := s.banEverywhere()
			time.Sleep(20 * time.Second)
			s.must(undo)
			time.Sleep(15 * time.Second)
		}
		p.expect(s.cluster, "solo is DOWN", "solo is up", "solo is DOWN", "solo is up", "solo is DOWN")
		time.Sleep(2 * time.Minute)
		p.expect(s.cluster, "Ended: solo is up")
		s.expectOutput("incident", "its state has changed at least")
	})
}

func TestVerdict_ServiceThatNeverRanIsNoIncident(t *testing.T) {
	runIncident(t, func(s *session, p *pager) {
		s.must("resource create fresh ocf:sim:service --disabled")
		s.must("constraint location fresh avoids node1 node2 node3")
		s.must("resource enable fresh")
		time.Sleep(2 * time.Minute)
		s.expectOutput("why", "fresh is DOWN", "solo is up on node3")
		p.expect(s.cluster)
	})
}

func TestVerdict_RollingRebootSendsNothing(t *testing.T) {
	runIncident(t, func(s *session, p *pager) {
		s.pcs(s.on, "cluster reboot --rolling --yes") // the command ends when its own node reboots
		time.Sleep(5 * time.Minute)
		s.expectOutput("cluster reboot --status", "node1: done", "node2: done", "node3: done")
		s.expectOutput("incident", "No incident")
		p.expect(s.cluster)
	})
}

func TestHeartbeat_NeedsQuorum(t *testing.T) {
	runIncident(t, func(s *session, p *pager) {
		s.must("alert create id=alive path=gpcs:heartbeat options interval=30s")
		s.must("alert recipient add alive value=http://pager/ping")
		expect := func(least, most int32) {
			p.heartbeats.Store(0)
			time.Sleep(5 * time.Minute)
			if got := p.heartbeats.Load(); got < least || got > most {
				s.violate("%d heartbeats arrived in 5 min, want %d to %d", got, least, most)
			}
		}
		expect(10, 12)
		p.isDown.Store(true)
		time.Sleep(time.Minute)
		s.expectOutput("status", "Alert 'alive' cannot reach")
		p.isDown.Store(false)
		s.must("cluster stop node1")
		expect(10, 12)
		s.must("cluster stop node3 --force")
		time.Sleep(time.Minute)
		expect(0, 0)
	})
}

func TestIncident_RefusedMessageDoesNotHoldUpOthers(t *testing.T) {
	runIncident(t, func(s *session, p *pager) {
		p.refused.Store("solo failed")
		s.crash("solo", "")
		time.Sleep(2 * time.Minute)
		s.crash("db", "")
		time.Sleep(10 * time.Minute)
		p.expect(s.cluster, `db is up \(db failed`, "Ended: db is up")
	})
}

func TestVerdict_DeletedServiceIsNoLongerDown(t *testing.T) {
	runIncident(t, func(s *session, p *pager) {
		time.Sleep(10 * time.Second)
		s.banEverywhere()
		time.Sleep(30 * time.Second)
		s.must("resource delete solo")
		time.Sleep(2 * time.Minute)
		p.expect(s.cluster, "solo is DOWN", "solo is stopped", "Ended: solo is stopped")
	})
}

func TestIncident_IsRepeatedToAlertmanagerWhileOpen(t *testing.T) {
	runIncident(t, func(s *session, p *pager) {
		s.must("alert update ops options format=alertmanager")
		expect := func(want int32) {
			p.posts.Store(0)
			if time.Sleep(5 * time.Minute); p.posts.Load() != want {
				s.violate("%d requests arrived in 5 min, want %d", p.posts.Load(), want)
			}
		}
		time.Sleep(10 * time.Second)
		undo := s.banEverywhere()
		expect(3) // the message and two reminders
		s.must(undo)
		time.Sleep(2 * time.Minute)
		expect(0)
	})
}

func TestVerdict_FailoverWithWitnessIsOneEvent(t *testing.T) {
	simulate(t, layout{members: 2, isProtected: true, isSlow: true}, func(c *cluster) {
		s := &session{cluster: c, on: c.nodes[1]}
		c.settle()
		p := c.startPager(s)
		time.Sleep(10 * time.Second)
		s.powerOff(s.nodes[0])
		time.Sleep(3 * time.Minute)
		p.expect(s.cluster, `.* DOWN.* \(node1 was lost\)`, `db is back, but at risk; solo is at risk$`)
		s.expectOutput("incident", "moved to node2")
		s.expectOmits("incident", "no quorum")
	})
}
