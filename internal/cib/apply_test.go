package cib

import (
	"errors"
	"fmt"
	"strings"
	"testing"
)

const small = `<cib admin_epoch="0" epoch="5" num_updates="7" validate-with="pacemaker-3.9">
  <configuration>
    <crm_config><cluster_property_set id="o"><nvpair id="o-a" name="a" value="1"/></cluster_property_set></crm_config>
    <nodes/><resources><primitive id="r"/></resources><constraints/>
  </configuration>
  <status><node_state id="1" uname="n1"/></status>
</cib>`

func TestApply(t *testing.T) {
	cases := []struct {
		name    string
		op      Op
		version string
		has     string // expected substring of the result, without indentation
	}{
		{"status by modify", Op{Kind: Modify, XML: `<status><node_state id="1" crmd="online"><lrm id="1"/></node_state></status>`},
			"0.5.8", `<node_state id="1" uname="n1" crmd="online"><lrm id="1"/></node_state>`},
		{"configuration by modify", Op{Kind: Modify,
			XML: `<crm_config><cluster_property_set id="o"><nvpair id="o-a" value="2"/></cluster_property_set></crm_config>`},
			"0.6.0", `<nvpair id="o-a" name="a" value="2"/>`},
		{"modify below a path", Op{Kind: Modify, Path: "//nodes", XML: `<node id="1" uname="n1"/>`}, "0.6.0", `<nodes><node id="1" uname="n1"/></nodes>`},
		{"a new section", Op{Kind: Modify, XML: `<op_defaults><meta_attributes id="d"/></op_defaults>`}, "0.6.0",
			`<op_defaults><meta_attributes id="d"/></op_defaults>`},
		{"nothing new", Op{Kind: Modify, XML: `<resources><primitive id="r"/></resources>`}, "0.5.7", `<primitive id="r"/>`},
		{"create", Op{Kind: Create, Path: "//resources", XML: `<primitive id="s"/>`}, "0.6.0", `<primitive id="r"/><primitive id="s"/>`},
		{"replace a section", Op{Kind: Replace, XML: `<resources><group id="g"/></resources>`}, "0.6.0", `<resources><group id="g"/></resources>`},
		{"replace by path", Op{Kind: Replace, Path: "//primitive[@id='r']", XML: `<clone id="c"/>`}, "0.6.0", `<resources><clone id="c"/></resources>`},
		{"delete", Op{Kind: Delete, Path: "//primitive"}, "0.6.0", `<resources/>`},
		{"delete nothing", Op{Kind: Delete, Path: "//primitive[@id='zz']"}, "0.5.7", `<primitive id="r"/>`},
		{"delete status", Op{Kind: Delete, Path: "//node_state"}, "0.5.8", `<status/>`},
		{"replace all", Op{Kind: Replace, XML: `<cib epoch="5"><configuration><resources/></configuration><status><old/></status></cib>`},
			"0.6.0", `<status><node_state id="1" uname="n1"/></status>`},
		{"replace all, newer", Op{Kind: Replace, XML: `<cib epoch="50"><configuration><resources/></configuration></cib>`}, "0.50.0", `<resources/>`},
		{"patch", Op{Kind: Patch, XML: `<diff format="2"><change operation="delete" path="/cib/configuration/resources/primitive[@id='r']"/></diff>`},
			"0.6.0", `<resources/>`},
	}
	for _, c := range cases {
		t.Run(c.name, func(t *testing.T) {
			doc := mustParse(t, small)
			before := doc.Digest()
			got, err := ApplyBatch(doc, Batch{Ops: []Op{c.op}}, "Mon Nov 23 05:04:18 2026")
			if err != nil {
				t.Fatal(err)
			}
			if got.Version().String() != c.version {
				t.Errorf("version %s, want %s", got.Version(), c.version)
			}
			if text := flat(got); !strings.Contains(text, c.has) {
				t.Errorf("result does not contain %s:\n%s", c.has, text)
			}
			if doc.Digest() != before {
				t.Error("Apply modified its input")
			}
		})
	}
}

func flat(d *Document) string {
	var b strings.Builder
	for _, line := range strings.Split(string(d.Bytes()), "\n") {
		b.WriteString(strings.TrimSpace(line))
	}
	return b.String()
}

