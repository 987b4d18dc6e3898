package fence

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/model"
)

func TestCutOffBy_LastsUntilUnfencing(t *testing.T) {
	doc := parseConfig(t, "device san provides=unfencing\ndevice power")
	for i, c := range []struct {
		action, state, device string
		wantFabric            bool
		wantCutOffBy          string
	}{
		{Reboot, Success, "power", false, ""},
		{Reboot, Failed, "san", false, ""},
		{Reboot, Success, "power,san", true, "2"},
		{On, Failed, "san", true, "2"},
		{Off, Success, "power", false, "2"},
		{On, Success, "san", false, ""},
	} {
		r := Record{ID: fmt.Sprint(i), Target: "n1", Action: c.action, State: c.state, Device: c.device, CompletedMS: int64(i)}
		doc = mustApply(t, doc, Append(doc, Chain(r, "")))
		doc = mustApply(t, doc, Forget(doc, "")) // a cleanup of the history changes nothing
		if fabric, by := WasFabricFenced(doc, "n1"), CutOffBy(doc, "n1"); fabric != c.wantFabric || by != c.wantCutOffBy || CutOffBy(doc, "n2") != "" {
			t.Errorf("after %+v: WasFabricFenced() = %t, CutOffBy() = %q", c, fabric, by)
		}
	}
}

func TestCutOffBy_CountsRefusedUnfencing(t *testing.T) {
	doc := parseConfig(t, "device san provides=unfencing")
	for _, c := range []struct {
		record Record
		want   string
	}{
		{Record{ID: "failed", Action: On, State: Failed}, ""},
		{Record{ID: "refused", Action: On, State: Failed, Fabric: true}, "refused"},
		{Record{ID: "fenced", Action: Off, State: Success, Fabric: true}, "fenced"},
		{Record{ID: "again", Action: On, State: Failed, Fabric: true}, "again"},
	} {
		c.record.Target, c.record.Device = "n1", "san"
		doc = mustApply(t, doc, Append(doc, Chain(c.record, LastHash(Records(doc)))))
		if by := CutOffBy(doc, "n1"); by != c.want {
			t.Errorf("after %+v: CutOffBy() = %q, want %q", c.record, by, c.want)
		}
	}
	if !IsOnlyCutOff(doc, "n1") {
		t.Error("IsOnlyCutOff() = false, want true: the node may still be running")
	}
}

func TestCutOffBy_OutlivesItsDevice(t *testing.T) {
	r := Record{ID: "1", Target: "n1", Action: Off, State: Success, Device: "san"}
	r.Fabric = UsedFabric(parseConfig(t, "device san provides=unfencing"), r)
	doc := parseConfig(t, "device successor provides=unfencing")
	if by := CutOffBy(mustApply(t, doc, Append(doc, Chain(r, ""))), "n1"); by != r.ID {
		t.Errorf("CutOffBy() = %q, want %q", by, r.ID)
	}
}

func TestCutOffBy_IgnoresClockThatStepsBack(t *testing.T) {
	doc := parseConfig(t, "device san provides=unfencing")
	for i, c := range []struct {
		action, want string
		completedMS  int64
	}{{On, "", 9000}, {Off, "1", 300}, {On, "", 200}, {Off, "3", 100}, {On, "", 9001}} {
		r := Record{ID: fmt.Sprint(i), Target: "n1", Action: c.action, State: Success, Device: "san", CompletedMS: c.completedMS}
		doc = mustApply(t, doc, Append(doc, Chain(r, LastHash(Records(doc)))))
		if by := CutOffBy(doc, "n1"); by != c.want {
			t.Errorf("after record %d: CutOffBy() = %q, want %q", i, by, c.want)
		}
	}
	newestFirst := Records(doc)
	slices.Reverse(newestFirst)
	if got, _ := ParseLedger(PrintLedger(newestFirst)); !slices.Equal(got, Records(doc)) {
		t.Errorf("ParseLedger() = %+v, want the order of the chain", got)
	}
}

