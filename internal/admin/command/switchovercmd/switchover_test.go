package switchovercmd

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"gpcs/internal/admin/command"
	"gpcs/internal/admin/command/commandtest"
	"gpcs/internal/admin/switchover"
	"gpcs/internal/base/paths"
)

// reactingCluster is a Cluster that runs its actions after each edit. Its promotion scores never change.
type reactingCluster struct {
	*commandtest.Cluster
	root paths.Root
}

func (c reactingCluster) RootDir() paths.Root                             { return c.root }
func (c reactingCluster) DryRunOnFile() bool                              { return false }
func (c reactingCluster) RequireWholeConfiguration(context.Context) error { return nil }

func (c reactingCluster) EditCIB(ctx context.Context, edit command.Edit) error {
	if err := c.Cluster.EditCIB(ctx, edit); err != nil {
		return err
	}
	_, err := c.WaitIdle(ctx, 0)
	return err
}

func TestSwitchOver_ReportsItsOutcome(t *testing.T) {
	promotable := `<clone id="c">` + commandtest.MetaXML("c", "promotable=true") +
		`<primitive id="db" class="ocf" provider="pacemaker" type="Stateful"/></clone>`
	group := `<group id="c">` + commandtest.MetaXML("c", "resource-stickiness=100") + commandtest.Dummy("a") + commandtest.Dummy("b") + `</group>`
	for name, c := range map[string]struct {
		resources              string
		interrupted            bool
		want                   string
		fails, keepsConstraint bool
	}{
		"group without a history": {resources: group, want: "'c' is running on n2\nThe outage was not measured"},
		"agent keeps its scores":  {resources: promotable, want: "there is a second outage", fails: true, keepsConstraint: true},
		"interrupted": {resources: promotable, interrupted: true, want: "interrupted\nThe switchover of 'c' continues",
			fails: true, keepsConstraint: true},
	} {
		t.Run(name, func(t *testing.T) {
			cluster := reactingCluster{commandtest.NewCluster(t, c.resources, ""), paths.Root(t.TempDir())}
			ctx, cancel := context.WithCancel(t.Context())
			defer cancel()
			if c.interrupted {
				cancel()
			}
			err := SwitchOver{Resource: "c", Timeout: time.Nanosecond}.Run(ctx, cluster)
			if output := fmt.Sprint(cluster.Output.String(), err); (err != nil) != c.fails || !strings.Contains(output, c.want) {
				t.Errorf("Run() printed:\n%s\nwant %q, with failure = %t", output, c.want, c.fails)
			}
			if ids := switchover.ConstraintIDs(cluster.Doc, "c"); len(ids) > 0 != c.keepsConstraint {
				t.Errorf("constraints after Run() = %q, want some = %t", ids, c.keepsConstraint)
			}
		})
	}
}
