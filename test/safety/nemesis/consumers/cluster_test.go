package consumers

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"gpcs/internal/sandbox"
	"gpcs/internal/status/replication"
	"gpcs/test/internal/failover"
	"gpcs/test/testutil/testbin"
	"gpcs/test/testutil/wait"
)

const (
	programs = "/usr/lib/postgresql/17/bin"
	dataDir  = "/var/lib/postgresql/17/main"
	etcDir   = "/etc/postgresql/17/main"
	timeout  = 3 * time.Minute
)

// installNode gives a node small WAL files, so that a failover often leaves a consumer with a whole file beyond the fork.
const installNode = `set -e
install -d -o postgres -g postgres /run/postgresql ` + sandbox.SharedMount + `/repository
pg_dropcluster 17 main; pg_createcluster 17 main -- --wal-segsize=1 --no-sync
echo 'host all,replication all samenet scram-sha-256' >>` + etcDir + `/pg_hba.conf
cat >` + etcDir + `/conf.d/test.conf <<END
wal_level = logical
track_commit_timestamp = on
shared_buffers = 16MB
min_wal_size = 8MB
max_wal_size = 32MB
archive_mode = on
archive_command = 'pgbackrest --stanza=db archive-push %p'
restore_command = 'pgbackrest --stanza=db archive-get %f "%p"'
END
cat >/etc/pgbackrest.conf <<END
[global]
repo1-path=` + sandbox.SharedMount + `/repository
repo1-retention-full=9
repo1-bundle=y
compress-type=lz4
start-fast=y
[db]
pg1-path=` + dataDir + `
END`

// cluster is a database, and one more host that runs its consumers and any witness.
type cluster struct {
	*failover.Cluster
	t       *testing.T
	outside string
}

func newCluster(t *testing.T, isPair bool) *cluster {
	root := os.Getenv("GPCS_STACK_ROOT")
	if _, err := os.Stat(filepath.Join(root, "usr/bin/pgbackrest")); root == "" || err != nil || os.Getuid() != 0 {
		t.Skip("NOT RUN: needs root, and GPCS_STACK_ROOT from a current scripts/stack-root")
	}
	o := sandbox.Options{Name: fmt.Sprint("consumers-", os.Getpid()), Nodes: 4, BMC: !isPair, Watchdog: isPair, Root: root,
		BinDir: t.TempDir(), SharedDir: t.TempDir()}
	if isPair {
		o.Nodes = 3
	}
	c := &cluster{t: t, outside: fmt.Sprint("node", o.Nodes)}
	c.check(testbin.Install(o.BinDir), os.Chmod(o.SharedDir, 0o755))
	var err error
	c.Cluster, err = failover.Up(o)
	c.check(err)
	t.Cleanup(func() {
		if t.Failed() {
			c.showLogs()
		}
		if !t.Failed() || !*keeps {
			c.check(c.Down())
		}
	})
	c.QnetdNode = c.outside
	for _, node := range c.Nodes() {
		c.sh(node, installNode)
	}
	c.sh("node1", asOwner("pgbackrest --stanza=db --no-online stanza-create"))
	c.check(c.Form(failover.Layout{}))
	options := "max_wal_keep=512MB"
	if isPair {
		c.sh("node1", "pcs cluster protect --yes --witness "+c.outside+" -u hacluster -p "+sandbox.Password)
		options += " synchronous=if-possible"
	} else {
		c.check(c.FenceByBMC("", ""))
		c.sh("node1", "pcs property set stonith-action=off")
	}
	c.sh("node1", "pcs postgresql create db from=node1 ip="+failover.VIP+" --yes --wait "+options)
	return c
}

func (c *cluster) check(errs ...error) {
	c.t.Helper()
	if err := errors.Join(errs...); err != nil {
		c.t.Fatal(err)
	}
}

func (c *cluster) sh(node, line string) string {
	c.t.Helper()
	output, err := c.Sh(node, line)
	c.check(err)
	return output
}

// asOwner returns a line that runs a script as the user postgres.
func asOwner(script string) string {
	return "cd ~postgres && runuser -u postgres -- env PATH=" + programs + ":$PATH sh -es <<'SCRIPT'\n" + script + "\nSCRIPT"
}

func psql(statements string) string {
	return asOwner("psql -qAt -v ON_ERROR_STOP=1 <<'SQL'\n" + statements + "\nSQL")
}

func (c *cluster) await(what string, check func() error) {
	c.t.Helper()
	if err := wait.Poll(timeout, 500*time.Millisecond, check); err != nil {
		c.t.Fatalf("waited for %s: %v", what, err)
	}
}

// status returns the database as the first node that responds reports it.
func (c *cluster) status() (d replication.Database, err error) {
	for _, node := range c.Nodes() {
		var text string
		var all struct{ Databases []replication.Database }
		if text, err = c.Sh(node, "timeout 10 pcs postgresql status --output-format=json || true"); err == nil {
			err = json.Unmarshal([]byte(text), &all)
		}
		if err == nil && len(all.Databases) == 1 {
			return all.Databases[0], nil
		}
	}
	return d, fmt.Errorf("no node reports the database: %w", err)
}

// checkRedundant returns an error unless every standby could take over, and the status reports no problem.
func checkRedundant(d replication.Database) error {
	if d.Primary == "" || len(d.Problems) > 0 ||
		slices.ContainsFunc(d.Instances, func(i replication.Instance) bool { return i.Node != d.Primary && !i.CanTakeOver }) {
		return errors.New(d.Report())
	}
	return nil
}

func (c *cluster) showLogs() {
	for _, node := range c.Sandbox.Nodes() {
		text, _ := c.Sh(node, "tail -n 20 /var/log/postgresql/*.log ~postgres/*.log 2>/dev/null; true") // the node may be off
		c.t.Logf("%s:\n%s", node, strings.TrimSpace(text))
	}
}
