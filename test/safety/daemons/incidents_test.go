package daemons

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"gpcs/internal/engine/alert/send"
	"gpcs/test/internal/simhost"
	"gpcs/test/safety/histories"
)

// pager is a webhook on a host outside the cluster.
type pager struct {
	isDown     atomic.Bool
	refused    atomic.Value // a string; a message whose title contains it gets the status 400
	heartbeats atomic.Int32
	posts      atomic.Int32 // in the format of Alertmanager
	accepted   func()       // called before the response; may be nil

	mu       sync.Mutex
	messages []send.Message
}

// startPager starts the webhook, and configures an alert for it.
func (c *cluster) startPager(s *session) *pager {
	p, host := &pager{}, c.world.AddHost("pager", nil)
	c.outsiders = append(c.outsiders, host)
	host.Go(func(process *simhost.Process) {
		listener, err := process.Listen("tcp", ":80")
		check(err)
		_ = http.Serve(listener, p) // ends with the host
	})
	s.must("alert create id=ops path=gpcs:webhook")
	s.must("alert recipient add ops id=pager value=http://pager/hooks/T0PS3CRET")
	return p
}

func (p *pager) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	var m send.Message
	if r.Method == http.MethodGet && !p.isDown.Load() {
		p.heartbeats.Add(1)
		return
	}
	body, _ := io.ReadAll(r.Body) // a part of the body is not valid JSON
	if bytes.HasPrefix(body, []byte("[")) {
		p.posts.Add(1)
		return
	}
	if p.isDown.Load() || json.Unmarshal(body, &m) != nil {
		w.WriteHeader(http.StatusServiceUnavailable)
		return
	}
	if part, _ := p.refused.Load().(string); part != "" && strings.Contains(m.Title, part) {
		w.WriteHeader(http.StatusBadRequest)
		return
	}
	p.mu.Lock()
	p.messages = append(p.messages, m)
	accepted := p.accepted
	p.accepted = nil
	if p.mu.Unlock(); accepted != nil {
		accepted()
	}
}

// expect checks the titles of the messages since its last call against regular expressions, and returns the messages.
func (p *pager) expect(c *cluster, titles ...string) []send.Message {
	p.mu.Lock()
	messages := p.messages
	p.messages = nil
	p.mu.Unlock()
	if !slices.EqualFunc(messages, titles, func(m send.Message, title string) bool {
		return regexp.MustCompile(`^\[lab\] ` + title).MatchString(m.Title)
	}) {
		var got []string
		for _, m := range messages {
			got = append(got, m.Title)
			c.note("%s", m.Text)
		}
		c.violate("titles of the messages = %q, want %q", got, titles)
	}
	return messages
}

// session is an administrator's shell on a node.
type session struct {
	*cluster
	on *node
}

// must runs a pcs command that must succeed.
func (s *session) must(line string) {
	if output, ok := s.administer(s.on, histories.Split(line)); !ok {
		s.violate("pcs %s = %s, want a success", line, output)
	}
}

// expectOutput checks that a pcs command prints all parts.
func (s *session) expectOutput(line string, parts ...string) {
	output, _ := s.administer(s.on, histories.Split(line))
	s.note("%s", output)
	if slices.ContainsFunc(parts, func(part string) bool { return !strings.Contains(output, part) }) {
		s.violate("pcs %s = %s, want %q", line, output, parts)
	}
}

func (s *session) expectOmits(line, part string) {
	if output, _ := s.pcs(s.on, line); strings.Contains(output, part) {
		s.violate("pcs %s = %s, want no %q", line, output, part)
	}
}

// runIncident runs script on a settled cluster of three nodes, whose DC is node1. solo runs on node3, and the session is on node2.
func runIncident(t *testing.T, script func(*session, *pager)) {
	simulate(t, layout{members: 3, stickySolo: true, isSlow: true}, func(c *cluster) {
		s := &session{cluster: c, on: c.nodes[1]}
		c.settle()
		script(s, c.startPager(s))
	})
}

func TestIncident_FailedStopIsTheCauseEverywhere(t *testing.T) {
	for _, name := range []string{"node3", "node1"} { // a member and the DC
		t.Run(name, func(t *testing.T) {
			runIncident(t, func(s *session, p *pager) {
				s.must(fmt.Sprintf("constraint location solo prefers %s=5000 --force", name))
				s.settle()
				s.do("fail solo stop " + name)
				because := "because the stop of solo failed on " + name
				s.expectOutput("resource ban solo "+name+" --wait", fmt.Sprintf("node '%s' was fenced %s", name, because))
				time.Sleep(2 * time.Minute)
				s.expectOutput("history", because)
				s.expectOmits("history", "was lost")
				s.expectOutput("why solo", because)
				s.expectOutput("why "+name, because)
				s.expectOutput("why", "solo failed on "+name, "pcs resource ban solo", "pcs undo c", because)
				p.expect(s.cluster, `\w.*\(solo failed on `+name, `Ended: .*\(solo failed on `+name)
			})
		})
	}
}

