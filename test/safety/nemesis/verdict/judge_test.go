package main

import (
	"testing"
	"time"

	"gpcs/internal/api"
)

func TestObservation_Mismatch(t *testing.T) {
	const (
		up, atRisk, down, stopped, unknown = api.ServiceUp, api.ServiceAtRisk, api.ServiceDown, api.ServiceStopped, api.ServiceUnknown
		early, late                        = agreementTime, agreementTime + time.Second
	)
	for _, test := range []struct {
		works, isFault         bool
		verdict, message       api.ServiceState
		settledFor, verdictFor time.Duration
		want                   check
		wantLate               bool
	}{
		{true, false, up, up, late, late, "", false},
		{false, true, down, down, late, late, "", false},
		{false, false, stopped, up, late, late, "", false},
		{true, false, atRisk, up, late, late, "", false},
		{false, false, up, up, early, late, checkVerdict, false},
		{false, false, up, up, late, early, checkVerdict, true},
		{false, true, atRisk, down, late, late, checkVerdict, true},
		{false, true, unknown, down, late, late, checkVerdict, true},
		{true, true, unknown, up, late, late, checkVerdict, true},
		{true, false, stopped, up, late, late, checkVerdict, true},
		{false, true, down, atRisk, late, early, checkMessage, true},
		{true, false, up, down, late, early, checkMessage, true},
		{true, false, up, atRisk, late, early, checkMessage, false},
		{true, false, up, atRisk, early, late, checkMessage, true},
		{true, true, atRisk, up, late, late, checkMessage, true},
	} {
		o := observation{works: test.works, settledFor: test.settledFor, verdictFor: test.verdictFor, message: test.message,
			verdict: api.ServiceVerdict{State: test.verdict, IsFault: test.isFault}, isPlanned: !test.isFault}
		if got, isLate := o.mismatch(); got != test.want || isLate != test.wantLate {
			t.Errorf("mismatch(%+v) = %q, %t, want %q, %t", o, got, isLate, test.want, test.wantLate)
		}
	}
}

func TestObservation_OnlyEditedFilesDelayTheMessage(t *testing.T) {
	for verdict, want := range map[*api.ServiceVerdict]check{
		{State: api.ServiceAtRisk, Reason: "the files of nginx differ"}:                "",
		{State: api.ServiceAtRisk, Reason: "the files of nginx differ", IsFault: true}: checkMessage,
		{State: api.ServiceAtRisk, Reason: "node1 is the only node that is online"}:    checkMessage,
	} {
		if got, _ := (observation{works: true, verdict: *verdict, message: api.ServiceUp}).mismatch(); got != want {
			t.Errorf("mismatch() for %+v = %q, want %q", *verdict, got, want)
		}
	}
}

func TestTimeline_MeasuresBetweenSuccesses(t *testing.T) {
	var line timeline
	for second, result := range "++---++-+-" {
		line.record(time.Unix(int64(second), 0), result == '+')
	}
	for since, want := range map[int64]time.Duration{0: 4 * time.Second, 6: 2 * time.Second, 8: 0} {
		if got := line.longestOutage(time.Unix(since, 0)); got != want {
			t.Errorf("longestOutage(%d) = %v, want %v", since, got, want)
		}
	}
	if got := line.changedAt().Unix(); got != 8 {
		t.Errorf("changedAt() = %d, want 8", got)
	}
}

func TestIsOutageRight(t *testing.T) {
	for _, test := range []struct {
		incidents []api.Incident
		want      bool
	}{
		{[]api.Incident{{OutageMS: 1000}, {OutageMS: 15000}}, true},
		{[]api.Incident{{OutageMS: 10000}}, false},
		{[]api.Incident{{OutageMS: 30000, OutageAtMost: true}}, false},
		{nil, false},
	} {
		if _, got := isOutageRight(test.incidents, 20*time.Second, 5*time.Second); got != test.want {
			t.Errorf("isOutageRight(%+v, 20s, 5s) = %t, want %t", test.incidents, got, test.want)
		}
	}
}