func TestApply_Errors(t *testing.T) {
	cases := []struct {
		name string
		r    Batch
		want error
	}{
		{"no such parent", Batch{Ops: []Op{{Kind: Create, Path: "//tags", XML: "<tag/>"}}}, ErrNotFound},
		{"exists", Batch{Ops: []Op{{Kind: Create, Path: "//resources", XML: `<primitive id="r"/>`}}}, ErrExists},
		{"older", Batch{Ops: []Op{{Kind: Replace, XML: `<cib epoch="4"><configuration/></cib>`}}}, ErrOlder},
		{"patch of another", Batch{Ops: []Op{{Kind: Patch, XML: `<diff format="2"><change operation="delete" path="/cib/nothing"/></diff>`}}}, ErrPatch},
		{"all or none", Batch{Ops: []Op{{Kind: Delete, Path: "//primitive"}, {Kind: Replace, Path: "//nothing", XML: "<a/>"}}}, ErrNotFound},
	}
	for _, c := range cases {
		doc := mustParse(t, small)
		if _, err := ApplyBatch(doc, c.r, ""); !errors.Is(err, c.want) {
			t.Errorf("%s: ApplyBatch() = %v, want %v", c.name, err, c.want)
		}
	}
	if _, err := ApplyBatch(mustParse(t, small), Batch{Ops: []Op{{Kind: Delete, Path: "//["}}}, ""); err == nil {
		t.Error("Apply accepted an invalid XPath")
	}
}

func TestXPath(t *testing.T) {
	doc := mustParse(t, `<cib><configuration><resources><group id="g"><primitive id="a"/><primitive id="b" class="ocf"/>`+
		`</group><primitive id="c"/></resources></configuration></cib>`)
	for expr, want := range map[string]string{
		"//primitive":                       "a b c",
		"//primitive[@class]":               "b",
		"//primitive/@id":                   "a b c",
		"//primitive/..":                    "- g",
		"//primitive[@id='c']|//group":      "g c",
		"/cib/configuration/resources/*[2]": "c",
		"//group/following-sibling::*":      "c",
		"//nothing":                         "",
	} {
		found, err := doc.XPath(expr)
		if err != nil {
			t.Errorf("%s: %v", expr, err)
			continue
		}
		var ids []string
		for _, e := range found {
			ids = append(ids, e.SelectAttrValue("id", "-"))
		}
		if got := strings.Join(ids, " "); got != want {
			t.Errorf("%s: %q, want %q", expr, got, want)
		}
	}
	for _, bad := range []string{"//[", "count(//primitive)"} {
		if _, err := doc.XPath(bad); err == nil {
			t.Errorf("XPath(%q) succeeded, want an error", bad)
		}
	}
}

func TestParse_RejectsInvalidInput(t *testing.T) {
	for _, text := range []string{"", "not xml", "<cib>", "<other/>", "<cib></cib><cib/>x<"} {
		if _, err := Parse([]byte(text)); err == nil {
			t.Errorf("Parse(%q) succeeded, want an error", text)
		}
	}
}

func FuzzParse(f *testing.F) {
	f.Add([]byte(small))
	f.Fuzz(func(t *testing.T, data []byte) {
		if d, err := Parse(data); err == nil {
			again, err := Parse(d.Bytes())
			if err != nil {
				t.Fatalf("the printed CIB cannot be parsed: %v\n%s", err, d.Bytes())
			}
			_ = again.Version()
		}
	})
}

// A CIB can grow up to the size limit but not beyond it, so the result of Apply can always be parsed.
func TestApply_EnforcesSizeLimit(t *testing.T) {
	doc := New("pacemaker-3.9", "3.16.1")
	text := strings.Repeat("x", 7<<20)
	for n := range 12 {
		op := Op{Kind: Modify, XML: fmt.Sprintf(`<nodes><node id="%d" uname="%s"/></nodes>`, n, text)}
		next, err := ApplyBatch(doc, Batch{Ops: []Op{op}}, "")
		if errors.Is(err, ErrTooLarge) {
			if n < 8 {
				t.Errorf("ErrTooLarge after %d nodes, want at least 8 to fit", n)
			}
			if _, err := Parse(doc.Bytes()); err != nil {
				t.Error(err)
			}
			return
		}
		if err != nil {
			t.Fatal(err)
		}
		doc = next
	}
	t.Error("Apply never returned ErrTooLarge")
}
