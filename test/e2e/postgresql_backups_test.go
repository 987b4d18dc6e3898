package e2e

import (
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"

	"gpcs/test/testutil/tier"
)

const postgresqlBackupsPage = "docs/services/postgresql/backups.md"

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

// Backups follow the primary, a promotion skips the timeline of a test restore, a standby is built from the repository, and a
// failing archive is reported.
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
	r.checkRebuild()
	r.runSchedule()
	if old := sh(t, r.Cluster, "node1", "find /srv/shared/pgbackrest -path '*.replaced-*'"); old != "" {
		t.Errorf("the repository has data that was moved aside:\n%s", old)
	}
	r.checkFailingArchive()
}

// checkRebuild builds a standby from a backup of an earlier timeline, and then makes it the primary, whose next backup must
// omit the old data. A second standby has a script that fails.
func (r backupRun) checkRebuild() {
	primary := r.awaitReady()
	standbys := slices.DeleteFunc(slices.Clone(r.Nodes()), func(node string) bool { return node == primary })
	rebuild := func(node string) (status string) {
		if _, _, outages := r.measure("rebuild", func(string) { sh(r.t, r.Cluster, node, "pcs postgresql rebuild db "+node) }); len(outages) > 0 {
			r.t.Errorf("the rebuild of %s has caused the outages %q", node, outages)
		}
		return sh(r.t, r.Cluster, node, "pcs postgresql status")
	}
	r.asPostgres(primary, "pgbackrest --stanza=db check") // it archives a file of the current timeline
	if status := rebuild(standbys[0]); strings.Contains(status, "copy.sh") {
		r.t.Fatalf("the script has failed:\n%s\n%s", status, r.asPostgres(standbys[0], "cat gpcs/db/copy.log"))
	}
	r.asPostgres(standbys[0], "grep 'restored log file \""+r.timeline(primary)+"' /var/log/postgresql/*.log; ls /srv/space/gpcs-replaced/*/PG_*")

	r.asPostgres(standbys[1], "echo 'echo user: $(id -un); rm -r \"$PGDATA/global\"' >>gpcs/db/copy.sh")
	if status := rebuild(standbys[1]); !strings.Contains(status, "copy.sh has failed") {
		r.t.Errorf("the status does not report the failed script:\n%s", status)
	}
	r.asPostgres(standbys[1], "grep -x 'user: postgres' gpcs/db/copy.log")
	r.observe("switchover", func(string) { sh(r.t, r.Cluster, primary, "pcs resource switchover db-clone "+standbys[0]) })
	// The same directory as if the data directory were a mount point.
	r.asPostgres(standbys[0], "cp -a /srv/space/gpcs-replaced 15/main")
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
		r.await(func() error {
			_, err := r.Sh(primary, "pcs postgresql status | grep 'archive of db is failing'")
			return err
		})
		awaitReport(true)
		sh(r.t, r.Cluster, primary, "chmod 750 /srv/shared/pgbackrest")
		awaitReport(false)
	})
	if len(outages) > 0 {
		r.t.Errorf("a failing archive has caused the outages %q", outages)
	}
}
