package main

import (
	"strings"
	"testing"
	"time"

	"gpcs/test/testutil/tier"
)

// guidePair returns the options of -pair.
func guidePair(only string) options {
	return options{isProtected: true, dropsWrites: true, layoutName: debianLayout, pace: pairPace, only: only}
}

func TestCheckSightings(t *testing.T) {
	const guard = 2 * time.Second
	ended, unended := pauseSpan{time.Unix(10, 0), time.Unix(20, 0)}, pauseSpan{begin: time.Unix(10, 0)}
	for _, tt := range []struct {
		name    string
		at      int64
		pauses  []pauseSpan
		isValid bool
	}{
		{"without a pause", 15, nil, false},
		{"before the pause", 9, []pauseSpan{ended}, false},
		{"during the pause", 15, []pauseSpan{ended}, true},
		{"during a pause that has not ended", 99, []pauseSpan{unended}, true},
		{"at the end of the guard time", 22, []pauseSpan{ended}, true},
		{"after the guard time", 23, []pauseSpan{ended}, false},
	} {
		err := checkSightings([]sighting{{pairDatabaseIP, time.Unix(tt.at, 0)}}, tt.pauses, guard)
		if (err == nil) != tt.isValid {
			t.Errorf("%s: error = %v, want valid = %t", tt.name, err, tt.isValid)
		}
	}
}

// A stall or a network outage of 5 s, on any host, changes nothing.
func TestPair_ToleratesFiveSeconds(t *testing.T) {
	tier.Full(t)
	play(t, guidePair("short-stall,short-outage"), pairScenarios)
}

func TestPair_OutdatedNodeLosesNoCommit(t *testing.T) {
	tier.Full(t)
	play(t, guidePair("paused-primary-returns,paused-standby-returns"), pairScenarios)
}

// A witness that returns from a backup after the new primary's power loss confirms the outdated record. No guarantee covers
// that. The lost commits show that returnOutdated reaches the point at which only the witness protects them.
func TestPair_OutdatedNodeLosesCommitsIfWitnessAgrees(t *testing.T) {
	tier.Full(t)
	err := start(t.Context(), prepare(t, guidePair("")), []scenario{{"late backup", func(r *run) {
		r.backUpWitness()
		r.returnOutdated(r.primary, func() bool {
			r.powerOff("power loss", r.standby())
			r.revertWitness()
			return true
		})
	}}})
	if want := "acknowledged commits are lost"; err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("the run returned %v, want the violation %q", err, want)
	}
}

// These are the controls for the checks of a pair. Each scenario does real harm, which the run must report.
func TestPair_JudgeFindsViolations(t *testing.T) {
	tier.Full(t)
	o := guidePair("")
	o.startDelay = "no"
	err := start(t.Context(), prepare(t, o), []scenario{{"harm", func(r *run) {
		for _, node := range r.Nodes() {
			r.must(node, "ip address add "+pairDatabaseIP+"/32 dev lo && sleep 0.2 && ip address del "+pairDatabaseIP+"/32 dev lo")
		}
		r.report(r.checkAddresses())

		r.requireNoChange("a crash", func() { r.must(r.standby(), "kill -9 $(head -n 1 "+disk+"/"+r.data+"/postmaster.pid)") })
		r.check(r.recover())

		r.returnOutdated(r.primary, nil)
		r.await(r.coldStartTime(), func() bool {
			r.try(r.primary, "timeout 20 pcs postgresql promote "+resource+" "+r.primary+" --accept-data-loss")
			return r.awaitWriter(3*time.Second) != ""
		})
	}}})
	for _, want := range []string{"both nodes have held " + pairDatabaseIP, "a crash has changed the cluster", "acknowledged commits are lost"} {
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("the run returned %v, want the violation %q", err, want)
		}
	}
}
