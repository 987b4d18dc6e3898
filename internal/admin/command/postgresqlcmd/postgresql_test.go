package postgresqlcmd_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"gpcs/internal/admin/command"
	"gpcs/internal/admin/command/commandtest"
	"gpcs/internal/admin/command/postgresqlcmd"
	"gpcs/internal/admin/command/resourcecmd"
	"gpcs/internal/admin/database"
	"gpcs/internal/admin/rollout"
	"gpcs/internal/admin/switchover"
	"gpcs/internal/agent/postgresql"
	"gpcs/internal/cib"
	"gpcs/internal/cib/model"
	"gpcs/internal/status/decisions"
)

// databaseCluster has a primary on n1 and a synchronous standby on n2. Each read of the CIB after a request runs the next of
// the agent's reactions.
type databaseCluster struct {
	*commandtest.Cluster
	requests  []string
	reactions []func()
}

func newDatabaseCluster(t *testing.T) *databaseCluster {
	c := &databaseCluster{Cluster: commandtest.NewCluster(t, `<primitive id="fence" class="stonith" type="fence_dummy"/>
<clone id="db-clone">`+commandtest.MetaXML("db-clone", "promotable=true")+`<primitive id="db" class="ocf" provider="gpcs" type="postgresql"><operations>
<op id="m1" name="monitor" interval="2s" role="Promoted"/><op id="m2" name="monitor" interval="3s" role="Unpromoted"/>
</operations></primitive></clone>`, "")}
	cib.ByID(c.Doc, "o1").CreateAttr("value", "true")
	cib.ByID(c.Doc, "o").AddChild(cib.NewElement("nvpair", "id", postgresql.RecordName("db"), "name", postgresql.RecordName("db"),
		"value", "primary=n1 standbys=n2 system=1 generation=4"))
	c.publish("n1", "state=primary", "1000")
	c.publish("n2", "state=streaming", "900")
	c.settle(t)
	return c
}

func (c *databaseCluster) settle(t *testing.T) {
	if _, err := c.WaitIdle(t.Context(), 0); err != nil {
		t.Fatal(err)
	}
}

func (c *databaseCluster) publish(node, status, score string) {
	decisions.NodeAttribute(node, postgresql.StatusAttribute("db"), status)(c.Doc, c.Clock())
	decisions.NodeAttribute(node, "master-db", score)(c.Doc, c.Clock())
}

// react makes the instance on a node take its request, and publish the statuses one after another.
func (c *databaseCluster) react(node, score string, statuses ...string) {
	for _, status := range statuses {
		c.reactions = append(c.reactions, func() {
			decisions.NodeAttribute(node, postgresql.RequestAttribute("db"), "")(c.Doc, c.Clock())
			c.publish(node, status, score)
		})
	}
}

func (c *databaseCluster) Rollout() (*rollout.Env, error) { return nil, errors.New("no token") }

func (c *databaseCluster) RequireWholeConfiguration(context.Context) error { return nil }

func (c *databaseCluster) SetTransientAttribute(_ context.Context, node *model.Node, name, value, _ string) error {
	c.requests = append(c.requests, node.Name+":"+value)
	decisions.NodeAttribute(node.Name, name, value)(c.Doc, c.Clock())
	return nil
}

func (c *databaseCluster) ReadCIB(ctx context.Context) (*cib.Document, error) {
	if len(c.requests) > 0 && len(c.reactions) > 0 {
		c.reactions[0]()
		c.reactions = c.reactions[1:]
	}
	return c.Cluster.ReadCIB(ctx)
}

