package commandtest

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"gpcs/internal/admin/command"
	"gpcs/internal/api"
	"gpcs/internal/base/report"
	"gpcs/internal/cib"
	"gpcs/internal/cib/cibacl"
	"gpcs/internal/engine/sched"
	"gpcs/internal/engine/simulate"
)

// Cluster is an Env with two nodes. It runs the scheduler's actions on its CIB while an operation waits.
type Cluster struct {
	command.Env
	Doc     *cib.Document
	Failing []simulate.Spec
	Denied  bool // CheckEdit fails
	Writes  int
	Output  strings.Builder
}

// Dummy returns the XML of a Dummy primitive. Each meta attribute has the form name=value.
func Dummy(id string, meta ...string) string {
	return fmt.Sprintf(`<primitive id="%s" class="ocf" provider="heartbeat" type="Dummy">%s</primitive>`, id, MetaXML(id, meta...))
}

// MetaXML returns the XML of a set of meta attributes. Each pair has the form name=value.
func MetaXML(id string, pairs ...string) string {
	text := `<meta_attributes id="` + id + `-meta">`
	for _, pair := range pairs {
		name, value, _ := strings.Cut(pair, "=")
		text += fmt.Sprintf(`<nvpair id="%s-%s" name="%[2]s" value="%s"/>`, id, name, value)
	}
	return text + `</meta_attributes>`
}

// Location returns the XML of a location constraint.
func Location(id, node, score string) string {
	return fmt.Sprintf(`<rsc_location id="%s-%s" rsc="%[1]s" node="%[2]s" score="%s"/>`, id, node, score)
}

// NewCluster returns an idle cluster with the given XML in its resources and constraints sections.
func NewCluster(t *testing.T, resources, constraints string) *Cluster {
	t.Helper()
	const state = `<node_state id="%d" uname="n%[1]d" in_ccm="true" crmd="online" join="member" expected="member">
<transient_attributes id="%[1]d"><instance_attributes id="s%[1]d"><nvpair id="s%[1]d-db" name="master-db" value="%[1]d"/>
</instance_attributes></transient_attributes></node_state>`
	doc, err := cib.Parse([]byte(`<cib validate-with="pacemaker-3.9" have-quorum="1" dc-uuid="1"><configuration><crm_config>
<cluster_property_set id="o"><nvpair id="o1" name="stonith-enabled" value="false"/></cluster_property_set></crm_config>
<nodes><node id="1" uname="n1"/><node id="2" uname="n2"/></nodes><resources>` + resources + `</resources><constraints>` + constraints +
		`</constraints></configuration><status>` + fmt.Sprintf(state, 1) + fmt.Sprintf(state, 2) + `</status></cib>`))
	if err != nil {
		t.Fatal(err)
	}
	c := &Cluster{Doc: doc}
	if _, err := c.WaitIdle(t.Context(), 0); err != nil {
		t.Fatal(err)
	}
	return c
}

func (c *Cluster) Clock() time.Time { return time.Unix(1_790_000_000, 0) }

func (c *Cluster) Offline() bool { return false }

func (c *Cluster) DryRun() bool { return false }

func (c *Cluster) DryRunOnFile() bool { return false }

func (c *Cluster) ChangeSummary() string { return fmt.Sprintf("%d writes.", c.Writes) }

func (c *Cluster) ReadCIB(context.Context) (*cib.Document, error) { return c.Doc.Copy(), nil }

func (c *Cluster) LocalState(context.Context) (api.State, error) {
	return api.State{}, nil
}

func (c *Cluster) Report(reports ...report.Report) {
	for _, r := range reports {
		fmt.Fprintln(&c.Output, r.String())
	}
}

func (c *Cluster) Conclude(reports report.List) error {
	c.Report(reports...)
	if reports.Failed() {
		return errors.New("errors have occurred")
	}
	return nil
}

func (c *Cluster) CheckEdit(context.Context, command.Edit) error {
	if c.Denied {
		return cibacl.ErrDenied
	}
	return nil
}

func (c *Cluster) EditCIB(_ context.Context, edit command.Edit) error {
	doc := c.Doc.Copy()
	if err := c.Conclude(edit(doc)); err != nil {
		return err
	}
	c.Doc = doc
	c.Writes++
	return nil
}

func (c *Cluster) Temporarily(ctx context.Context, set, unset command.Edit, during func()) error {
	if err := c.EditCIB(ctx, set); err != nil {
		return err
	}
	during()
	return c.EditCIB(ctx, unset)
}

func (c *Cluster) WaitIdle(context.Context, time.Duration) (bool, error) {
	for range 10 {
		r, err := sched.Schedule(c.Doc, sched.Options{Now: c.Clock().Unix()})
		if err != nil {
			return false, err
		}
		simulate.RunFailing(c.Doc, r.Graph, func(id string) bool { return r.Cluster.Named(id) != nil }, c.Clock().Unix(), c.Failing)
		for _, pair := range c.Doc.Root().FindElements("//transient_attributes//nvpair") {
			if strings.HasPrefix(cib.Value(pair, "name"), "fail-count-") {
				pair.CreateAttr("value", "INFINITY") // as after a real start or stop
			}
		}
	}
	return true, nil
}

// Placement returns "a@n1 b@n2" for the running instances once the cluster is idle.
func (c *Cluster) Placement(t *testing.T) string {
	t.Helper()
	s, err := command.Wait{}.Settle(t.Context(), c)
	if err != nil {
		t.Fatal(err)
	}
	var list []string
	for _, i := range s.Running("") {
		list = append(list, i.Primitive+"@"+i.Node)
	}
	slices.Sort(list)
	return strings.Join(list, " ")
}
