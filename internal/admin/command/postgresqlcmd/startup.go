package postgresqlcmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"gpcs/internal/admin/command"
	"gpcs/internal/admin/database"
	"gpcs/internal/base/report"
	"gpcs/internal/cib/ophistory"
)

// databaseStallTimeout is how long a new database may make no progress, unless --wait has its own timeout.
const databaseStallTimeout = time.Minute

// awaitStartup waits until a new database has a primary with its virtual IP, and standbys that can take over. before is the
// state before the command, and outcome says what the command has done, such as "was created".
func awaitStartup(ctx context.Context, env command.Env, n database.New, before *command.Snapshot, timeout time.Duration, outcome string) error {
	t, err := BeginTask(ctx, env, "start", n.ID, timeout)
	if err != nil {
		return err
	}
	t.began = before
	t.progress("Waiting for '%s' to start. The cluster continues if you interrupt this command", n.ID)
	nodes, shown, advanced := n.NodesIn(before.Cluster), map[string]string{}, time.Now()
	err = t.poll(ctx, func() (bool, error) {
		for _, node := range nodes {
			if text := t.Describe(node); text != shown[node] && t.Primary() != "" && t.Node(node).Status.Data.Kind == "" {
				shown[node] = text
				t.progress("%s: %s", node, text)
			}
		}
		if t.IsRedundant(nodes) && (n.IP == "" || len(t.now.Running(n.AddressID())) > 0) {
			return true, nil
		}
		if t.IsAdvancing() {
			advanced = time.Now()
		} else if timeout == 0 && time.Since(advanced) > databaseStallTimeout {
			return false, errors.New("it makes no progress")
		}
		return false, t.checkStartup(n)
	})
	if err != nil {
		states := ""
		for _, node := range nodes {
			states += fmt.Sprintf("\n  %s: %s", node, t.Describe(node))
		}
		return command.Errorf(codeDatabaseFailed, report.Payload{"resource_id": n.ID},
			"'%s' %s, but is not ready: %v%s\nSee 'pcs postgresql status' and 'pcs why'", n.ID, outcome, err, states)
	}
	t.progress("'%s' is ready. The primary is on %s", n.ID, t.Primary())
	return nil
}

// checkStartup returns an error if an operation of the new resources has failed. The cluster recovers from a failed
// monitor, such as a probe that finds a running server.
func (t *Task) checkStartup(n database.New) error {
	for _, f := range t.now.FailuresSince(t.began) {
		if id := f.Resource.ConfiguredID(); (id == n.ID || id == n.AddressID()) && f.Entry.Task != ophistory.Monitor {
			return fmt.Errorf("the %s operation of %s failed on %s: %s", f.Entry.Task, id, f.Node.Name,
				cmp.Or(f.Entry.ExitReason, "no reason was given"))
		}
	}
	return nil
}
