package history

import (
	"testing"

	"gpcs/internal/cib"
)

func TestPart_MayHaveCaused(t *testing.T) {
	const web = "/cib/configuration/resources/primitive[@id='web']"
	const start, monitor = web + "/operations/op[@id='web-start-interval-0s']", web + "/operations/op[@id='web-monitor-interval-10s']"
	crash := &Result{Operation: "monitor"}
	slowStart := &Result{Operation: "start", Status: int(cib.ExecTimeout)}
	for _, tc := range []struct {
		part    Part
		failure *Result
		want    bool
	}{
		{Part{Path: web + "/instance_attributes[@id='i']/nvpair[@id='p']", Name: "value"}, crash, true},
		{Part{Path: web + "/meta_attributes[@id='m']/nvpair[@id='p']", Name: "value"}, crash, false},
		{Part{Path: web + "/utilization[@id='u']", New: "<utilization/>"}, crash, false},
		{Part{Path: web, Name: "description"}, crash, false},
		{Part{Path: start, Name: "timeout"}, crash, false},
		{Part{Path: start, New: `<op name="start" timeout="90s"/>`}, crash, false},
		{Part{Path: start, Name: "timeout"}, slowStart, true},
		{Part{Path: monitor, Name: "timeout"}, crash, false},
		{Part{Path: monitor, Name: "timeout"}, slowStart, false},
		{Part{Path: monitor + "/instance_attributes[@id='depth']", New: "<instance_attributes/>"}, crash, true},
		{Part{Path: web + "/operations/op[@id='check']", New: `<op name="monitor"/>`}, crash, true},
	} {
		if got := tc.part.mayHaveCaused(tc.failure); got != tc.want {
			t.Errorf("%+v may have caused the failure of a %s: got %t, want %t", tc.part, tc.failure.Operation, got, tc.want)
		}
	}
}
