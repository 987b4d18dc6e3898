package main

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"gpcs/internal/sandbox"
	"gpcs/test/testutil/wait"
)

const (
	archiveDir     = sandbox.SharedMount + "/archive"
	restoreCommand = "restore_command = 'cp " + archiveDir + "/%f %p'\n"
	// archiveOutage is a file in the shared directory. Archiving fails while it exists.
	archiveOutage = "outage"

	// archiveScript behaves like a backup tool. It stores files atomically, and accepts a file again only if it has
	// the same content.
	archiveScript = `set -e; target=` + archiveDir + `/$2 partial=` + archiveDir + `/.$(hostname)-$$
test ! -e ` + sandbox.SharedMount + `/` + archiveOutage + `
if [ -e $target ]; then exec cmp $1 $target; fi
cp $1 $partial; mv $partial $target
echo $(date +%T) $(hostname) $2 >>` + sandbox.SharedMount + `/archive.log
`
	// archiveTime is how long the last WAL may take to reach the archive. PostgreSQL retries once per minute.
	archiveTime = 150 * time.Second
)

func (c *cluster) createArchive() error {
	if err := os.WriteFile(filepath.Join(c.shared, "archive.sh"), []byte(archiveScript), 0o644); err != nil {
		return err
	}
	return c.configure("install -d -o postgres " + sandbox.SharedMount + " " + archiveDir)
}

func (r *run) takeBaseBackup() error {
	const backup = sandbox.SharedMount + "/backup"
	_, err := r.Sh(r.primary, "cd / && runuser -u postgres -- "+r.programs+"/pg_basebackup -h /tmp -D "+backup+
		" --checkpoint=fast --wal-method=none --no-sync && touch "+backup+"/recovery.signal")
	return err
}

// readCopyScript recovers a copy of the data directory $source outside the cluster, and prints its numbers.
const readCopyScript = `set -e; copy=$(mktemp -d); cp -a $source/. $copy; cd $copy
pg() { program=$1; shift; runuser -u postgres -- $bin/$program "$@"; }
trap 'tail -8 server.log >&2; pg pg_ctl -D . -m immediate stop >&2; rm -r $copy' EXIT
rm -f postmaster.pid postgresql.auto.conf standby.signal
echo 'local all all trust' >pg_hba.conf
echo "` + smallSettings + restoreCommand + `port = 5544
listen_addresses = ''
hot_standby = off
max_prepared_transactions = 5" >postgresql.conf
pg pg_ctl -D . -l server.log start >/dev/null
until pg pg_isready -q -h /tmp -p 5544; do test -e postmaster.pid; sleep 0.5; done
pg psql -h /tmp -p 5544 -Atc 'select n from numbers'`

// readCopy returns the numbers that a data directory in the shared directory has after its recovery.
func (c *cluster) readCopy(node, name string) ([]string, error) {
	text, err := c.Sh(node, "bin="+c.programs+" source="+sandbox.SharedMount+"/"+name+"; "+readCopyScript)
	return strings.Fields(text), err
}

// checkRestore checks that the first base backup and the archive have every commit.
func (r *run) checkRestore() error {
	log := r.clients.log()
	last, err := r.query(r.ctx, r.primary, "select pg_walfile_name(pg_switch_wal())")
	if err != nil {
		return err
	}
	err = wait.Poll(archiveTime, 5*time.Second, func() error { // a former primary may still be archiving
		if _, err := os.Stat(filepath.Join(r.shared, "archive", last[0])); err != nil {
			return errors.New("the primary has not archived " + last[0])
		}
		stored, err := r.readCopy(r.primary, "backup")
		if err != nil {
			return err
		}
		return checkStored(log, stored)
	})
	if err != nil {
		return fmt.Errorf("restore from the archive: %w", err)
	}
	r.counts["(commits in the restore from the archive)"] = len(log)
	return nil
}
