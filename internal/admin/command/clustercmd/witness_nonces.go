package clustercmd

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"gpcs/internal/admin/command"
	"gpcs/internal/admin/nodefacts"
	"gpcs/internal/admin/rollout"
	"gpcs/internal/agent/postgresql"
	"gpcs/internal/base/ctxtime"
	"gpcs/internal/base/report"
	"gpcs/internal/cib/dbrecord"
	"gpcs/internal/cib/model"
	"gpcs/internal/cib/nonce"
	"gpcs/internal/cluster/qdevice"
	"gpcs/internal/cluster/qdevice/conn"
)

// A node of a pair can continue alone with a database only if the witness has the nonce of the database's record. If the
// witness is removed or replaced, the primary removes or renews that nonce at its next monitor. It needs its peer for that.

const (
	codeNonceOutdated = "DATABASE_WITNESS_OUTDATED"
	needsBothNodes    = "Without its previous witness, %s cannot start or fail over with only one node, " +
		"until it has run on both nodes again"
)

// nonceTimeout is how long a command waits for the primaries. Their monitors run every 2 s by default.
const nonceTimeout, noncePollInterval = 30 * time.Second, 250 * time.Millisecond

// databasesWithNonce returns the databases whose record has a nonce. It fails unless the cluster is running.
func databasesWithNonce(ctx context.Context, env command.Env) (databases []postgresql.Cluster, err error) {
	if env.DryRunOnFile() {
		return nil, nil
	}
	ctx, cancel := context.WithTimeout(ctx, recordReadTimeout)
	defer cancel()
	doc, err := env.LiveCIB(ctx)
	if err != nil || !dbrecord.HasAnyNonce(doc) {
		return nil, err
	}
	c, err := model.Unpack(doc.Copy(), env.Clock().Unix())
	if err != nil {
		return nil, err
	}
	for _, r := range postgresql.Resources(c) {
		if db, err := postgresql.ReadCluster(c, r.ConfiguredID()); err == nil && db.Record.Nonce != "" {
			databases = append(databases, db)
		}
	}
	return databases, nil
}

// canChangeNonce reports whether the primary of a database is running, and can soon write its record to both disks. A
// running standby compares its record at each monitor.
func canChangeNonce(db postgresql.Cluster) bool {
	hasPrimary := db.Node(db.Record.Primary).Status.State == postgresql.Primary
	runsEverywhere := !slices.ContainsFunc(db.Nodes, func(n postgresql.Node) bool { return !n.Started })
	return hasPrimary && (runsEverywhere || db.IsRecordShared(db.Record.Primary))
}

// checkNonces reports the databases that cannot follow a removal or a replacement of the witness now. While a node is
// offline, that is an error which force overrides: the database would stay down after its next restart.
func checkNonces(databases []postgresql.Cluster, force bool) (reports report.List) {
	for _, db := range databases {
		text := fmt.Sprintf(needsBothNodes, "'"+db.Primitive+"'")
		switch offline := slices.IndexFunc(db.Nodes, func(n postgresql.Node) bool { return !n.Online }); {
		case offline >= 0:
			text += ". Start " + db.Nodes[offline].Name + " first"
			reports = append(reports, report.NewOverridable(codeNonceOutdated, text, report.Force, force))
		case !canChangeNonce(db):
			reports = append(reports, report.NewWarning(codeNonceOutdated, text))
		}
	}
	return reports
}

// checkSavedNonces is like checkNonces if the live CIB cannot be read. If cluster services are running, that is an
// error which force overrides: the CIB does not respond while a failed node has yet to be declared lost.
func checkSavedNonces(ctx context.Context, env command.Env, force bool) report.List {
	if doc, err := nodefacts.SavedCIB(env.RootDir()); err != nil || doc == nil || !dbrecord.HasAnyNonce(doc) {
		return nil
	}
	text := fmt.Sprintf(needsBothNodes, "a PostgreSQL database")
	if state, err := env.LocalState(ctx); err == nil && state.Running {
		text += ". The cluster does not respond, so a node may have failed. Check 'pcs status' first"
		return report.List{report.NewOverridable(codeNonceOutdated, text, report.Force, force)}
	}
	return report.List{report.NewWarning(codeNonceOutdated, text)}
}

// changingWitness returns the plan of a command that removes or replaces the witness. It checks first that the
// databases can follow, and makes the plan wait for them.
func changingWitness(ctx context.Context, env command.Env, e *rollout.Env, plan func() (*rollout.Plan, error)) (*rollout.Plan, error) {
	databases, err := databasesWithNonce(ctx, env)
	reports := checkNonces(databases, e.Force)
	if err != nil {
		reports = checkSavedNonces(ctx, env, e.Force)
	}
	if err := e.Conclude(reports); err != nil {
		return nil, err
	}
	p, err := plan()
	if err != nil {
		return nil, err
	}
	for _, db := range databases {
		if canChangeNonce(db) {
			wait := func(ctx context.Context) error { awaitNonce(ctx, env, e, db.Primitive); return nil }
			p.Then = append(p.Then, rollout.NewStep("wait until "+db.Primitive+" no longer depends on the previous witness",
				[]string{db.Record.Primary}, wait, nil))
		}
	}
	return p, nil
}

// awaitNonces calls awaitNonce for each database whose primary can renew its nonce now, and warns about the others.
func awaitNonces(ctx context.Context, env command.Env, e *rollout.Env) error {
	databases, err := databasesWithNonce(ctx, env)
	e.Report(checkNonces(databases, true)...)
	for _, db := range databases {
		if canChangeNonce(db) {
			awaitNonce(ctx, env, e, db.Primitive)
		}
	}
	return err
}

// awaitNonce waits until the record of a database has no nonce, or the witness has the same. It warns if that does
// not happen.
func awaitNonce(ctx context.Context, env command.Env, e *rollout.Env, primitive string) {
	ctx, cancel := context.WithTimeout(ctx, nonceTimeout)
	defer cancel()
	var reason string
	for ctx.Err() == nil {
		latest := nonceObstacle(ctx, env, e, primitive)
		if latest == "" {
			return
		}
		if ctx.Err() == nil || reason == "" {
			reason = latest
		}
		ctxtime.Sleep(ctx, noncePollInterval)
	}
	e.Report(report.NewWarning(codeNonceOutdated, fmt.Sprintf("'%s' cannot fail over yet: %s. Keep both nodes running, "+
		"and see 'pcs postgresql status %[1]s'", primitive, reason)))
}

// nonceObstacle returns why the witness would not confirm the record of a database, or "". It asks the witness itself,
// because the status of the primary may date from before the change.
func nonceObstacle(ctx context.Context, env command.Env, e *rollout.Env, primitive string) string {
	databases, err := databasesWithNonce(ctx, env)
	if err != nil {
		return "the CIB cannot be read"
	}
	at := slices.IndexFunc(databases, func(db postgresql.Cluster) bool { return db.Primitive == primitive })
	if at < 0 {
		return ""
	}
	state, err := env.LocalState(ctx)
	if err != nil || state.Device == nil {
		return "its record still has a nonce"
	}
	reply := conn.SendNonce(ctx, e.Peers.Machine, env.RootDir(), qdevice.StatusFromAPI(state.Device),
		nonce.Request{Op: nonce.Read, Database: databases[at].WitnessKey()})
	if reply.Outcome == nonce.Done && reply.Nonce == string(databases[at].Record.Nonce) {
		return ""
	}
	return cmp.Or(reply.Reason, "the witness does not have its nonce")
}
