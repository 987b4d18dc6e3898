package cli

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"gpcs/internal/admin/command"
	"gpcs/internal/cib"
	"gpcs/internal/cib/unconfirmed"
)

// A confirmation must not apply to another user's change that replaced the original between the read and the write.
func TestWorker_ConfirmDoesNotConfirmAnotherChange(t *testing.T) {
	for _, id := range []string{"c6", ""} {
		d := startCIBDaemon(t)
		d.runWorker(t, command.Job{Request: setRack, ConfirmWithin: time.Minute})
		d.rivalBefore = []int{2}
		d.rival = func(doc *cib.Document) { unconfirmed.Write(doc, &unconfirmed.Record{Changes: []string{"c7"}}) }
		reports := d.runWorker(t, command.Job{Request: command.ConfirmChange{Change: id}}).Reports
		if u := unconfirmed.Read(d.doc); errorCodes(reports) != "NOTHING_TO_CONFIRM" || u == nil || u.Changes[0] != "c7" {
			t.Errorf("confirm %q: reports %v and unconfirmed change %v, want a refusal and c7", id, reports, u)
		}
	}
}

func TestWorker_ConfirmWithLostResponseDoesNotPromiseRollback(t *testing.T) {
	d := startCIBDaemon(t)
	d.runWorker(t, command.Job{Request: setRack, ConfirmWithin: time.Minute})
	d.loseResponses = true
	reports := d.runWorker(t, command.Job{Request: command.ConfirmChange{}}).Reports
	if !reports.Failed() || !strings.Contains(fmt.Sprint(reports), "may or may not be confirmed") || unconfirmed.Read(d.doc) != nil {
		t.Errorf("reports %v and unconfirmed change %v, want an unknown outcome and none", reports, unconfirmed.Read(d.doc))
	}
}

func TestWorker_UnconfirmedRecordMasksPrivateParameter(t *testing.T) {
	for _, value := range []string{"918273", "55"} {
		d := startCIBDaemon(t)
		result := d.runWorker(t, command.Job{Request: d.createLock(t, value), ConfirmWithin: time.Minute})
		if u := unconfirmed.Read(d.doc); u == nil || !strings.Contains(u.Command, "digits=******") {
			t.Errorf("digits=%s: reports %v and unconfirmed change %v, want the value masked", value, result.Reports, u)
		}
	}
}
