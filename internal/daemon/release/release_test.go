package release

import (
	"context"
	"log/slog"
	"testing"
	"testing/synctest"

	"gpcs/internal/cib"
	"gpcs/internal/cib/stateless"
	"gpcs/internal/cib/txn"
)

type fakeCluster struct {
	doc     *cib.Document
	changes chan *cib.Document
}

func (c *fakeCluster) Document() *cib.Document                       { return c.doc }
func (c *fakeCluster) WatchDocument() (<-chan *cib.Document, func()) { return c.changes, func() {} }

func (c *fakeCluster) Submit(_ context.Context, r txn.Request) (_ cib.Version, err error) {
	c.doc, err = txn.Apply(c.doc, r, "")
	c.changes <- c.doc
	return cib.Version{}, err
}

func TestAnnouncer_RetractsForGood(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		doc, err := cib.Parse([]byte(`<cib><configuration><crm_config><cluster_property_set id="o">
			<nvpair id="fast" name="stateless-requires" value="quorum"/></cluster_property_set></crm_config>
			<resources><primitive id="vip" class="ocf" provider="heartbeat" type="IPaddr2"/></resources></configuration>
			<status><node_state id="1" uname="n1" crmd="online" watchdog="8000"/></status></cib>`))
		if err != nil {
			t.Fatal(err)
		}
		c := &fakeCluster{doc, make(chan *cib.Document, 1)}
		c.changes <- doc
		isReleased := func() bool {
			synctest.Wait()
			return stateless.ReleasedBy(c.doc, cib.NodeState(c.doc, "1"))["vip"]
		}
		a := New(c, slog.New(slog.DiscardHandler), 1, "n1")
		go func() { _ = a.Run(t.Context()) }()
		if !isReleased() {
			t.Error("the running node has not announced vip")
		}
		if a.Retract(t.Context()); isReleased() {
			t.Error("vip is still announced after Retract")
		}
	})
}