func TestIncident_StaysVisibleUntilAcknowledged(t *testing.T) {
	runIncident(t, func(s *session, p *pager) {
		for range 20 {
			s.crash("solo", "")
			time.Sleep(10 * time.Second)
		}
		s.must("resource cleanup")
		time.Sleep(time.Minute)
		p.expect(s.cluster, `\w.*\(solo failed`, `Ended: .*\(solo failed`)
		for _, step := range []func(*node){s.powerOff, s.boot} {
			for _, n := range s.nodes {
				step(n)
			}
		}
		s.settle()
		s.expectOutput("status", "1 incident has not been acknowledged")
		s.expectOutput("incident", "20 operations of solo")
		s.expectOutput("incident acknowledge i0", "there is no incident 'i0'")
		s.expectOutput("incident acknowledge --all", "Acknowledged: i")
		time.Sleep(time.Second)
		s.on = s.nodes[2]
		s.expectOmits("status", "incident")
		s.expectOutput("why", "has detected no problem", "Seen by:")
		p.expect(s.cluster)
	})
}

func TestIncident_PlannedWorkIsNone(t *testing.T) {
	runIncident(t, func(s *session, p *pager) {
		for _, line := range []string{"node standby node3", "node unstandby node3", "cluster stop node1", "cluster start node1", "stonith fence node3"} {
			s.must(line)
			s.settle()
		}
		s.do("kill node1", "settle")
		for _, n := range s.nodes { // each node asks for its own fencing, and one of them is the DC
			s.pcs(n, "stonith fence "+n.Name)
			time.Sleep(time.Minute)
		}
		time.Sleep(time.Minute)
		s.expectOutput("incident", "No incident")
		p.expect(s.cluster)
	})
}

func TestIncident_MessageSurvivesLossOfDC(t *testing.T) {
	runIncident(t, func(s *session, p *pager) {
		p.accepted = func() { s.powerOff(s.nodes[0]) }
		s.crash("solo", "")
		time.Sleep(3 * time.Minute)
		p.mu.Lock()
		defer p.mu.Unlock()
		count := map[string]int{}
		for _, m := range p.messages {
			count[m.ID]++
		}
		if len(p.messages) != 5 || len(count) != 4 || count[p.messages[0].ID] != 2 {
			s.violate("messages = %+v, want two for each of two incidents, and the first one again", p.messages)
		}
	})
}

func TestIncident_SplitIsReportedOnce(t *testing.T) {
	runIncident(t, func(s *session, p *pager) {
		s.cut(s.nodes[2], s.nodes, 12*time.Second)
		time.Sleep(3 * time.Minute)
		p.expect(s.cluster, `\w.*\(node3 was lost`, `Ended: .*\(node3 was lost`)
		s.expectOutput("status", "1 incident has")
	})
}

func TestIncident_OpenOneDoesNotHideLaterFaults(t *testing.T) {
	runIncident(t, func(s *session, p *pager) {
		s.must("property set stonith-action=off")
		s.do("fail solo stop node3")
		for range 2 {
			s.crash("solo", "")
			time.Sleep(3 * time.Minute)
		}
		p.expect(s.cluster, `\w.*\(solo failed on node3`, `\w.*\(solo failed on node2`, `Ended: .*\(solo failed on node2`)
	})
}

func TestIncident_LastsWhileReplicaStaysStopped(t *testing.T) {
	runIncident(t, func(s *session, p *pager) {
		s.do("fail db start node1", "crash db")
		time.Sleep(3 * time.Minute)
		p.expect(s.cluster, `db is DOWN \(db failed`, "db is up")
		s.must("resource cleanup")
		time.Sleep(time.Minute)
		p.expect(s.cluster, `Ended: .*\(db failed`)
	})
}

func TestIncident_ShowsNotificationThatTimedOut(t *testing.T) {
	runIncident(t, func(s *session, _ *pager) {
		s.overrides.Store(databaseAgent, agentOverride(func(p *simhost.Process, cmd simhost.Command) (int, bool) {
			if cmd.Args[0] == "notify" && p.Host.Name == "node2" {
				time.Sleep(time.Minute)
			}
			return 0, false
		}))
		s.must("node standby node3 --wait=300")
		s.expectOutput("history", "notify of db on node2 failed: timed out")
		s.expectOutput("why", "db failed on node2: notify timed out")
	})
}

