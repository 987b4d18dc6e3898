package controller

import "testing"

func TestRecordAttributeChanges_ReplicationStatusIsNotAFailure(t *testing.T) {
	for name, want := range map[string]bool{"pingd": true, "master-db": false, "gpcs-postgresql-db": false} {
		var tracker drainTracker
		tracker.recordAttributeChanges("1", "", `name="`+name+`" value="1"`)
		if got := tracker.attributesChanged["1"]; got != want {
			t.Errorf("a change of %s skips the drain: %v, want %v", name, got, want)
		}
	}
}
