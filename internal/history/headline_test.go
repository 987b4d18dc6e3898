package history

import (
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
)

func TestHeadline(t *testing.T) {
	p := morning(t)
	var got []Headline
	for _, group := range p.history().EventGroups() {
		got = append(got, group.Headline(time.UnixMilli(p.now)))
	}
	want := []Headline{
		{Text: "virtual_ip and web_server started on node1; db started on node3"},
		{Text: "node1 was lost and fenced; virtual_ip and web_server moved to node2", Failed: true, DowntimeMS: 4900},
		{Text: "Resource web changed"},
		{Text: "db failed on node3; db restarted there", Failed: true, DowntimeMS: 2000, AtMost: true},
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("headlines differ (-want +got):\n%s", diff)
	}
}

func TestChangeSummary(t *testing.T) {
	const db = "/cib/configuration/resources/group[@id='g']/primitive[@id='db']"
	property := Part{Path: "/cib/configuration/crm_config/cluster_property_set[@id='o']/nvpair[@id='a']", Name: "value"}
	for _, c := range []struct {
		parts []Part
		want  string
	}{
		{[]Part{{Path: db, New: "<primitive/>"}}, "Resource db created"},
		{[]Part{{Path: db, Old: "<primitive/>"}}, "Resource db deleted"},
		{[]Part{{Path: db + "/operations/op[@id='m']", New: "<op/>"}}, "Resource db changed"},
		{[]Part{property, property}, "Cluster properties changed"},
		{[]Part{property, {Path: db, Name: "description"}}, "Configuration changed"},
		{nil, "Configuration changed"}, // ACLs hide the differences
	} {
		if got := (&Edit{Parts: c.parts}).changeSummary(); got != c.want {
			t.Errorf("changeSummary(%v) = %q, want %q", c.parts, got, c.want)
		}
	}
}