func TestDatabaseCommands(t *testing.T) {
	withoutPrimary := func(t *testing.T, c *databaseCluster) {
		c.publish("n1", "", "-INFINITY")
		c.publish("n2", "state=waiting data=standby system=1 note=only n1 has them", "-INFINITY")
		c.settle(t)
	}
	for name, tc := range map[string]struct {
		request  command.Change
		prepare  func(*testing.T, *databaseCluster)
		requests string
		want     string // in the error, or in the output if it begins with "ok: "
	}{
		"restart of a standby": {postgresqlcmd.RestartDatabase{ID: "db", Node: "n2"}, func(_ *testing.T, c *databaseCluster) {
			c.react("n2", "900", "state=restarting busy=true", "state=connecting", "state=streaming")
		}, "n2:restart", "ok: Commits wait while the only synchronous standby"},
		"resource restart of the primary": {resourcecmd.RestartResource{ID: "db-clone", Node: "n1"}, func(_ *testing.T, c *databaseCluster) {
			c.react("n1", "1000", "state=primary busy=true", "state=primary")
		}, "n1:restart", "ok: The primary on n1 has restarted"},
		"restart refused by the agent": {postgresqlcmd.RestartDatabase{ID: "db", Node: "n1"}, func(_ *testing.T, c *databaseCluster) {
			c.react("n1", "1000", "state=primary busy=true", "state=primary note=syntax error")
		}, "n1:restart", "syntax error"},
		"restart ignored": {postgresqlcmd.RestartDatabase{ID: "db", Node: "n1"}, func(_ *testing.T, c *databaseCluster) {
			c.react("n1", "1000", "state=primary")
		}, "n1:restart", "did not confirm"},
		"restart of gpcsd during a restart": {postgresqlcmd.RestartDatabase{ID: "db", Node: "n2"}, func(_ *testing.T, c *databaseCluster) {
			var whole *cib.Document
			c.react("n2", "900", "state=restarting busy=true")
			c.reactions = append(c.reactions, func() {
				whole = c.Doc.Copy()
				for _, state := range cib.NodeStates(c.Doc) {
					state.RemoveChild(state.SelectElement("lrm"))
				}
			}, func() { c.Doc = whole })
			c.react("n2", "900", "state=streaming")
		}, "n2:restart", "ok: has restarted"},
		"rolling restart for a new port": {postgresqlcmd.RestartDatabase{ID: "db"}, func(_ *testing.T, c *databaseCluster) {
			c.publish("n1", postgresql.Status{State: postgresql.Primary, NeedsRestart: true}.String(), "1000")
			moved := postgresql.Status{State: postgresql.Streaming, IsUnready: true, IsAdvice: true, NoteKind: postgresql.OtherPort, Note: "PostgreSQL listens on port 5433"}
			c.react("n2", "50", "state=restarting busy=true", moved.String(), moved.String())
			c.react("n1", "1000", "state=primary busy=true", "state=primary")
			c.react("n2", "900", "state=streaming")
		}, "n2:restart n1:restart", "ok: The port has changed"},
		"restart not taken": {postgresqlcmd.RestartDatabase{ID: "db", Node: "n1", Timeout: time.Second}, nil, "n1:restart n1:", "withdrawn"},
		"rolling restart during a copy": {postgresqlcmd.RestartDatabase{ID: "db"}, func(_ *testing.T, c *databaseCluster) {
			c.publish("n2", "state=copying progress=40", "-INFINITY")
		}, "", "n2 is copying (40%)"},
		"unknown resource":            {postgresqlcmd.RestartDatabase{ID: "fence"}, nil, "", "Use db"},
		"rebuild of the primary":      {postgresqlcmd.RebuildStandby{ID: "db", Node: "n1"}, nil, "", "n1 is the primary"},
		"rebuild without a primary":   {postgresqlcmd.RebuildStandby{ID: "db", Node: "n2"}, withoutPrimary, "", "no primary to copy from"},
		"rebuild of the only standby": {postgresqlcmd.RebuildStandby{ID: "db", Node: "n2"}, nil, "", "errors have occurred"},
		"rebuild during a copy": {postgresqlcmd.RebuildStandby{ID: "db", Node: "n2"}, func(_ *testing.T, c *databaseCluster) {
			c.publish("n2", "state=copying progress=40", "-INFINITY")
		}, "", "already copying"},
		"rebuild that gets stuck": {postgresqlcmd.RebuildStandby{ID: "db", Node: "n2", Force: true}, func(_ *testing.T, c *databaseCluster) {
			c.react("n2", "-INFINITY", "state=copying busy=true", "state=stuck note=disk full")
		}, "n2:rebuild", "stuck: disk full"},
		"rebuild that fails": {postgresqlcmd.RebuildStandby{ID: "db", Node: "n2", Force: true}, func(_ *testing.T, c *databaseCluster) {
			c.react("n2", "900", "state=copying busy=true request=1", "state=streaming request=1 request-error=has+tablespaces")
		}, "n2:rebuild", "has tablespaces"},
		"rebuild that is killed": {postgresqlcmd.RebuildStandby{ID: "db", Node: "n2", Force: true}, func(_ *testing.T, c *databaseCluster) {
			c.react("n2", "900", "state=copying busy=true request=1", "state=streaming request=1")
		}, "n2:rebuild", "was interrupted"},
		"restart between two polls": {postgresqlcmd.RestartDatabase{ID: "db", Node: "n1"}, func(_ *testing.T, c *databaseCluster) {
			c.react("n1", "1000", "state=primary request=1 request-done=true note=unrelated")
		}, "n1:restart", "ok: has restarted"},
		"promotion next to a primary": {postgresqlcmd.ForcePromotion{ID: "db", Node: "n2", AcceptDataLoss: true}, nil, "", "n1 is the primary"},
		"promotion without consent":   {postgresqlcmd.ForcePromotion{ID: "db", Node: "n2"}, withoutPrimary, "", "only n1 has them"},
		"promotion that is not taken": {postgresqlcmd.ForcePromotion{ID: "db", Node: "n2", AcceptDataLoss: true, Timeout: time.Second},
			withoutPrimary, "n2:promote-4 n2:", "withdrawn"},
	} {
		synctest.Test(t, func(t *testing.T) {
			c := newDatabaseCluster(t)
			if tc.prepare != nil {
				tc.prepare(t, c)
			}
			err := tc.request.Run(t.Context(), c)
			got := fmt.Sprint(err)
			want, succeeds := strings.CutPrefix(tc.want, "ok: ")
			if succeeds {
				got = c.Output.String()
			}
			if requests := strings.Join(c.requests, " "); (err == nil) != succeeds || !strings.Contains(got, want) || requests != tc.requests || c.Writes > 0 {
				t.Errorf("%s: Run() = %v with the requests %q, %d edits and the output %q, want %q with the requests %q",
					name, err, requests, c.Writes, c.Output.String(), tc.want, tc.requests)
			}
		})
	}
}

