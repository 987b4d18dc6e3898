package controller

import (
	"testing"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/notification"
	"gpcs/internal/cib/txn"
)

// A post-notification with outdated lists would mislead the agents.
func TestOpenSeries_OutdatedSeriesIsNotRevived(t *testing.T) {
	now := time.Unix(1000, 0)
	doc, err := txn.Apply(cib.New("pacemaker-3.9", "3.16.2"), txn.Request{Ops: notification.ReplaceOps([]notification.Series{
		{ID: "a", Primitive: "current", Operation: "promote", Expires: 1001}, {ID: "b", Primitive: "old", Operation: "promote", Expires: 999}})}, "")
	if err != nil {
		t.Fatal(err)
	}
	var o openSeries
	if o.load(now, doc); len(o.byPrimitive) != 1 || o.byPrimitive["current"] == nil {
		t.Fatalf("load() has adopted %v, want only the series that has not expired", o.byPrimitive)
	}
	o.update(now)
	for _, c := range []struct{ at, wantActive time.Duration }{{time.Second, time.Second}, {time.Hour, time.Second}} {
		o.viewChanged(now.Add(c.at))
		if o.update(now.Add(c.at)); !o.byPrimitive["current"].lastActive.Equal(now.Add(c.wantActive)) {
			t.Errorf("after a view change at %s, lastActive = %s, want %s", c.at, o.byPrimitive["current"].lastActive.Sub(now), c.wantActive)
		}
	}
}
