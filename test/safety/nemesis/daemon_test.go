package main

import (
	"errors"
	"os"
	"strings"
	"testing"

	"gpcs/internal/api"
	"gpcs/internal/api/client"
	"gpcs/internal/cib"
	"gpcs/internal/cib/txn"
	"gpcs/test/safety/oracle"
)

func TestFailureOutcome(t *testing.T) {
	for _, c := range []struct {
		failure *client.Failure
		want    oracle.Outcome
	}{
		{&client.Failure{Code: api.CodeConflict, Err: cib.ErrConflict}, oracle.Refused},
		{&client.Failure{Code: api.CodeConflict, Err: errors.Join(cib.ErrConflict, txn.ErrMayBeApplied)}, oracle.Unknown},
		{&client.Failure{Code: api.CodeInvalid, Reason: "the change " + refusedByDisk}, oracle.Refused},
		{&client.Failure{Code: api.CodeInvalid, Reason: "the change could not be stored: it is in force"}, oracle.Unknown},
		{&client.Failure{Reason: "timed out"}, oracle.Unknown},
	} {
		if got := failureOutcome(c.failure); got != c.want {
			t.Errorf("failureOutcome(%#v) = %q, want %q", c.failure, got, c.want)
		}
	}
}

// refusedByDisk must match the DC's current error text, which the replica package's test transcript contains.
func TestRefusedByDisk_MatchesTheProduct(t *testing.T) {
	const transcript = "../../../internal/cluster/replica/testdata/disk.txt"
	text, err := os.ReadFile(transcript)
	if err != nil || !strings.Contains(string(text), refusedByDisk) {
		t.Errorf("%s does not contain %q (error: %v)", transcript, refusedByDisk, err)
	}
}
