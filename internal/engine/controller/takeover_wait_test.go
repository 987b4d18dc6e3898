package controller

import (
	"testing"
	"time"

	"gpcs/internal/cib"
)

func TestController_ConfirmsViewBeforeTakeover(t *testing.T) {
	for _, result := range []error{nil, cib.ErrPassed} {
		b := newBench(t)
		b.change(cib.Op{Kind: cib.Modify, XML: `<crm_config><cluster_property_set id="cib-bootstrap-options">` +
			`<nvpair id="a" name="stonith-enabled" value="false"/></cluster_property_set></crm_config>`})
		b.do(b.c.View(b.now, view(1, node(1), node(2), node(3))))
		asked := b.asked
		b.do(b.c.View(b.now, view(2, node(1), node(2), Node{ID: 3, Name: "n3", ReleasedBy: b.now.Add(time.Second)})))

		b.hold, b.now = true, b.now.Add(time.Second)
		b.do(b.c.Tick(b.now))
		if b.asked != asked || len(b.held) != 1 || b.held[0].Request.View != "2.1" {
			t.Fatalf("scheduled %d times and submitted %+v; want only a request for view 2.1", b.asked-asked, b.held)
		}
		b.do(b.c.Submitted(b.now, b.held[0].Seq, result))
		if scheduled := b.asked > asked; scheduled != (result == nil) {
			t.Errorf("after the result %v: scheduled = %v", result, scheduled)
		}
	}
}
