package qdevice

import (
	"encoding/json"
	"errors"
	"testing"

	"gpcs/internal/api"
)

// releasedStatus has every field that release 0.5.0 reads, each with a value other than its default.
const releasedStatus = `{"config":{"Cluster":"c","Self":1,"Nodes":[1,2],"Version":3,"Host":"q:5403","IPVersion":6,"Votes":4,` +
	`"Algorithm":1,"TieBreaker":{"Mode":3,"Node":2},"KeepActive":true,"TLS":2,"Timeout":5,"Sync":6,"Connect":7,` +
	`"Heuristics":{"Mode":2,"Timeout":8,"Sync":9,"Interval":10},"Token":11,"Tick":12},"ring":{"Node":1,"Seq":13},` +
	`"members":[1],"quorate":true,"expected":14,"state":"Connected","error":"e","votes":true,"heuristics":2,"secure":true,` +
	`"heartbeat":15,"connected":"2026-01-01T00:00:00Z","last_echo":"2026-01-02T00:00:00Z","last_vote":"2026-01-03T00:00:00Z"}`

func TestStatus_KeepsReleasedJSON(t *testing.T) {
	var device api.QuorumDevice
	if err := json.Unmarshal([]byte(releasedStatus), &device); err != nil {
		t.Fatal(err)
	}
	got, err := json.Marshal(StatusFromAPI(&device).API())
	var released, current map[string]json.RawMessage
	if err := errors.Join(err, json.Unmarshal([]byte(releasedStatus), &released), json.Unmarshal(got, &current)); err != nil {
		t.Fatal(err)
	}
	for name, want := range released {
		if string(current[name]) != string(want) {
			t.Errorf("%s after a round trip = %s, want %s", name, current[name], want)
		}
	}
}
