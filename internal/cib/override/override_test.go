package override

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/cibacl"
	"gpcs/internal/cib/strict"
	"gpcs/internal/cib/txn"
)

var start = time.Unix(1_790_000_000, 0)

const testCIB = `<cib epoch="1" num_updates="0" admin_epoch="0" validate-with="pacemaker-3.9"><configuration>
<crm_config><cluster_property_set id="o"><nvpair id="acl" name="enable-acl" value="true"/></cluster_property_set></crm_config>
<nodes><node id="1" uname="n1"><instance_attributes id="n1"/></node>
<node id="2" uname="n2"><instance_attributes id="n2"><nvpair id="n2-standby" name="standby" value="true"/></instance_attributes></node></nodes>
<resources><primitive id="db" class="ocf" provider="heartbeat" type="Dummy">
<meta_attributes id="db-meta"><nvpair id="db-meta-target-role" name="target-role" value="Unpromoted"/></meta_attributes>
<operations><op id="db-monitor" name="monitor" interval="10s"/></operations></primitive></resources><constraints/>
<acls><acl_role id="r"><acl_permission id="p1" kind="read" xpath="/cib"/><acl_permission id="p2" kind="write" reference="db"/>
<acl_permission id="p3" kind="write" xpath="/cib/status"/></acl_role><acl_target id="dba"><role id="r"/></acl_target></acls>
</configuration><status/></cib>`

var (
	standby    = OverrideTarget{Kind: Standby, Target: "n1"}
	disable    = OverrideTarget{Kind: Disable, Target: "db"}
	standbyOn  = set("n1", "standby", "on")
	disableOn  = set("db-meta", "target-role", "Stopped")
	unmanageOn = []cib.Op{set("db-meta", "is-managed", "false"), {Kind: cib.Modify, Path: "//operations", XML: `<op id="db-monitor" enabled="false"/>`},
		after(OverrideTarget{Kind: Unmanage, Target: "db"}, 60)}
)

func set(id, name, value string) cib.Op {
	return cib.Op{Kind: cib.Modify, Path: "//*[@id='" + id + "']", XML: fmt.Sprintf(`<nvpair id="%s-%s" name="%[2]s" value="%s"/>`, id, name, value)}
}

func after(t OverrideTarget, seconds int64) cib.Op {
	return Expiry{OverrideTarget: t, Seconds: seconds}.Op()
}
func step(s Step, pid int) cib.Op    { return Expiry{Step: s, Owner: Owner{Node: "n2", PID: pid}}.Op() }
func remove(path string) cib.Op      { return cib.Op{Kind: cib.Delete, Path: path} }
func root(ops ...cib.Op) txn.Request { return txn.Request{User: "root", Reason: "disk\x00", Ops: ops} }
func dba(ops ...cib.Op) txn.Request {
	return txn.Request{User: "dba", As: &cibacl.Caller{User: "dba"}, Ops: ops}
}

// run applies the requests to testCIB. Only the last one may fail.
func run(t *testing.T, requests ...txn.Request) (*cib.Document, error) {
	t.Helper()
	doc, err := cib.Parse([]byte(testCIB))
	for _, r := range requests {
		if err != nil {
			t.Fatal(err)
		}
		before, text := doc, string(doc.Bytes())
		if doc, err = Apply(doc, r, start); string(before.Bytes()) != text {
			t.Fatal("Apply modified its argument")
		}
		if err == nil && !sameSection(before, doc) && doc.Version().Epoch == before.Version().Epoch {
			t.Fatal("the records changed without a new epoch, so they are not saved to disk")
		}
	}
	return doc, err
}

func TestEnded_RestoresEarlierConfiguration(t *testing.T) {
	ban := cib.Op{Kind: cib.Create, Path: "//constraints", XML: `<rsc_location id="cli-ban-db-on-n1" rsc="db" node="n1" score="-INFINITY"/>`}
	prefer := cib.Op{Kind: cib.Create, Path: "//constraints", XML: `<rsc_location id="cli-prefer-db" rsc="db" node="n2" score="INFINITY"/>`}
	for name, requests := range map[string][]txn.Request{
		"standby":                  {root(standbyOn, after(standby, 60))},
		"node maintenance":         {root(set("n2", "maintenance", "on"), after(OverrideTarget{Kind: NodeMaintenance, Target: "n2"}, 60))},
		"maintenance mode":         {root(set("o", "maintenance-mode", "true"), after(OverrideTarget{Kind: ClusterMaintenance}, 60))},
		"disable":                  {dba(disableOn, after(disable, 60))},
		"extension":                {dba(disableOn, after(disable, 10)), root(disableOn, after(disable, 60))},
		"unmanage":                 {root(unmanageOn...)},
		"ban":                      {root(ban, after(OverrideTarget{Kind: Ban, Target: "db", Node: "n1"}, 60))},
		"command":                  {dba(disableOn, step(Claim, 1))},
		"command with constraints": {root(ban, prefer, step(Claim, 1))},
		"two at once":              {root(standbyOn, disableOn, after(standby, 60), after(disable, 60))},
	} {
		t.Run(name, func(t *testing.T) {
			original, _ := run(t)
			doc, err := run(t, append(requests, root(n1Is(online, "")))...)
			if err != nil {
				t.Fatal(err)
			}
			if doc, err = cib.Parse(doc.Bytes()); err != nil { // as after a restart
				t.Fatal(err)
			}
			if doc, err = Apply(doc, root(patch(doc, Ended(doc, Records(doc)...))...), start); err != nil {
				t.Fatal(err)
			}
			if got, want := cib.Print(doc.Configuration()), cib.Print(original.Configuration()); string(got) != string(want) || sectionOf(doc) != nil {
				t.Errorf("after the expiry:\n%s\nwant no record, and:\n%s", doc.Bytes(), want)
			}
		})
	}
}

