package main

import (
	"testing"
	"time"
)

func at(node, timeline string, began, ended int64) commit {
	return commit{number: began, node: node, timeline: timeline, began: time.Unix(began, 0), ended: time.Unix(ended, 0)}
}

func TestCheckOneWriter(t *testing.T) {
	for name, tt := range map[string]struct {
		log     []commit
		isValid bool
	}{
		"failover and back":                 {[]commit{at("a", "1", 1, 2), at("b", "2", 3, 4), at("a", "3", 5, 6)}, true},
		"answer that the client reads late": {[]commit{at("b", "2", 3, 4), at("a", "1", 1, 5)}, true},
		"old primary continues":             {[]commit{at("a", "1", 1, 2), at("b", "2", 3, 4), at("a", "1", 5, 6)}, false},
		"two nodes on one timeline":         {[]commit{at("a", "2", 1, 2), at("b", "2", 3, 4)}, false},
	} {
		if err := checkOneWriter(tt.log); (err == nil) != tt.isValid {
			t.Errorf("%s: error = %v, want valid = %t", name, err, tt.isValid)
		}
	}
}

func TestCheckStored(t *testing.T) {
	log := []commit{at("a", "1", 1, 2), at("a", "1", 3, 4)}
	if err := checkStored(log, []string{"1", "2", "3"}); err != nil {
		t.Errorf("with an unacknowledged commit: %v", err)
	}
	if checkStored(log, []string{"1", "2"}) == nil {
		t.Error("the loss of commit 3 was not noticed")
	}
}

func TestPermittedLoss_Covers(t *testing.T) {
	crash := time.Unix(10, 0)
	permitted := permittedLoss{above: 100, crash: crash}
	above, below := commit{position: 100, began: time.Unix(9, 0)}, commit{position: 99, began: time.Unix(8, 0)}
	for name, tt := range map[string]struct {
		permitted permittedLoss
		lost      []commit
		want      bool
	}{
		"above the position":        {permitted, []commit{above}, true},
		"one below the position":    {permitted, []commit{above, below}, false},
		"after the crash":           {permitted, []commit{{position: 200, began: time.Unix(11, 0)}}, false},
		"record without a position": {permittedLoss{crash: crash}, []commit{above}, false},
		"no snapshot":               {permittedLoss{}, []commit{above}, false},
	} {
		if got := tt.permitted.covers(tt.lost); got != tt.want {
			t.Errorf("%s: covers = %t, want %t", name, got, tt.want)
		}
	}
}

func TestPromisesCommits(t *testing.T) {
	for _, tt := range []struct {
		status         string
		isAlways, want bool
	}{
		{"the primary is on a; b or c could\n  take over", true, true},
		{"the primary is on a; no other node could take over, because no standby is streaming", true, false},
		{"the primary is on a; b could take over, but commits would wait", true, false},
		{"the primary is on a; b could take over, but commits would wait", false, true},
		{"there is no primary", true, false},
	} {
		if got := promisesCommits(tt.status, tt.isAlways); got != tt.want {
			t.Errorf("promisesCommits(%q, %t) = %t, want %t", tt.status, tt.isAlways, got, tt.want)
		}
	}
}
