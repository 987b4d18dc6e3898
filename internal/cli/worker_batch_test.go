package cli

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"gpcs/internal/admin/command"
	"gpcs/internal/admin/command/accesscmd"
	"gpcs/internal/admin/command/configcmd"
	"gpcs/internal/admin/command/constraintcmd"
	"gpcs/internal/admin/command/resourcecmd"
	"gpcs/internal/admin/command/stonithcmd"
	"gpcs/internal/admin/constraint"
	"gpcs/internal/admin/resource"
	"gpcs/internal/api"
	"gpcs/internal/cib"
	"gpcs/internal/cib/cibacl"
	"gpcs/internal/cib/edit"
	"gpcs/internal/cib/unconfirmed"
)

func batchOf(changes ...command.Change) command.Batch {
	var batch command.Batch
	for _, change := range changes {
		batch.Steps = append(batch.Steps, command.BatchStep{Name: "step", Change: change})
	}
	return batch
}

func createDummy(id string, attributes ...edit.Pair) resourcecmd.CreateResource {
	return resourcecmd.CreateResource{AgentName: "ocf:pacemaker:Dummy", Resource: resource.New{ID: id, Attributes: attributes}}
}

func TestWorker_BatchIsOneChange(t *testing.T) {
	d := startCIBDaemon(t)
	batch := batchOf(createDummy("a", edit.Pair{Name: "passwd", Value: "Tulip-4711"}), createDummy("b"),
		constraintcmd.AddColocation{Colocation: constraint.NewColocation{Resource: "a", With: "b", Score: "INFINITY"}})
	plan := d.runWorker(t, command.Job{Request: batch, Preview: true}).Plan
	if len(plan.Errors) > 0 || len(plan.Commands) != 3 || !plan.Commands[0].HasSecret || plan.Commands[1].HasSecret || len(plan.Created) != 2 || d.requests > 0 {
		t.Fatalf("plan = %+v after %d writes, want three commands, of which the first has a secret, two new resources and no write", plan, d.requests)
	}
	d.rivalBefore = []int{1}
	result := d.runWorker(t, command.Job{Request: batch, ConfirmWithin: time.Minute})
	const want = "pcs resource create a ocf:pacemaker:Dummy passwd=****** && pcs resource create b ocf:pacemaker:Dummy && pcs constraint colocation add a with b"
	if result.Reports.Failed() || len(d.commands) != 1 || !strings.HasPrefix(d.commands[0], want) || plan.Line != d.commands[0] {
		t.Fatalf("reports %v, changes %q, planned as %q; want one change %q", result.Reports, d.commands, plan.Line, want)
	}
	if text := string(d.doc.Bytes()); !strings.Contains(text, "Tulip-4711") || !strings.Contains(text, "rsc_colocation") {
		t.Errorf("the CIB lacks the password or the constraint:\n%s", text)
	}
	if u := unconfirmed.Read(d.doc); u == nil || u.Within != time.Minute || u.Command != plan.Line {
		t.Errorf("unconfirmed change = %+v, want the batch with one minute", u)
	}
}

func TestWorker_BatchChangesTheTargetOfACheckInSteps(t *testing.T) {
	d := startCIBDaemon(t)
	create := resourcecmd.CreateResource{AgentName: "ocf:gpcs:check",
		Resource: resource.New{ID: "check", Attributes: edit.Pairs{{Name: "tcp", Value: "127.0.0.1:80"}}}}
	add := resourcecmd.UpdateResource{ID: "check", Attributes: edit.Pairs{{Name: "command", Value: "true"}}}
	remove := resourcecmd.UpdateResource{ID: "check", Attributes: edit.Pairs{{Name: "tcp"}}}
	if reports := d.runWorker(t, command.Job{Request: batchOf(create, add)}).Reports; !reports.Failed() ||
		!strings.Contains(reports[len(reports)-1].Text, "exactly one") {
		t.Errorf("reports of a batch that leaves two targets = %v, want an error", reports)
	}
	if reports := d.runWorker(t, command.Job{Request: batchOf(create, add, remove)}).Reports; reports.Failed() {
		t.Errorf("reports of a batch that leaves one target = %v, want no error", reports)
	}
}