func TestApply_MaintainsRecords(t *testing.T) {
	timed := root(standbyOn, after(standby, 60))
	forged := cib.Op{Kind: cib.Modify, XML: `<status><overrides id="gpcs:overrides"><override id="x" kind="standby" target="n2" for="5" until="1">
<setting id="y" element="n2-standby" after="true"/></override></overrides></status>`}
	for _, tc := range []struct {
		name     string
		requests []txn.Request
		want     string
		err      error
	}{
		{"unrelated change", []txn.Request{timed, root(disableOn)}, "n1 1m", nil},
		{"extension", []txn.Request{timed, root(after(standby, 120))}, "n1 2m", nil},
		{"cancellation", []txn.Request{timed, root(after(standby, 0))}, "", nil},
		{"ended and begun again", []txn.Request{timed, root(remove("//*[@id='n1-standby']")), root(standbyOn)}, "", nil},
		{"value changed", []txn.Request{timed, root(set("n1", "standby", "true"))}, "", nil},
		{"node deleted", []txn.Request{timed, root(remove("//node[@id='1']"))}, "", nil},
		{"resource deleted", []txn.Request{root(unmanageOn...), root(remove("//primitive"))}, "", nil},
		{"monitor deleted", []txn.Request{root(unmanageOn...), root(remove("//op"))}, "db 1m", nil},
		{"claim", []txn.Request{timed, dba(disableOn, step(Claim, 1))}, "n1 1m, db 0s", nil},
		{"claim of an earlier change", []txn.Request{root(disableOn), dba(step(Claim, 1))}, "", nil},
		{"claim without an owner", []txn.Request{root(disableOn, Expiry{Step: Claim}.Op())}, "", nil},
		{"release", []txn.Request{root(disableOn, step(Claim, 1)), root(step(Release, 1))}, "", nil},
		{"release by another command", []txn.Request{root(disableOn, step(Claim, 1)), root(step(Release, 2))}, "db 0s", nil},
		{"claim made permanent", []txn.Request{root(disableOn, step(Claim, 1)), root(after(disable, 0))}, "", nil},
		{"forged record", []txn.Request{dba(forged)}, "", nil},
		{"forged record with a change", []txn.Request{timed, dba(forged, disableOn)}, "n1 1m", nil},
		{"edited record", []txn.Request{timed, dba(cib.Op{Kind: cib.Modify, Path: "//overrides", XML: `<override id="gpcs:override-1" for="5"/>`})}, "n1 1m", nil},
		{"deleted record", []txn.Request{timed, dba(remove("//overrides"))}, "n1 1m", nil},
		{"extension without access", []txn.Request{timed, dba(after(standby, 5))}, "", cibacl.ErrDenied},
		{"cancellation without access", []txn.Request{timed, dba(after(standby, 0))}, "", cibacl.ErrDenied},
		{"another user's permanent override", []txn.Request{root(standbyOn), dba(after(standby, 5))}, "", cib.ErrInvalid},
		{"permanent in another spelling", []txn.Request{root(set("n2", "standby", "on"),
			after(OverrideTarget{Kind: Standby, Target: "n2"}, 60))}, "", cib.ErrInvalid},
		{"no override", []txn.Request{root(after(standby, 60))}, "", cib.ErrInvalid},
		{"unknown kind", []txn.Request{root(standbyOn, after(OverrideTarget{Kind: "x"}, 60))}, "", cib.ErrInvalid},
		{"negative duration", []txn.Request{root(standbyOn, after(standby, -1))}, "", cib.ErrInvalid},
		{"malformed expiry", []txn.Request{root(cib.Op{Kind: Expire, XML: "{"})}, "", cib.ErrInvalid},
	} {
		t.Run(tc.name, func(t *testing.T) {
			doc, err := run(t, tc.requests...)
			var got []string
			for _, r := range Records(doc) {
				got = append(got, r.Target+" "+strict.FormatDuration(r.Duration))
			}
			if strings.Join(got, ", ") != tc.want || !errors.Is(err, tc.err) {
				t.Errorf("records = %q, error = %v, want %q, %v", got, err, tc.want, tc.err)
			}
		})
	}
}

func TestDurations(t *testing.T) {
	for text, want := range map[string]string{"5s": "5s", "90min": "1h30m", "1h30m": "1h30m", "2d": "2d", "365d": "365d",
		"": "", "30": "", "4s": "", "366d": "", "-1h": "", "1.5h": "1h30m", "5.5s": "", "500ms": "", "99999999999999999999h": ""} {
		d, ok := Durations.Parse(text)
		if ok != (want != "") || ok && strict.FormatDuration(d) != want {
			t.Errorf("Parse(%q) = %v, %v, want %q", text, d, ok, want)
		}
	}
}
