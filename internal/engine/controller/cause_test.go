package controller

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"gpcs/internal/cib"
)

// describe formats a cause for comparison in tests.
func (c Cause) describe() string {
	switch {
	case c.View > 0:
		return fmt.Sprintf("view %d", c.View)
	case c.Epoch > 0:
		return fmt.Sprintf("epoch %d", c.Epoch)
	case c.Result != nil:
		return "result " + c.Result.TransitionKey
	case c.Transition > 0:
		return fmt.Sprintf("transition %d", c.Transition)
	}
	return c.Text
}

// Each transition reports the event that caused it.
func TestController_ReportsTransitionCause(t *testing.T) {
	modify := func(xml string) func(*testBed) {
		return func(b *testBed) { b.change(cib.Op{Kind: cib.Modify, XML: xml}) }
	}
	attribute := func(value string) func(*testBed) {
		return modify(`<status><node_state id="1"><transient_attributes id="1"><instance_attributes id="i"><nvpair id="i-p" name="pingd" value="` +
			value + `"/></instance_attributes></transient_attributes></node_state></status>`)
	}
	for _, c := range []struct {
		name string
		do   func(*testBed)
		want string
	}{
		{"configuration", modify(`<resources><primitive id="new"/></resources>`), "epoch "},
		{"view", func(b *testBed) { b.do(b.c.View(b.now, view(7, node(1), node(2)))) }, "view 7"},
		{"failure", func(b *testBed) { b.result(0, 7) }, "result 1:1:0:u"},
		{"attribute", attribute("0&lt;1"), "attribute pingd of node n1 became 0<1"},
		{"ticket", modify(`<status><tickets><ticket_state id="site" granted="true"/></tickets></status>`), "ticket site was granted"},
		{"time", func(b *testBed) { b.now = b.now.Add(time.Hour); b.do(b.c.Tick(b.now)) }, "time"},
	} {
		t.Run(c.name, func(t *testing.T) {
			b := newTestBed(t, starts("1"))
			b.do(b.c.View(b.now, view(1, node(1), node(2))))
			if c.name != "failure" {
				b.result(0, 0)
			}
			b.graphs, b.began = append(b.graphs, starts("2")), nil
			c.do(b)
			if len(b.began) != 1 || len(b.began[0].Causes) == 0 || !strings.Contains(b.began[0].Causes[0].describe(), c.want) {
				t.Errorf("transitions begun = %+v, want one with the cause %q", b.began, c.want)
			}
			if b.ended != 1 {
				t.Errorf("finished transitions = %d, want 1", b.ended)
			}
		})
	}
}

func TestAttributeCause_Kind(t *testing.T) {
	for _, c := range []struct {
		attribute, value string
		kind             CauseKind
		node             string
	}{
		{"shutdown", "1790000000", CauseShutdown, "n1"},
		{"shutdown", "0", CauseOther, ""},
		{"shutdown", "", CauseOther, ""},
		{"fail-count-db#monitor_10000", "1", CauseFailure, ""},
		{"last-failure-db#monitor_10000", "", CauseFailure, ""},
		{"#feature-set", "", CauseNodeState, "n1"},
		{"#health-disk", "red", CauseOther, ""},
		{"master-db", "5", CausePromotionScore, ""},
		{"gpcs-postgresql-db", "state=waiting", CausePromotionScore, ""},
		{"pingd", "this node is the DC", CauseOther, ""},
	} {
		if got := attributeCause("n1", c.attribute, c.value, "changed"); got.Kind != c.kind || got.Node != c.node {
			t.Errorf("attributeCause(%s=%s) = %+v, want kind %d and node %q", c.attribute, c.value, got, c.kind, c.node)
		}
	}
}

func TestDescribeTicketChanges(t *testing.T) {
	ticket := func(id string, attrs ...string) *cib.Element {
		return cib.NewElement("ticket_state", append([]string{"id", id}, attrs...)...)
	}
	other := ticket("other", "granted", "true")
	before := []*cib.Element{other, ticket("site", "granted", "true", "expires", "5")}
	for want, after := range map[string][]*cib.Element{
		"ticket site was revoked":        {other, ticket("site", "granted", "false")},
		"ticket site was put in standby": {other, ticket("site", "granted", "true", "standby", "true")},
		"ticket site was updated":        {other, ticket("site", "granted", "true", "expires", "9")},
		"ticket site was removed":        {other},
	} {
		if got := describeTicketChanges(before, after); got != want {
			t.Errorf("describeTicketChanges() = %q, want %q", got, want)
		}
	}
}