func TestWhy_UnmanagedFailureDoesNotBlameItsNode(t *testing.T) {
	runIncident(t, func(s *session, _ *pager) {
		s.must("resource unmanage solo")
		s.crash("solo", "")
		time.Sleep(3 * monitorInterval)
		s.expectOutput("why solo", "found failed on node3")
	})
}

func TestIncident_SuggestsUndoOfRecentChangeButNotOfCreation(t *testing.T) {
	runIncident(t, func(s *session, _ *pager) {
		s.must("resource create fresh ocf:sim:service op monitor interval=2s --wait")
		s.must("resource meta fresh priority=5") // the agent does not see this change
		s.crash("fresh", "")
		time.Sleep(time.Minute)
		s.expectOutput("why", "fresh failed")
		s.expectOmits("why", "pcs undo")
		s.must("resource update fresh mode=m1 --wait")
		s.crash("fresh", "")
		time.Sleep(time.Minute)
		s.expectOutput("why", "pcs resource update fresh", "pcs undo c")
	})
}

func TestIncident_FailureAfterAcknowledgementIsNew(t *testing.T) {
	runIncident(t, func(s *session, _ *pager) {
		for range 2 {
			s.crash("solo", "")
			time.Sleep(3 * monitorInterval)
			s.expectOutput("incident acknowledge --all", "Acknowledged: i")
		}
	})
}

func TestIncident_UnfencedNodeMayStillRunResources(t *testing.T) {
	runIncident(t, func(s *session, _ *pager) {
		s.must("stonith update fence pcmk_host_list=node1")
		s.powerOff(s.nodes[2])
		time.Sleep(time.Minute)
		s.expectOutput("incident", "solo is not recovered, and may still run on node3", "pcs doctor")
	})
}

func TestIncident_FailedDeliveryIsShownAndRetried(t *testing.T) {
	runIncident(t, func(s *session, p *pager) {
		s.expectOutput("alert test ops", "Recipient 'pager' has accepted")
		p.expect(s.cluster, "Test of alert ops")
		p.isDown.Store(true)
		s.expectOutput("alert test ops", "Unable to reach recipient 'pager': pager responded with 503")
		s.crash("solo", "")
		time.Sleep(2 * time.Minute)
		s.expectOutput("status", "Alert 'ops' cannot reach its recipient 'pager'")
		s.expectOmits("status", "T0PS3CRET")
		p.isDown.Store(false)
		time.Sleep(3 * time.Minute)
		p.expect(s.cluster, `\w.*\(solo failed`, `Ended: .*\(solo failed`)
		s.expectOmits("status", "cannot reach")
	})
}

func TestIncident_RebootWithinTheTolerance(t *testing.T) {
	runIncident(t, func(s *session, p *pager) {
		s.do("kill node3")
		time.Sleep(time.Minute)
		s.expectOutput("incident", "No incident")
		s.powerOff(s.nodes[2])
		s.boot(s.nodes[2])
		time.Sleep(2 * time.Minute)
		const cause = "node3 restarted without leaving the cluster"
		s.expectOutput("why solo", cause, "down for")
		p.expect(s.cluster, `\w.*\(`+cause, `Ended: .*\(`+cause)
	})
}

// The node that was cut off has opened an incident of its own, which is hidden as a duplicate.
func TestIncident_LossSoonAfterSplitIsNew(t *testing.T) {
	runIncident(t, func(s *session, _ *pager) {
		s.cut(s.nodes[2], s.nodes, 15*time.Second)
		s.settle()
		s.expectOutput("incident acknowledge --all", "Acknowledged: i")
		s.powerOff(s.nodes[0])
		time.Sleep(30 * time.Second)
		s.expectOutput("incident", "node1 was lost")
	})
}

func TestWhy_IgnoresAnEarlierResourceWithTheSameID(t *testing.T) {
	runIncident(t, func(s *session, _ *pager) {
		s.must("resource create fresh ocf:sim:service --wait")
		s.must("resource delete fresh")
		s.must("resource create fresh ocf:sim:service --disabled --wait")
		s.expectOmits("why fresh", "resource delete")
	})
}

func TestHistory_DemotedResourceStillRuns(t *testing.T) {
	runIncident(t, func(s *session, _ *pager) {
		s.must("resource meta db-clone target-role=Unpromoted --wait")
		s.expectOutput("history", "db was demoted on node1")
	})
}
