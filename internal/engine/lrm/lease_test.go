package lrm

import (
	"testing"
	"time"

	"gpcs/internal/engine/graph"
	"gpcs/internal/engine/history"
)

func TestCore_DelayedActivationNeedsTheLease(t *testing.T) {
	ordered := time.Unix(1000, 0)
	due := ordered.Add(time.Second)
	for _, tc := range []struct {
		operation string
		now       Now
		want      string // the action that the agent runs; "" = none
	}{
		{history.Start, Now{Time: due}, history.Start},
		{history.Start, Now{Time: due, NoLease: true}, ""},
		{history.Start, Now{Time: due, Epoch: 1}, ""},
		{history.Promote, Now{Time: due}, history.Promote},
		{history.Promote, Now{Time: due, NoLease: true}, history.Monitor},
		{history.MigrateFrom, Now{Time: due, Epoch: 1}, history.Monitor},
		{history.Stop, Now{Time: due, Epoch: 1, NoLease: true}, history.Stop},
	} {
		c := New(0)
		c.Do(Now{Time: ordered}, history.Op{Rsc: graph.Resource{ID: "db"}, Operation: tc.operation, StartDelayMS: 1000})
		got, reported := "", false
		for _, e := range c.Tick(tc.now) {
			switch e := e.(type) {
			case Run:
				got = e.Op.Operation
			case Report:
				reported = true
			}
		}
		if got != tc.want || reported != (tc.want == "") {
			t.Errorf("%s at %+v: ran %q, reported %v; want %q", tc.operation, tc.now, got, reported, tc.want)
		}
	}
}
