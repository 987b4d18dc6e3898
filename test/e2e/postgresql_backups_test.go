package e2e

import (
	"fmt"
	"os"
	"os/exec"
	"strings"
	"testing"

	"gpcs/test/testutil/tier"
)

const postgresqlBackupsPage = "docs/postgresql-backups.md"

// sharedDirectory returns a directory for sandbox.Options.SharedDir that every user of a node can enter.
func sharedDirectory(t *testing.T) string {
	dir := t.TempDir()
	if err := os.Chmod(dir, 0o755); err != nil {
		t.Fatal(err)
	}
	return dir
}

// backupRun is the cluster of the PostgreSQL page, with pgBackRest.
type backupRun struct{ *recipeRun }

// asPostgres runs shell commands as the database's owner.
func (r backupRun) asPostgres(node, commands string) string {
	r.t.Helper()
	return sh(r.t, r.Cluster, node, "su - postgres -c 'sh -e' <<'END'\n"+commands+"\nEND")
}

// runSchedule runs the page's daily job on every node, and requires one new backup from the primary's timeline.
func (r backupRun) runSchedule() {
	r.t.Helper()
	const list = "pgbackrest --stanza=db info | grep 'wal start/stop'"
	primary := r.awaitReady()
	before := strings.Count(r.asPostgres(primary, list), "\n")
	for _, node := range r.Nodes() {
		r.asPostgres(node, "$(sed -n 's/^.* 1-6 postgres //p' /etc/cron.d/pgbackrest)")
	}
	if after := r.asPostgres(primary, list); strings.Count(after, "\n") != before+1 || !strings.Contains(after, " "+r.timeline(primary)) {
		r.t.Fatalf("the backups are:\n%s\nwant %d, the last one on timeline %s", after, before+2, r.timeline(primary))
	}
}

func (r backupRun) timeline(primary string) string {
	return r.asPostgres(primary, "psql -Atc 'select left(pg_walfile_name(pg_current_wal_lsn()), 8)'")
}

// Backups follow the primary, a promotion skips the timeline of a test restore, and a failing archive is reported.
func TestRecipe_PostgreSQLBackups(t *testing.T) {
	tier.Full(t) // runs alone, because three database servers need all the CPU time
	if _, err := exec.LookPath("pgbackrest"); err != nil || *postgresqlPrefix != "" {
		t.Skip("NOT RUN: needs Debian's layout and pgBackRest; 'scripts/setup pgbackrest' installs it")
	}
	page := databasePage(t, postgresqlPage)
	recipe, switchover := setUpRecipe(t, page)
	r := backupRun{recipe}
	for _, node := range r.Nodes() {
		sh(t, r.Cluster, node, "install -d -o postgres -g postgres -m 700 /srv/space")
	}
	r.asPostgres(r.awaitReady(), `psql -c "create tablespace space location '/srv/space'" -c 'alter table numbers set tablespace space'`)
	r.measure("setup", func(string) {
		for _, b := range databasePage(t, postgresqlBackupsPage).Blocks {
			r.runBlock(*b, b.Place)
		}
	})

	primary := r.awaitReady()
	if got := r.timeline(primary); got != "00000003" {
		t.Fatalf("the timeline is %s after the first promotion and a switchover, want 3", got)
	}
	r.asPostgres(primary, `{ cat 15/main/pg_wal/00000003.history; printf '3\t1/0\ta test restore\n'; } >/tmp/00000004.history
pgbackrest --stanza=db archive-push /tmp/00000004.history`)
	r.switchOver("switchover", *page.Blocks[switchover])
	if got := r.timeline(r.awaitReady()); got != "00000005" {
		t.Errorf("the timeline is %s, want 5, because the archive has 4", got)
	}
	r.runSchedule()
	r.observe("power loss", r.powerCycle)
	// SCRIPT
	r.runSchedule()
	r.checkFailingArchive()
}

func (r backupRun) checkFailingArchive() {
	primary := r.awaitReady()
	awaitReport := func(want bool) {
		r.await(func() error {
			r.asPostgres(primary, "psql -c 'select pg_switch_wal()'")
			for command, text := range map[string]string{"pcs doctor": "archive-failing", "pcs status": "The WAL archive of db is failing",
				"pcs postgresql status": "The WAL archive of db is failing"} {
				if output := sh(r.t, r.Cluster, primary, command+" 2>&1 || true"); strings.Contains(output, text) != want {
					return fmt.Errorf("%s reports a failing archive: %t, want %t:\n%s", command, !want, want, output)
				}
			}
			return nil
		})
	}
	awaitReport(false)
	_, _, outages := r.measure("failing archive", func(string) {
		sh(r.t, r.Cluster, primary, "chmod 0 /srv/shared/pgbackrest")
		r.asPostgres(primary, "psql -c 'select pg_switch_wal()'")
		r.await(func() error { _, err := r.Sh(primary, "pcs postgresql status | grep 'archive of db is failing'"); return err })
		awaitReport(true)
		sh(r.t, r.Cluster, primary, "chmod 750 /srv/shared/pgbackrest")
		awaitReport(false)
	})
	if len(outages) > 0 {
		r.t.Errorf("a failing archive has caused the outages %q", outages)
	}
}
