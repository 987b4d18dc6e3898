package node

import (
	"testing"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/txn"
	"gpcs/internal/cluster/membership"
	"gpcs/internal/cluster/quorum"
)

func TestCore_ToleranceFollowsFencingAndData(t *testing.T) {
	const disabled = `<nvpair id="p" name="stonith-enabled" value="false"/>`
	const migrated = disabled + `<nvpair id="v" name="dc-version" value="3.0.0-d8340737"/>`
	const short, db = `<nvpair id="c" name="corosync-timeouts" value="false"/>`, `<primitive id="db" class="lsb" type="db"/>`
	timing := Timing{Fenced: 6600 * ms, Unfenced: time.Second}
	for _, tc := range []struct {
		name, properties, resources string
		want, forData               time.Duration
	}{
		{"default", "", "", timing.Fenced, 0},
		{"disabled", disabled, "", timing.Unfenced, timing.Fenced},
		{"disabled with data", disabled, db, timing.Fenced, timing.Fenced},
		{"short timeouts despite data", disabled + short, db, timing.Unfenced, 0},
		{"migrated", migrated, "", timing.Fenced, 0},
		{"migrated earlier", disabled + `<nvpair id="c" name="corosync-timeouts" value="true"/>`, "", timing.Fenced, 0},
		{"migrated with short timeouts", migrated + short, "", timing.Unfenced, 0},
		{"disabled by a rule", `<rule id="r"><date_expression id="d" operation="gt" start="2020-01-01"/></rule>` + disabled, "", timing.Fenced, 0},
	} {
		doc, err := txn.Apply(cib.New("pacemaker-3.9", "3.16.2"), txn.Request{Ops: []cib.Op{{Kind: cib.Modify,
			XML: `<crm_config><cluster_property_set id="s">` + tc.properties + `</cluster_property_set></crm_config>`},
			{Kind: cib.Modify, XML: "<resources>" + tc.resources + "</resources>"}}}, "")
		if err != nil {
			t.Fatal(err)
		}
		heartbeats := &fakeHeartbeats{}
		c := New(Config{Self: membership.Peer{ID: 1, Incarnation: 1}, Nodes: []uint32{1, 2}, Timing: timing, Heartbeats: heartbeats,
			Quorum: quorum.Config{Votes: map[uint32]int{1: 1, 2: 1}}, Name: func(uint32) string { return "n" }}, doc, membership.Lineage{})
		if settle(c, c.Tick(0, time.Time{})); c.View() != nil || heartbeats.terms.Tolerance != timing.Fenced {
			t.Errorf("%s: tolerance before the first view = %v, want %v", tc.name, heartbeats.terms.Tolerance, timing.Fenced)
		}
		for range 100 {
			settle(c, c.Tick(0, time.Time{}))
		}
		if heartbeats.terms.Tolerance != tc.want {
			t.Errorf("%s: tolerance = %v, want %v", tc.name, heartbeats.terms.Tolerance, tc.want)
		}
		if got := c.Status().DataTolerance; got != tc.forData {
			t.Errorf("%s: DataTolerance = %v, want %v", tc.name, got, tc.forData)
		}
	}
}
