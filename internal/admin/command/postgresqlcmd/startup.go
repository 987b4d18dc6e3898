package postgresqlcmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"gpcs/internal/admin/command"
	"gpcs/internal/admin/database"
	"gpcs/internal/agent/postgresql"
	"gpcs/internal/base/report"
	"gpcs/internal/cib/ophistory"
)

const (
	// databaseStallTimeout is how long a new database may make no progress, unless --wait has its own timeout.
	databaseStallTimeout = time.Minute
	// firstMonitorTimeout is how long a new primary may take to publish that it admits clients.
	firstMonitorTimeout = 5 * time.Second
)

// startup is a database that a command has just enabled.
type startup struct {
	database.New
	plan    database.Plan
	before  *command.Snapshot // the state before the command
	timeout time.Duration
	outcome string // what the command has done, such as "was created"
}

// awaitStartup waits until a new database has a primary with its virtual IP, and standbys that can take over.
func awaitStartup(ctx context.Context, env command.Env, s startup) error {
	t, err := BeginTask(ctx, env, "start", s.ID, s.timeout)
	if err != nil {
		return err
	}
	t.began = s.before
	t.progress("Waiting for '%s' to start. The cluster continues if you interrupt this command", s.ID)
	nodes := s.NodesIn(s.before.Cluster)
	if err = t.awaitRedundancy(ctx, s, nodes); err == nil {
		err = t.concludeStartup(ctx, s)
	}
	if err != nil {
		states := ""
		for _, node := range nodes {
			states += fmt.Sprintf("\n  %s: %s", node, t.Describe(node))
		}
		return command.Errorf(codeDatabaseFailed, report.Payload{"resource_id": s.ID},
			"'%s' %s, but is not ready: %v%s\nSee 'pcs postgresql status' and 'pcs why'", s.ID, s.outcome, err, states)
	}
	return nil
}

func (t *Task) awaitRedundancy(ctx context.Context, s startup, nodes []string) error {
	shown, advanced := map[string]string{}, time.Now()
	return t.poll(ctx, func() (bool, error) {
		for _, node := range nodes {
			if text := t.Describe(node); text != shown[node] && t.Primary() != "" && t.Node(node).Status.Data.Kind == "" {
				shown[node] = text
				t.progress("%s: %s", node, text)
			}
		}
		if t.IsRedundant(nodes) && (s.IP == "" || len(t.now.Running(s.AddressID())) > 0) {
			return true, nil
		}
		if t.IsAdvancing() {
			advanced = time.Now()
		} else if s.timeout == 0 && time.Since(advanced) > databaseStallTimeout {
			return false, errors.New("it makes no progress")
		}
		return false, t.checkStartup(s.New)
	})
}

// concludeStartup says whether clients can use the primary. A server that misses the virtual IP is an error, unless the
// plan has announced that.
func (t *Task) concludeStartup(ctx context.Context, s startup) error {
	problem, isNotListening := t.ClientProblem()
	if problem != "" && !s.plan.IsClosed {
		began := time.Now()
		err := t.poll(ctx, func() (bool, error) {
			problem, isNotListening = t.ClientProblem()
			return problem == "" || isNotListening || time.Since(began) > firstMonitorTimeout, nil
		})
		if err != nil {
			return err
		}
	}
	switch status := t.Node(t.Primary()).Status; {
	case status.State != postgresql.Primary:
		return errors.New("it has lost its primary")
	case isNotListening && !s.plan.IsClosed:
		return errors.New("clients cannot connect")
	case problem != "":
		t.progress("'%s' is running. The primary is on %s", s.ID, t.Primary())
		t.env.Report(report.NewWarning(codeUnreachable, "Clients cannot write through the virtual IP: "+problem))
		return nil
	case status.Note != "":
		t.env.Report(report.NewWarning("POSTGRESQL_NOTE", "On "+t.Primary()+", "+status.Note))
	}
	t.progress("'%s' is ready. The primary is on %s", s.ID, t.Primary())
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