func TestWorker_BatchWithFailingStepChangesNothing(t *testing.T) {
	const active = `<status><node_state id="1" uname="n1" in_ccm="true" crmd="online" join="member" expected="member"><lrm id="1"><lrm_resources>
<lrm_resource id="inner" class="ocf" provider="pacemaker" type="Dummy"><lrm_rsc_op id="inner_last_0" operation="start" call-id="1" rc-code="0"
op-status="0" interval="0" transition-key="1:1:0:x" transition-magic="0:0;1:1:0:x"/></lrm_resource></lrm_resources></lrm></node_state></status>`
	for want, step := range map[string]command.Change{
		"'a' already exists":             createDummy("a"),
		"has to wait for the cluster":    resourcecmd.EnableResources{IDs: []string{"a"}, Wait: command.Wait{Enabled: true}},
		"has to stop before it is delet": resourcecmd.DeleteResources{IDs: []string{"inner"}},
		"more than edit":                 stonithcmd.FenceNode{Node: "n1"},
	} {
		d := startCIBDaemon(t)
		var err error
		if d.doc, err = cib.Parse([]byte(strings.Replace(workerCIB, "<status/>", active, 1))); err != nil {
			t.Fatal(err)
		}
		noFencing := configcmd.SetProperties{Values: edit.Pairs{{Name: "stonith-enabled", Value: "false"}}, Force: true}
		batch := batchOf(noFencing, createDummy("a"), step, setRack)
		reports := d.runWorker(t, command.Job{Request: batch}).Reports
		last := reports[len(reports)-1]
		if !reports.Failed() || !strings.HasPrefix(last.Text, "Step 3 (step): ") || !strings.Contains(last.Text, want) || d.requests > 0 {
			t.Errorf("%T: reports %v after %d writes, want an error for step 3 with %q and no write", step, reports, d.requests, want)
		}
		if plan := d.runWorker(t, command.Job{Request: batch, Preview: true}).Plan; len(plan.Errors) != 1 || plan.Errors[0].Text != last.Text {
			t.Errorf("%T: the plan has the errors %v, want %q", step, plan.Errors, last.Text)
		}
	}
}

// createLock installs an agent whose parameter "digits" is private, and returns a request that creates the resource "a"
// with that agent.
func (d *cibDaemon) createLock(t *testing.T, value string) resourcecmd.CreateResource {
	t.Helper()
	agent := filepath.Join(string(d.env.Root), "usr/lib/ocf/resource.d/test/Lock")
	const script = `#!/bin/sh
echo '<resource-agent name="Lock"><version>1.1</version><parameters><parameter name="digits" private="1"><content type="string"/></parameter></parameters>
<actions><action name="start" timeout="20s"/></actions></resource-agent>'`
	if err := os.MkdirAll(filepath.Dir(agent), 0o755); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(agent, []byte(script), 0o755); err != nil {
		t.Fatal(err)
	}
	create := createDummy("a", edit.Pair{Name: "digits", Value: value})
	create.AgentName = "ocf:test:Lock"
	return create
}

// A secret must be masked even if a later step replaces it, and even if only the agent's metadata marks it as secret.
func TestWorker_BatchMasksReplacedPrivateParameter(t *testing.T) {
	d := startCIBDaemon(t)
	create := d.createLock(t, "918273")
	result := d.runWorker(t, command.Job{Request: batchOf(create, resourcecmd.UpdateResource{ID: "a", Attributes: edit.Pairs{{Name: "digits", Value: "55"}}})})
	if len(d.commands) != 1 || strings.Count(d.commands[0], "digits=******") != 2 {
		t.Errorf("reports %v, changes %q; want one change with both values masked", result.Reports, d.commands)
	}
}

// amy may edit the ACLs and the properties, and all resources except "c".
const amysACLs = `<crm_config><cluster_property_set id="cib-bootstrap-options"><nvpair id="acl" name="enable-acl" value="true"/>
</cluster_property_set></crm_config><acls><acl_target id="amy"><role id="admin"/><role id="hands-off"/></acl_target>
<acl_role id="admin"><acl_permission id="all" kind="write" xpath="/cib"/></acl_role>
<acl_role id="hands-off"><acl_permission id="only-read" kind="read" reference="c"/></acl_role></acls>`

func TestWorker_BatchStepCannotLiftACLs(t *testing.T) {
	t.Setenv(api.EnvUser, "amy")
	setMeta := func(id, value string) command.Change {
		return resourcecmd.SetMeta{ID: id, Meta: edit.Pairs{{Name: "priority", Value: value}}}
	}
	disableACLs := configcmd.SetProperties{Values: edit.Pairs{{Name: "enable-acl", Value: "false"}}}
	for _, test := range []struct {
		name    string
		steps   []command.Change
		allowed bool
	}{
		{"permitted steps", []command.Change{createDummy("a"), setMeta("a", "1"), accesscmd.DeleteRole{ID: "hands-off"}, disableACLs}, true},
		{"after disabling the ACLs", []command.Change{disableACLs, setMeta("c", "1")}, false},
		{"after deleting the role", []command.Change{accesscmd.DeleteRole{ID: "hands-off"}, setMeta("c", "1")}, false},
		{"reverted by a later step", []command.Change{createDummy("a"), setMeta("c", "1"), setMeta("c", "")}, false},
	} {
		d := startCIBDaemon(t)
		var err error
		if d.doc, err = cib.Parse([]byte(strings.Replace(workerCIB, "<crm_config/>", amysACLs, 1))); err != nil {
			t.Fatal(err)
		}
		d.as = &cibacl.Caller{User: "amy"}
		batch := batchOf(test.steps...)
		batch.CheckEachStep = true
		reports := d.runWorker(t, command.Job{Request: batch}).Reports
		if test.allowed {
			if reports.Failed() || len(d.commands) != 1 {
				t.Errorf("%s: reports %v and changes %q, want one change", test.name, reports, d.commands)
			}
			continue
		}
		if text := fmt.Sprint(reports); len(d.commands) > 0 || !strings.Contains(text, "Step 2 (step): ") || !strings.Contains(text, cibacl.ErrDenied.Error()) {
			t.Errorf("%s: reports %v and changes %q, want step 2 denied and no change", test.name, reports, d.commands)
		}
	}
}
