package controller

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"gpcs/internal/cib"
	"gpcs/internal/cib/txn"
)

const withHistory = `<cib><configuration><resources>
  <group id="g"><primitive id="a"/><primitive id="b"/></group><clone id="c"><primitive id="d"/></clone></resources></configuration>
  <status>
    <node_state id="1" uname="n1"><transient_attributes id="1"><instance_attributes id="status-1">
      <nvpair id="x" name="fail-count-a#monitor_10000" value="1"/></instance_attributes></transient_attributes>
      <lrm><lrm_resources>
        <lrm_resource id="a"><lrm_rsc_op id="a_last_0" operation="start" interval="0"/><lrm_rsc_op id="a_last_failure_0" operation="monitor" interval="10000"/></lrm_resource>
        <lrm_resource id="b"><lrm_rsc_op id="b_last_0" operation="start" interval="0"/>
          <lrm_rsc_op id="b_last_failure_0" operation="monitor" interval="0" op-status="0" rc-code="0"/></lrm_resource>
      </lrm_resources></lrm></node_state>
    <node_state id="2" uname="n2"><lrm><lrm_resources>
        <lrm_resource id="a"><lrm_rsc_op id="a_last_0" operation="monitor" interval="0"/></lrm_resource>
        <lrm_resource id="d:1"><lrm_rsc_op id="d_last_0" operation="start" interval="0"/></lrm_resource>
        <lrm_resource id="w-podman-0"><lrm_rsc_op id="w-podman-0_last_0" operation="stop" interval="0"/></lrm_resource>
      </lrm_resources></lrm></node_state>
  </status></cib>`

func TestForget(t *testing.T) {
	doc, err := cib.Parse([]byte(withHistory))
	if err != nil {
		t.Fatal(err)
	}
	for name, c := range map[string]struct {
		r    Refresh
		want string
	}{
		"all":                           {Refresh{}, "[a@n1 b@n1 a@n2 d:1@n2 w-podman-0@n2]"},
		"failures only":                 {Refresh{Failed: true}, "[a@n1]"},
		"a primitive":                   {Refresh{Resource: "a"}, "[a@n1 a@n2]"},
		"a group":                       {Refresh{Resource: "g", Node: "n1"}, "[a@n1 b@n1]"},
		"a clone":                       {Refresh{Resource: "c"}, "[d:1@n2]"},
		"a node":                        {Refresh{Node: "n2"}, "[a@n2 d:1@n2 w-podman-0@n2]"},
		"a bundle's container":          {Refresh{Resource: "w-podman-0"}, "[w-podman-0@n2]"},
		"an operation":                  {Refresh{Operation: "monitor", Interval: "10000", Failed: true}, "[a@n1]"},
		"an operation without failures": {Refresh{Operation: "start", Failed: true}, "[]"},
		"an operation, failed or not":   {Refresh{Operation: "start"}, "[a@n1 b@n1 d:1@n2]"},
	} {
		gone, ops, err := Forget(doc, 0, c.r)
		if err != nil {
			t.Fatalf("%s: Forget() failed: %v", name, err)
		}
		var got []string
		for _, g := range gone {
			got = append(got, g.Resource+"@"+g.Node)
		}
		if fmt.Sprint(got) != c.want {
			t.Errorf("%s: Forget() = %v, want %s", name, got, c.want)
		}
		if next, err := txn.Apply(doc, txn.Request{Ops: ops}, ""); err != nil {
			t.Errorf("%s: applying the operations failed: %v", name, err)
		} else if left, _, _ := Forget(next, 0, c.r); len(left) > 0 {
			t.Errorf("%s: a second Forget() = %v, want none", name, left)
		}
	}
	for _, r := range []Refresh{{Resource: "nosuch"}, {Node: "nosuch"}} {
		if _, _, err := Forget(doc, 0, r); !errors.Is(err, cib.ErrNotFound) {
			t.Errorf("Forget(%+v) = %v, want ErrNotFound", r, err)
		}
	}
}

func TestForget_KeepsFailCountsOfOtherOperations(t *testing.T) {
	const count = `<nvpair id="x" name="fail-count-a#monitor_10000" value="1"/>`
	doc, err := cib.Parse([]byte(strings.Replace(withHistory, count, count+`
		<nvpair id="y" name="fail-count-a#monitor_1000" value="1"/><nvpair id="z" name="last-failure-a#monitor_1000" value="5"/>
		<nvpair id="s" name="fail-count-a#start_0" value="1"/>`, 1)))
	if err != nil {
		t.Fatal(err)
	}
	for r, want := range map[Refresh]string{
		{Failed: true, Operation: "monitor", Interval: "1000"}: "[x s]",
		{Failed: true, Operation: "monitor", Interval: "100"}:  "[x y z s]",
		{Failed: true, Operation: "monitor"}:                   "[s]",
		{Failed: true}:                                         "[]",
	} {
		_, ops, err := Forget(doc, 0, r)
		if err != nil {
			t.Fatalf("Forget(%+v) failed: %v", r, err)
		}
		next, err := txn.Apply(doc, txn.Request{Ops: ops}, "")
		if err != nil {
			t.Fatalf("Forget(%+v): applying the operations failed: %v", r, err)
		}
		var left []string
		for _, attribute := range cib.Transient(cib.NodeStates(next)[0]) {
			left = append(left, cib.ID(attribute))
		}
		if fmt.Sprint(left) != want {
			t.Errorf("Forget(%+v) left the attributes %v, want %s", r, left, want)
		}
	}
}