func TestDatabase_SwitchoverAndJobsHeedTheStandby(t *testing.T) {
	for _, tc := range []struct {
		status, score, node, refusal string
		isAwaited                    bool
	}{
		{"state=streaming", "900", "", "", false},
		{"state=streaming lag-mb=64", "100", "", "at least 64MB of WAL", false},
		{"state=streaming lag-mb=64", "100", "n2", "", false},
		{"state=streaming low-space=true", "50", "", "almost full", false},
		{"state=connecting", "100", "n2", "does not stream", true},
		{"state=streaming", "-INFINITY", "", "not in the synchronous set", true},
	} {
		c := newDatabaseCluster(t)
		c.publish("n2", tc.status, tc.score)
		plan, err := switchover.Prepare(c.Doc, "db", tc.node, c.Clock())
		if (err != nil) != (tc.refusal != "") || !strings.Contains(fmt.Sprint(err), tc.refusal) {
			t.Errorf("%+v: Prepare() = %v", tc, err)
		} else if err == nil && (len(plan.Warnings()) > 0) != (tc.score == "100") {
			t.Errorf("%+v: Warnings() = %q, want one only for a lagging target", tc, plan.Warnings())
		}
		now, _ := command.Observe(t.Context(), c) // Prepare has unpacked the same CIB
		if got := database.Awaited(now.Cluster, func(string) bool { return true }); (got != "") != tc.isAwaited {
			t.Errorf("%+v: Awaited() = %q", tc, got)
		}
	}
}

func TestMovedPrimaries(t *testing.T) {
	for _, tc := range []struct {
		standby []string
		want    int
	}{{[]string{"n1"}, 1}, {[]string{"n2"}, 0}, {[]string{"n1", "n2"}, 0}} {
		c := newDatabaseCluster(t)
		after := c.Doc.Copy()
		for _, node := range tc.standby {
			decisions.NodeAttribute(node, "standby", "on")(after, c.Clock())
		}
		if got := database.MovedPrimaries(c.Doc, after, c.Clock().Unix()); len(got) != tc.want {
			t.Errorf("with %v in standby, MovedPrimaries() has %d databases, want %d", tc.standby, len(got), tc.want)
		}
	}
}

func TestDelayedStarts(t *testing.T) {
	c := newDatabaseCluster(t)
	withStandby, empty := c.Doc.Copy(), cib.New("pacemaker-3.9", "3.16.2")
	decisions.NodeAttribute("n2", "standby", "on")(withStandby, c.Clock())
	for name, tc := range map[string]struct {
		before, after *cib.Document
		want          int
	}{"all nodes can start": {empty, c.Doc, 0}, "one is in standby": {empty, withStandby, 1}, "it is not new": {c.Doc, withStandby, 0}} {
		if got := database.DelayedStarts(tc.before, tc.after, c.Clock().Unix()); len(got) != tc.want {
			t.Errorf("%s: got %q, want %d warnings", name, got, tc.want)
		}
	}
}