func TestIsUnfencingOutdated(t *testing.T) {
	const scsi = "device fence_scsi provides=unfencing pcmk_host_list=n1"
	for _, c := range []struct {
		name, device string
		records      []Record
		want         bool
	}{
		{"never unfenced", scsi, nil, true},
		{"unchanged", scsi, []Record{{Digest: "a:1,b:1,"}}, false},
		{"a device was deleted", scsi, []Record{{Digest: "a:1,c:1,b:1,"}}, false},
		{"a device was added", scsi, []Record{{Digest: "a:1,"}}, true},
		{"a device has changed", scsi, []Record{{Digest: "a:1,b:1,"}, {Digest: "a:1,b:0,"}}, true},
		{"similar device name", scsi, []Record{{Digest: "a:1,ab:1,"}}, true},
		{"an administrator's request", scsi, []Record{{Digest: "a:1,b:0,"}, {}}, true},
		{"release 0.3.0", scsi, []Record{{}}, false},
	} {
		doc := parseConfig(t, c.device)
		for i, r := range c.records {
			r.ID, r.Target, r.Action, r.State, r.Device = fmt.Sprint(i), "n1", On, Success, "san"
			doc = mustApply(t, doc, Append(doc, Chain(r, LastHash(Records(doc)))))
		}
		if got := IsUnfencingOutdated(doc, "n1", "a:1,b:1,"); got != c.want {
			t.Errorf("%s: IsUnfencingOutdated() = %t, want %t", c.name, got, c.want)
		}
	}
}

func TestCarryOverDigests_FollowsEachNodesAttribute(t *testing.T) {
	withAttributes := func(digests ...string) *cib.Document {
		doc := parseConfig(t, "device san provides=unfencing")
		for i, digest := range digests {
			id := fmt.Sprint(i + 1)
			r := Record{ID: id, Target: "n" + id, Action: On, State: Success, Device: "san", Digest: "deleted,old,"}
			state := cib.NewElement("node_state", "id", id, "uname", r.Target)
			state.AddChild(cib.NewTransient(id, cib.NewTransientPair(id, model.SecureDigestsAttribute, digest)))
			doc = mustApply(t, doc, append(Append(doc, Chain(r, LastHash(Records(doc)))), cib.ModifyStatus(state)))
		}
		return doc
	}
	after := withAttributes("new,", "old,")
	CarryOverDigests(withAttributes("old,", "old,"), after)
	if IsUnfencingOutdated(after, "n1", "new,") || IsUnfencingOutdated(after, "n2", "old,") {
		t.Errorf("records = %+v, want the new digest for n1 only", Records(after))
	}
}

func TestPlan_CheckReportsUnpreparedDevice(t *testing.T) {
	doc := parseConfig(t, "device a provides=unfencing pcmk_host_list=n1\ndevice b provides=unfencing pcmk_host_list=n1")
	plan := NewPlan(doc, Request{Target: "n1", Action: On, TimeoutMS: 1000, Members: []Member{{1, "n1"}}, CheckOnly: true})
	effects := plan.Begin(time.Time{})
	for _, isUnprepared := range []bool{true, false} {
		run := effects[0].(Run)
		if !run.CheckOnly || !run.OnlyIfOn {
			t.Errorf("job = %+v, want CheckOnly and OnlyIfOn", run.Job)
		}
		effects = plan.HandleReply(time.Time{}, run.Seq, Reply{OK: true, Unchanged: true, IsUnprepared: isUnprepared})
	}
	if p, _ := effects[0].(Proven); !p.Unchanged || !p.IsUnprepared {
		t.Errorf("effects = %+v, want a result with Unchanged and IsUnprepared", effects)
	}
}

