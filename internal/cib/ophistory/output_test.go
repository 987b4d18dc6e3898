package ophistory_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"gpcs/internal/cib"
	"gpcs/internal/cib/agentoutput"
	"gpcs/internal/cib/cibacl"
	"gpcs/internal/cib/graph"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/cib/txn"
)

func TestOutputLines_BoundsAndEscapes(t *testing.T) {
	for text, want := range map[string][]string{
		"\n \n":                               nil,
		"a\r\n\na\nocf-exit-reason:b":         {"a", "b"},
		"\x1b[2Jx\ry\t\x00\xff\uffff\u202e<&": {`\u001b[2Jx\ry \u0000??\u202e<&`},
		"x" + strings.Repeat("é", 400):        {"x" + strings.Repeat("é", 149) + "..."},
		"old\n" + strings.Repeat("a\nb\n", 6): slices.Repeat([]string{"a", "b"}, 6),
	} {
		if got := ophistory.OutputLines(text); !slices.Equal(got, want) {
			t.Errorf("OutputLines(%q) = %q, want %q", text, got, want)
		}
	}
}

// outputCluster is a CIB with one node, to which a test adds failures and their output.
type outputCluster struct {
	t   *testing.T
	doc *cib.Document
}

var outputNode = ophistory.Node{ID: "1", Name: "n1"}

func newOutputCluster(t *testing.T, permissions string) *outputCluster {
	doc, err := cib.Parse([]byte(`<cib admin_epoch="0" epoch="1" num_updates="0" validate-with="pacemaker-3.9"><configuration><crm_config/><nodes/>
		<resources><primitive id="db" class="ocf" provider="test" type="db"><instance_attributes id="db-params"/></primitive></resources><constraints/>
		<acls><acl_role id="r">` + permissions + `</acl_role><acl_target id="alice"><role id="r"/></acl_target></acls></configuration><status/></cib>`))
	if err != nil {
		t.Fatal(err)
	}
	return &outputCluster{t, doc}
}

func (c *outputCluster) apply(ops []cib.Op) error {
	doc, err := txn.Apply(c.doc, txn.Request{Ops: ops}, "")
	if err == nil {
		c.doc, err = cib.Parse(doc.Bytes())
	}
	return err
}

// fail records a failed start, and its output if there is any.
func (c *outputCluster) fail(rsc string, callID int, lines ...string) ophistory.Result {
	c.t.Helper()
	r := ophistory.Result{CallID: callID, RunAt: 100, Outcome: ophistory.Outcome{RC: ophistory.RCError}, Op: ophistory.Op{Operation: ophistory.Start,
		Rsc: graph.Resource{ID: rsc, Class: "ocf", Provider: "test", Type: "db"}, TransitionKey: "1:1:0:00000000-0000-0000-0000-000000000001"}}
	if err := c.apply(ophistory.Changes(c.doc, outputNode, r, ophistory.Agent{}, 100)); err != nil {
		c.t.Fatal(err)
	}
	if err := c.apply(ophistory.OutputChanges(c.doc, outputNode, r, lines)); err != nil {
		c.t.Fatal(err)
	}
	return r
}

func storedOutput(doc *cib.Document, rsc string) []string {
	return agentoutput.Read(doc.Root().FindElement("//lrm_rsc_op[@id='" + rsc + "_last_failure_0']"))
}

func TestOutputChanges_BelongToOneFailure(t *testing.T) {
	c, want := newOutputCluster(t, ""), []string{`a "<b>"`, "c"}
	first := c.fail("db", 1, want...)
	if got := storedOutput(c.doc, "db"); !slices.Equal(got, want) {
		t.Errorf("output = %q, want %q", got, want)
	}
	second := c.fail("db", 2)
	if got := storedOutput(c.doc, "db"); got != nil {
		t.Errorf("output of a later, silent failure = %q, want none", got)
	}
	if c.apply(ophistory.OutputChanges(c.doc, outputNode, first, want)) == nil {
		t.Error("late output was attached to a later failure")
	}
	if err := c.apply([]cib.Op{{Kind: cib.Delete, Path: cib.HistoryPath("1", "db")}}); err != nil {
		t.Fatal(err)
	}
	if c.apply(ophistory.OutputChanges(c.doc, outputNode, second, want)) == nil {
		t.Error("late output was accepted after a cleanup")
	}
}

func TestOutputChanges_LimitPerNode(t *testing.T) {
	c := newOutputCluster(t, "")
	for n := range 52 {
		c.fail(fmt.Sprint("r", n), n+1, "text")
	}
	c.fail("r0", 100, "newer")
	if count, got := agentoutput.Count(cib.NodeState(c.doc, "1"), ""), storedOutput(c.doc, "r0"); count != 50 || !slices.Equal(got, []string{"newer"}) {
		t.Errorf("%d outputs, r0 has %q; want 50 and the newer output", count, got)
	}
}

func TestFailureOutput_RequiresReadableResource(t *testing.T) {
	const all, status = `<acl_permission id="a" kind="read" xpath="/cib"/>`, `<acl_permission id="s" kind="read" xpath="//status"/>`
	for permissions, want := range map[string]bool{
		all:    true,
		status: false,
		status + `<acl_permission id="p" kind="read" reference="db"/>`:        true,
		status + `<acl_permission id="p" kind="read" xpath="//gpcs_output"/>`: false,
		all + `<acl_permission id="p" kind="deny" reference="db"/>`:           false,
		all + `<acl_permission id="p" kind="deny" reference="db-params"/>`:    false,
	} {
		c := newOutputCluster(t, permissions)
		c.fail("db", 1, "confidential")
		visible, err := cibacl.Readable(c.doc, &cibacl.Caller{User: "alice"})
		if err != nil {
			t.Fatal(err)
		}
		if got := strings.Contains(string(visible.Bytes()), "confidential"); got != want {
			t.Errorf("%s: output visible = %v, want %v", permissions, got, want)
		}
	}
}
