package remedy_test

import (
	"strings"
	"testing"
	"time"

	"gpcs/internal/admin/fix"
	"gpcs/internal/cib"
	"gpcs/internal/cib/edit"
	"gpcs/internal/status/remedy"
)

const configuration = `<cib validate-with="pacemaker-3.9" admin_epoch="0" epoch="1" num_updates="0"><configuration>
<crm_config><cluster_property_set id="p"><nvpair id="p1" name="no-quorum-policy" value="freeze"/></cluster_property_set></crm_config>
<nodes/>
<resources>
  <primitive id="bmc" class="stonith" type="fence_ipmilan"/>
  <primitive id="db" class="ocf" provider="pacemaker" type="Dummy"><operations>
    <op id="db-stop" name="stop" interval="0s" timeout="4s" on-fail="block"/>
    <op id="db-quick" name="monitor" interval="10s" timeout="20s"/>
    <op id="db-deep" name="monitor" interval="60s" timeout="500ms"/>
  </operations></primitive>
</resources>
<constraints>
  <rsc_location id="cli-ban-db-on-a" rsc="db" node="a" score="-INFINITY"/>
  <rsc_location id="cli-ban-db-on-b" rsc="db" node="b" score="-INFINITY"/>
  <rsc_location id="drbd-fence-by-handler-db" rsc="db" node="c" score="-INFINITY"/>
  <rsc_location id="bmc-avoids-a" rsc="bmc" node="a" score="-INFINITY"/>
  <rsc_ticket id="db-needs-site" rsc="db" ticket="site"/>
</constraints></configuration><status/></cib>`

func TestTrial_Try(t *testing.T) {
	doc, err := cib.Parse([]byte(configuration))
	if err != nil {
		t.Fatal(err)
	}
	op := func(id string) *cib.Element { return doc.Root().FindElement("//op[@id='" + id + "']") }
	original := string(doc.Bytes())
	for _, test := range []struct {
		step remedy.Step
		want string // part of the error, or "" if the step passes
	}{
		{remedy.ChangeOperation("db", false, op("db-stop"), "timeout", "20s"), ""},
		{remedy.ChangeOperation("db", false, op("db-quick"), "timeout", "40s"), ""},
		{remedy.ChangeOperation("db", false, op("db-deep"), "timeout", "20s"), "already"}, // pcs replaces the first monitor
		{remedy.AddOperation("db", false, "stop", edit.Pair{Name: "timeout", Value: "20s"}), "also changes"},
		{remedy.ChangeOperation("db", false, op("db-stop"), "on-fail", "ignore"), "weakens"},
		{remedy.DeleteConstraint{ID: "cli-ban-db-on-a"}, ""},
		{remedy.ClearMove{Resource: "db", Constraint: "cli-ban-db-on-a"}, "also changes"},
		{remedy.DeleteConstraint{ID: "missing"}, "missing"},
		{remedy.DeleteConstraint{ID: "db-needs-site"}, "weakens"},
		{remedy.DeleteConstraint{ID: "drbd-fence-by-handler-db"}, "weakens"},
		{remedy.DeleteConstraint{ID: "bmc-avoids-a"}, "weakens"},
		{remedy.SetProperty{Name: "stonith-enabled", Value: "true"}, ""},
		{remedy.SetProperty{Name: "stonith-enabled", Value: "false"}, "weakens"},
		{remedy.SetProperty{Name: "no-quorum-policy", Value: "ignore"}, "weakens"},
		{remedy.Meta("bmc", true, "target-role", "Stopped"), "weakens"},
		{remedy.Meta("db", false, "requires", "nothing"), "weakens"},
	} {
		_, err := remedy.NewTrial(doc, fix.ApplyStep, time.Unix(0, 0)).Try([]remedy.Step{test.step})
		if (err == nil) != (test.want == "") || err != nil && !strings.Contains(err.Error(), test.want) {
			t.Errorf("%s: error = %v, want %q", remedy.CommandLine(test.step), err, test.want)
		}
	}
	if string(doc.Bytes()) != original {
		t.Error("a trial modified the CIB")
	}
}

func TestRemedy_ShowsOnlyOfferedCommands(t *testing.T) {
	r := remedy.After("check it, then run", remedy.Cleanup{Resource: "a b"}).Or(remedy.Advise("ask"))
	if r.String() != "ask" || r.Action() != nil || r.Steps() != nil {
		t.Errorf("an untried remedy shows %q, %v and %v", r, r.Action(), r.Steps())
	}
	if got := r.Offer(func([]remedy.Step) bool { return false }).String(); got != "ask" {
		t.Errorf("a rejected remedy shows %q", got)
	}
	offered := r.Offer(func([]remedy.Step) bool { return true })
	if want := "check it, then run: pcs resource cleanup 'a b'"; offered.String() != want || offered.Action() == nil {
		t.Errorf("an offered remedy shows %q and %v, want %q and an action", offered, offered.Action(), want)
	}
}
