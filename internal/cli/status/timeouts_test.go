package status

import (
	"strings"
	"testing"

	"gpcs/internal/api"
)

func TestTimeoutSection(t *testing.T) {
	data := api.Timing{TokenMS: 3000, ConsensusMS: 3600, ToleranceMS: 6600, Reason: api.TimingData, Resource: "db"}
	mixed, fenced := data, data
	mixed.ToleranceMS, fenced.Reason = 1000, api.TimingFencing
	for _, tc := range []struct {
		timing api.Timing
		full   bool
		want   string // the end of the section
	}{
		{api.Timing{TokenMS: 1000, ToleranceMS: 1000, Reason: api.TimingNoData}, true,
			"after 1s. The short defaults apply, because fencing is disabled and no resource has data.\n"},
		{api.Timing{TokenMS: 1000, ToleranceMS: 1000, Reason: api.TimingNoData}, false, ""},
		{data, false, "and a resource may have data.\n"},
		{data, true, "after 6.6s. Corosync's defaults apply, because fencing is disabled and 'db' may have data.\n"},
		{mixed, false, "That gives 6.6s, but another member uses a shorter time. Compare the versions and corosync.conf.\n"},
		{fenced, true, "because fencing is enabled.\n"},
		{fenced, false, ""},
		{api.Timing{TokenMS: 1000, ToleranceMS: 1000}, true, ""}, // the daemon of the previous release gives no reason
	} {
		got := timeoutSection(api.State{Timing: tc.timing, View: api.View{Members: make([]api.Member, 2)}}, tc.full)
		if !strings.HasSuffix(got, tc.want) || tc.want == "" && got != "" {
			t.Errorf("timeoutSection(%+v, %t) = %q, want it to end with %q", tc.timing, tc.full, got, tc.want)
		}
	}
}
