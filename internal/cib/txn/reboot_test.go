package txn

import (
	"errors"
	"reflect"
	"testing"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/rebootjob"
)

func testRebootJob() *rebootjob.Job {
	return &rebootjob.Job{ID: "j", State: rebootjob.Halted, User: "root", Error: "<why>", Started: time.Unix(10, 0), Updated: time.Unix(20, 0),
		HasUpdate: true, Timeout: time.Minute, Members: []string{"a", "b"}, Failures: []string{"f"},
		Outages: []string{"o"}, Expected: []string{"web=1"},
		Nodes: []rebootjob.Node{{Name: "a", Phase: rebootjob.PhaseDraining, BootID: "1", OwnStandby: true,
			Update: rebootjob.UpdateFailed},
			{Name: "b", Phase: rebootjob.PhasePending, BootID: "2"}}}
}

func emptyCIB(t *testing.T) *cib.Document {
	t.Helper()
	doc, err := cib.Parse([]byte(`<cib admin_epoch="0" epoch="3" num_updates="7"><configuration/><status/></cib>`))
	if err != nil {
		t.Fatal(err)
	}
	doc.Share()
	return doc
}

func TestApply_StoresRebootJobInNewEpoch(t *testing.T) {
	old := emptyCIB(t)
	request := Request{Base: old.Base(), Reboot: testRebootJob()}
	doc, err := Apply(old, request, "")
	if err != nil {
		t.Fatal(err)
	}
	if got := rebootjob.Read(doc); !reflect.DeepEqual(got, request.Reboot) || doc.Version().Epoch != 4 {
		t.Errorf("job = %+v in version %v, want %+v in epoch 4", got, doc.Version(), request.Reboot)
	}
	if _, err := Apply(doc, request, ""); !errors.Is(err, cib.ErrConflict) {
		t.Errorf("second step from the same base: error = %v, want ErrConflict", err)
	}
}

func TestApply_OperationsCannotChangeRebootJob(t *testing.T) {
	const forged = `<rolling_reboot id="rolling_reboot" state="running"><reboot_step id="rolling_reboot-2" node="b" phase="rebooting"/></rolling_reboot>`
	for _, job := range []*rebootjob.Job{nil, testRebootJob()} {
		old, err := Apply(emptyCIB(t), Request{Reboot: job}, "")
		if err != nil {
			t.Fatal(err)
		}
		old.Share()
		for _, op := range []cib.Op{
			{Kind: cib.Modify, XML: "<status>" + forged + "</status>"},
			{Kind: cib.Modify, Path: "/cib/status", XML: forged},
			{Kind: cib.Replace, XML: "<status>" + forged + "</status>"},
			{Kind: cib.Replace, XML: `<cib epoch="9"><configuration/><status>` + forged + "</status></cib>"},
			{Kind: cib.Delete, Path: "//rolling_reboot"},
			{Kind: cib.Delete, Path: "/cib/status"},
		} {
			doc, err := Apply(old, Request{Ops: []cib.Op{op}}, "")
			if err != nil {
				t.Fatalf("Apply(%v): %v", op, err)
			}
			if got := rebootjob.Read(doc); !reflect.DeepEqual(got, job) {
				t.Errorf("Apply(%v): job = %+v, want %+v", op, got, job)
			}
		}
	}
}