func TestPlan_SkipsDeviceWithOutdatedKey(t *testing.T) {
	const scsi = "device fence_scsi provides=unfencing pcmk_host_list=n1"
	for _, c := range []struct{ name, config, want string }{
		{"only device", scsi, ""},
		{"second level", scsi + "\ndevice bmc pcmk_host_list=n1\nlevel 1 target=n1 fence_scsi\nlevel 2 target=n1 bmc", "bmc"},
	} {
		req := Request{Target: "n1", Action: Off, TimeoutMS: 1000, Members: []Member{{2, "n2"}}, OutdatedKeys: []string{"fence_scsi"}}
		switch e := NewPlan(parseConfig(t, c.config), req).Begin(time.Time{})[0].(type) {
		case Run:
			if e.Device.ID != c.want {
				t.Errorf("%s: the plan runs %s, want %q", c.name, e.Device.ID, c.want)
			}
		case Ended:
			if c.want != "" || e.OK || !strings.Contains(e.Failures[len(e.Failures)-1], "position in the node list") {
				t.Errorf("%s: the plan ends with %+v, want the device %q, or a failure that names the cause", c.name, e, c.want)
			}
		default:
			t.Errorf("%s: effect = %+v, want a job or the end", c.name, e)
		}
	}
}

func TestOutdatedKeys(t *testing.T) {
	const mpath = "device fence_mpath provides=unfencing pcmk_host_map="
	const scsi = "device fence_scsi provides=unfencing pcmk_host_list=n1"
	for _, c := range []struct {
		name, device string
		record       Record
		want         bool // at position 2
		wantUnfenced bool // likewise, after another unfencing
	}{
		{"unchanged", scsi, Record{Position: 2, Keys: "position=2"}, false, false},
		{"another position", scsi, Record{Position: 3, Keys: "position=3"}, true, true},
		{"another position than in 0.4.0", scsi, Record{Position: 3}, true, true},
		{"changed to a hash", scsi + " key_value=hash", Record{Position: 3, Keys: "position=3"}, true, false},
		{"a hash in 0.4.0", scsi + " key_value=hash", Record{Position: 3}, false, false},
		{"another explicit key", scsi + " key=b", Record{Position: 2, Keys: "key=a"}, true, false},
		{"a hash ignores the map", scsi + " key_value=hash pcmk_host_map=n1:other", Record{Position: 2, Keys: "hash"}, false, false},
		{"a key from the map", scsi + " pcmk_host_argument=key pcmk_host_map=n1:b", Record{Position: 2, Keys: "key=a"}, true, false},
		{"a key from the map in 0.4.0", scsi + " pcmk_host_argument=key pcmk_host_map=n1:b", Record{Position: 2}, false, false},
		{"the key of another device", mpath + "n1:2", Record{Position: 2, Keys: "key=1 key=1@fence_mpath key=2 key=2@other"}, true, false},
		{"a renamed device", mpath + "n1:1", Record{Position: 2, Keys: "key=1 key=1@other"}, false, false},
		{"a plug overrides the map", mpath + "n1:1 plug=33", Record{Position: 2, Keys: "key=1"}, true, false},
		{"same port", mpath + "n1:1 port=33", Record{Position: 2, Keys: "key=33"}, false, false},
		{"the key of another node", mpath + "n1:9;n2:1", Record{Position: 2, Keys: "key=1"}, true, true},
		{"same multipath key", mpath + "n1:1;n2:2", Record{Position: 3, Keys: "key=1"}, false, false},
		{"another multipath key", mpath + "n1:2;n2:1", Record{Position: 2, Keys: "key=1"}, true, false},
		{"multipath in 0.4.0", mpath + "n1:1", Record{Position: 3}, false, false},
		{"release 0.3.0", scsi, Record{}, false, false},
		{"another agent", "device san provides=unfencing", Record{Position: 3}, false, false},
	} {
		doc := parseConfig(t, c.device)
		doc = mustApply(t, doc, Append(doc, Chain(Record{ID: "other", Target: "n2", Action: On, State: Success, Keys: "key=9"}, LastHash(nil))))
		check := func(r Record, id string, want bool) {
			r.ID, r.Target, r.Action, r.State = id, "n1", On, Success
			doc = mustApply(t, doc, Append(doc, Chain(r, LastHash(Records(doc)))))
			if got := OutdatedKeys(doc, "n1", 2); len(got) > 0 != want {
				t.Errorf("%s, %s unfencing: OutdatedKeys() = %q, want any = %t", c.name, id, got, want)
			}
		}
		check(c.record, "first", c.want)
		check(Record{Position: 2, Keys: UnfencedKeys(doc, "n1", 2)}, "second", c.wantUnfenced)
	}
}
