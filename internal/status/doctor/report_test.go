package doctor

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"gpcs/internal/api"
	"gpcs/internal/cib"
	"gpcs/internal/cib/model"
	"gpcs/internal/status/finding"
)

func TestMerge_PutsCausesBeforeEffects(t *testing.T) {
	about := func(severity finding.Severity, code finding.Code, resource string) finding.Finding {
		return finding.New(severity, code, "summary").ForResource(resource).WithEvidence("evidence").WithFix("fix")
	}
	got := summarize(t, []finding.Finding{
		about(finding.Warning, finding.NoFailoverTarget, "db"), about(finding.Error, finding.ResourceStopped, "web"),
		about(finding.Warning, finding.BanForgotten, "db"), about(finding.Error, finding.NoQuorum, ""), about(finding.Warning, finding.BanForgotten, "web"),
		about(finding.Error, finding.UDPBlocked, ""), about(finding.Note, finding.CheckIncomplete, ""),
	})
	want := "error udp-blocked; warning ban-forgotten; error no-quorum; error resource-stopped; warning ban-forgotten; " +
		"warning no-failover-target; note check-incomplete"
	if got != want {
		t.Errorf("order = %s\nwant    %s", got, want)
	}
}

func TestNewReport_AcceptsOneObject(t *testing.T) {
	in := setup{}.cluster(t)
	set := cib.NewElement(cib.PropertySet, "id", AcceptedSetID)
	set.AddChild(cib.NewElement("nvpair", "id", "a", "name", Acceptance{finding.FileDiffers, "x"}.Key(), "value", "per site"))
	in.CIB.Section("crm_config").AddChild(set)
	report := NewReport(in, []finding.Finding{
		finding.FileDiffers.Warningf("differs").ForResource("x"), finding.FileDiffers.Warningf("differs").ForResource("y"),
		finding.FileMissing.Errorf("missing").ForResource("x"),
	})
	if len(report.Accepted) != 1 || report.Accepted[0].Resource != "x" || report.Accepted[0].Reason != "per site" || len(report.Findings) != 2 {
		t.Errorf("report = %+v, want only file-differs of x accepted", report)
	}
	if idle := NewReport(in, nil).Accepted; len(idle) != 1 || idle[0].Fix != "pcs doctor --unaccept file-differs:x" {
		t.Errorf("accepted without a finding = %+v, want a note about the record", idle)
	}
	if rest := report.Without([]Acceptance{{finding.FileMissing, "x"}, {finding.FileDiffers, "z"}}); rest.Worst() != finding.Warning ||
		len(rest.Findings) != 1 {
		t.Errorf("findings after ignoring one = %+v, want file-differs of y", rest.Findings)
	}
}

func TestNewReport_NamesAcceptanceWithoutEffect(t *testing.T) {
	missing := finding.FileMissing.Errorf("missing").ForResource("web")
	missing.Nodes = []string{"n2"}
	for accepted, c := range map[Acceptance]struct {
		finding finding.Finding
		want    string
	}{
		{finding.FileMissing, "n2"}: {missing, "--accept file-missing:web'"},
		{finding.Failback, "web"}:   {finding.Failback.Warningf("moves back"), "--accept failback'"},
	} {
		in := setup{}.cluster(t)
		set := cib.NewElement(cib.PropertySet, "id", AcceptedSetID)
		set.AddChild(cib.NewElement("nvpair", "id", "a", "name", accepted.Key(), "value", "known"))
		in.CIB.Section("crm_config").AddChild(set)
		report := NewReport(in, []finding.Finding{c.finding})
		if text := fmt.Sprint(report.Accepted); len(report.Findings) != 1 || !strings.Contains(text, "has no effect") || !strings.Contains(text, c.want) {
			t.Errorf("%s: report = %+v, want the finding and a note with %q", accepted, report, c.want)
		}
	}
}

func TestCheckFencing_NamesAHostListWithADomain(t *testing.T) {
	in := setup{devices: device("fence", "a b c.example.com")}.cluster(t)
	c, err := model.Unpack(in.CIB, testNow.Unix())
	if err != nil {
		t.Fatal(err)
	}
	found := checkFencing(in, c)
	want := "pcs stonith update fence 'pcmk_host_list=a b c' pcmk_host_map=c:c.example.com"
	if len(found) != 1 || found[0].Remedy.Key() != want || strings.Contains(found[0].Fix, "create") {
		t.Errorf("findings = %+v, want one that proposes %s", found, want)
	}
}

func TestCheckFencing_NamesADisabledDeviceOrAStrangeHost(t *testing.T) {
	disabled := strings.Replace(device("fence", "a b c"), "</primitive>", pairs("meta_attributes", "fence", "target-role=Stopped")+"</primitive>", 1)
	for devices, want := range map[string]string{disabled: "the device fence is disabled", device("fence", "a b host3"): "has host3, which"} {
		found := CheckConfiguration(setup{devices: devices}.cluster(t))
		if !slices.ContainsFunc(found, func(f finding.Finding) bool {
			return f.Code == finding.NodeUnfenceable && strings.Contains(strings.Join(f.Evidence, "\n"), want)
		}) {
			t.Errorf("findings = %+v, want node-unfenceable with %q", found, want)
		}
	}
}

func TestCheckMembership_WaitsForANodeThatIsSettling(t *testing.T) {
	for name, change := range map[string]func(*api.State){
		"joining":           func(s *api.State) { s.View = api.View{} },
		"awaits the device": func(s *api.State) { s.View.Quorate, s.Quorum.AwaitsDevice = false, true },
	} {
		nodes := []Node{healthyNode("a", "b"), healthyNode("b", "a")}
		change(&nodes[1].Facts.State)
		if got := summarize(t, checkMembership(nodes)); got != "warning no-quorum b" {
			t.Errorf("%s: findings = %q, want only a warning", name, got)
		}
	}
}

func TestCheckUnits_FindsTwoResourcesForOneUnit(t *testing.T) {
	units := `<primitive id="one" class="systemd" type="nginx"/><primitive id="two" class="systemd" type="nginx.service"/>`
	apart := location("l1", "one", "a", "-INFINITY") + location("l2", "two", "b", "-INFINITY") + location("l3", "two", "c", "-INFINITY")
	for constraints, want := range map[string]string{"": "warning service-duplicated", apart: ""} {
		c := unpack(t, setup{resources: units, constraints: constraints}.cluster(t))
		if got := summarize(t, checkUnits(layoutOf(c, readDependencies(c)))); got != want {
			t.Errorf("findings with the constraints %q = %q, want %q", constraints, got, want)
		}
	}
}
