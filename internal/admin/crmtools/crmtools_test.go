package crmtools

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"gpcs/internal/cib"
	"gpcs/internal/cib/model"
	"gpcs/internal/engine/sched"
)

// chain is a CIB with a colocation cycle: b with a, c with b, and a with c.
const chain = `<cib validate-with="pacemaker-3.9"><configuration><crm_config/><nodes><node id="1" uname="n1"/></nodes><resources>
<primitive id="a" class="ocf" provider="p" type="t"><meta_attributes id="am"><nvpair id="am-t" name="target-role" value="Stopped"/></meta_attributes></primitive>
<primitive id="b" class="ocf" provider="p" type="t"/><primitive id="c" class="ocf" provider="p" type="t"/>
</resources><constraints>
<rsc_colocation id="b-a" rsc="b" with-rsc="a" score="INFINITY"/><rsc_colocation id="c-b" rsc="c" with-rsc="b" score="5"/>
<rsc_colocation id="a-c" rsc="a" with-rsc="c" score="INFINITY"/><rsc_location id="b-n1" rsc="b" node="n1" score="-7"/>
</constraints></configuration><status/></cib>`

func load(t *testing.T, text string) *cib.Document {
	t.Helper()
	doc, err := cib.Parse([]byte(text))
	if err != nil {
		t.Fatal(err)
	}
	return doc
}

func TestConstraints_StopsAtLoop(t *testing.T) {
	cluster, err := model.Unpack(load(t, chain), 0)
	if err != nil {
		t.Fatal(err)
	}
	a, colocations := cluster.Find("a"), sched.ReadColocations(cluster)
	for all, want := range map[bool]string{
		false: `Resources colocated with a:
  * b (score=INFINITY, id=b-a)
    * Locations:
      * Node n1 (score=-7, id=b-n1, rsc=b)
Resources a is colocated with:
  * c (score=INFINITY, id=a-c)
`,
		true: `Resources colocated with a:
  * b (score=INFINITY, id=b-a)
    * Locations:
      * Node n1 (score=-7, id=b-n1, rsc=b)
    * Resources colocated with b:
      * c (score=5, id=c-b)
        * Resources colocated with c:
          * a (id=a-c - loop)
Resources a is colocated with:
  * c (score=INFINITY, id=a-c)
    * Resources c is colocated with:
      * b (score=5, id=c-b)
        * Locations:
          * Node n1 (score=-7, id=b-n1, rsc=b)
        * Resources b is colocated with:
          * a (id=b-a - loop)
`,
	} {
		if diff := cmp.Diff(want, Constraints{Cluster: cluster, Colocations: colocations, Resource: a, All: all}.Text()); diff != "" {
			t.Errorf("Text() with All=%v (-want +got):\n%s", all, diff)
		}
	}
	if got := strings.Join(ColocatedWith(colocations, a), " "); got != "b c" {
		t.Errorf("ColocatedWith(a) = %s, want b c", got)
	}
}

func TestReasons(t *testing.T) {
	cluster, err := model.Unpack(load(t, chain), 0)
	if err != nil {
		t.Fatal(err)
	}
	r := Reasons{Cluster: cluster, Resource: cluster.Find("a")}
	if got, want := r.Text(), "Resource a is not running\nConfiguration specifies 'a' should remain stopped\n"; got != want {
		t.Errorf("Text() = %q, want %q", got, want)
	}
	const want = "<reason running=\"false\">\n  <check id=\"a\" remain_stopped=\"true\"/>\n</reason>\n"
	if got := string(cib.Print(r.XML())); got != want {
		t.Errorf("XML() = %s, want %s", got, want)
	}
}

func TestParam_PlacedFillsInIDs(t *testing.T) {
	doc := load(t, chain)
	e := doc.Find("resources").SelectElement("primitive")
	for _, c := range []struct{ param, want Param }{
		{Param{Kind: "meta_attributes", Name: "target-role"}, Param{Kind: "meta_attributes", Name: "target-role", Set: "am", ID: "am-t"}},
		{Param{Kind: "meta_attributes", Name: "x y"}, Param{Kind: "meta_attributes", Name: "x y", Set: "am", ID: "am-x.y"}},
		{Param{Kind: "utilization", Name: "cpu"}, Param{Kind: "utilization", Name: "cpu", Set: "a-utilization", ID: "a-utilization-cpu"}},
	} {
		if got := c.param.Placed(e); got != c.want {
			t.Errorf("%+v.Placed() = %+v, want %+v", c.param, got, c.want)
		}
	}
}

func TestOptionList_HidesAdvancedAndDeprecated(t *testing.T) {
	few, all := ClusterOptions().Lines(false), ClusterOptions().Lines(true)
	for _, name := range []string{"* election-timeout: ", "* stonith-enabled: "} {
		if strings.Contains(few, name) || !strings.Contains(all, name) {
			t.Errorf("want %q in Lines(true) but not in Lines(false)", name)
		}
	}
	if xml := string(cib.Print(FencingOptions().XML("v"))); !strings.Contains(xml, `<parameter name="pcmk_host_map" advanced="0" generated="0">`) {
		t.Errorf("fencing options do not contain pcmk_host_map: %s", xml)
	}
}

func TestAttributePlace_PutAvoidsSetOfRenumberedNode(t *testing.T) {
	doc, err := cib.Parse([]byte(`<cib><configuration><nodes><node id="1" uname="b"><instance_attributes id="nodes-2"/></node>
<node id="2" uname="a"/></nodes></configuration><status/></cib>`))
	if err != nil {
		t.Fatal(err)
	}
	op := AttributePlace{Scope: "nodes", NodeID: "2", NodeName: "a"}.Put(doc, "rack", "", "1")
	if want := `<instance_attributes id="nodes-2-1">`; !strings.Contains(op.XML, want) {
		t.Errorf("Put() = %s, want %s", op.XML, want)
	}
}
