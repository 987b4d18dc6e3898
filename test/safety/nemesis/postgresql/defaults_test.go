package main

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"gpcs/internal/agent/postgresql"
	"gpcs/test/testutil/tier"
	"gpcs/test/testutil/wait"
)

func (r *run) sql(node, statement string) {
	_, err := r.query(r.ctx, node, statement)
	r.check(err)
}

// awaitCommand waits until a shell command succeeds on a node.
func (r *run) awaitCommand(node, line string) {
	r.check(wait.Poll(time.Minute, 200*time.Millisecond, func() error {
		_, err := r.Sh(node, line)
		return err
	}))
}

func (r *run) requireWriter(want string) {
	if got := r.awaitWriter(4 * takeoverTime); got != want {
		r.check(fmt.Errorf("%q acknowledges commits, want %s", got, want))
	}
}

func loseSubscriber(r *run) {
	const asOwner, dir = "cd / && runuser -u postgres -- ", "/tmp/publisher"
	onWitness := func(line string) {
		_, err := r.Sh(r.QnetdNode, asOwner+line)
		r.check(err)
	}
	publish := func(statement string) { onWitness(r.programs + "/psql -h /tmp -p 5440 -c '" + statement + "'") }
	onWitness(r.programs + "/initdb --no-sync -A trust " + dir + " && echo 'host all all samenet trust' >>" + dir + "/pg_hba.conf")
	onWitness(r.programs + "/pg_ctl -D " + dir + " -l " + dir + "/log -o '-k /tmp -p 5440 -h 0.0.0.0 -c wal_level=logical' start")
	publish("create table orders (n int primary key); create publication shop for table orders; insert into orders values (1)")
	standby := r.standby()
	r.sql(r.primary, "create table orders (n int primary key)")
	r.sql(r.primary, "create subscription shop connection 'host="+r.QnetdNode+" port=5440 user=postgres dbname=postgres' publication shop")
	r.awaitQuery(standby, "select subsynccommit = 'on' and srsubstate = 'r' from pg_subscription, pg_subscription_rel")
	r.blockReplication(standby)
	for n := 2; n < 10; n++ {
		publish(fmt.Sprintf("insert into orders values (%d)", n))
	}
	time.Sleep(3 * time.Second) // for the worker to report its position
	r.powerOff("power loss", r.primary)
	r.unblockReplication(standby)
	r.requireWriter(standby)
	publish("insert into orders values (10)")
	r.awaitQuery(standby, "select count(*) = 10 from orders")
	r.sql(standby, "drop subscription shop")
}

func restartWithUnloggedTable(r *run) {
	r.sql(r.primary, "create unlogged table cache as select 1 n")
	r.sh(r.primary, "pcs cluster stop --all && pcs cluster start --all --wait=60")
	r.requireWriter(r.primary)
	r.awaitQuery(r.primary, "select count(*) = 1 from cache")
	r.sql(r.primary, "drop table cache")
}

// The primary writes more WAL than its disk can hold.
func loseStandbyOfSmallDisk(r *run) {
	r.sh(r.primary, "pcs resource update "+resource+" max_wal_keep= && head -1 postmaster.pid >/run/primary.pid")
	r.powerOff("power loss", r.standby())
	r.requireWriter(r.primary)
	for range diskBytes >> 20 / 20 {
		r.sql(r.primary, strings.Repeat("insert into filler values (''); select pg_switch_wal();", 24)+"checkpoint")
		time.Sleep(time.Second) // the monitor needs a turn while the second half of the disk fills
	}
	r.sh(r.primary, "kill -0 $(cat /run/primary.pid) && pcs resource update "+resource+" max_wal_keep=64MB")
}

func replacePasswords(r *run) {
	const generated = "ABCDEFGHIJKLMNOPQRSTUVWX27"
	standby, update := r.standby(), "pcs resource update "+resource+" "+postgresql.PasswordParameter+"="
	login := func(password string) string {
		return "PGPASSWORD=" + password + " " + r.programs + "/psql -w -h " + r.primary + " -U gpcs_replication -c '' postgres"
	}
	stored := "$(cut -d: -f5 " + disk + "/" + agentDir + "/pgpass)"
	r.sh(r.primary, "head -1 postmaster.pid >/run/primary.pid && "+update+"chosen")
	r.awaitCommand(standby, login("chosen"))
	r.sql(r.primary, "alter role gpcs_replication password '"+generated+"'")
	r.sh(r.primary, update+generated)
	r.awaitCommand(standby, "! cibadmin --query | grep "+generated+" && ! "+login(generated)+" && "+login(stored))
	r.sh(standby, "echo "+stored+" >/run/former && pcs cluster authkey corosync")
	r.awaitCommand(standby, "! "+login("$(cat /run/former)")+" && "+login(stored))
	r.sh(r.primary, "kill -0 $(cat /run/primary.pid)")
	r.sh(standby, "rm "+disk+"/"+agentDir+"/pgpass && pkill -f '^postgres: .*walreceiver'")
	r.awaitQuery(standby, "select count(*) = 1 from pg_stat_wal_receiver where status = 'streaming'")
	if r.awaitWriter(takeoverTime) == "" {
		r.check(errors.New("commits wait after the change of the password"))
	}
}

// With default settings, a pair loses no row, survives its standby, and keeps its password out of the CIB.
func TestAgent_HasSafeDefaults(t *testing.T) {
	tier.Full(t)
	for _, programs := range installedVersions() {
		t.Run(strings.ReplaceAll(programs, "/", "_"), func(t *testing.T) {
			play(t, options{hasWitness: true, postgres: programs}, []scenario{
				{"a subscriber fails while its standby is behind", loseSubscriber},
				{"the cluster restarts with an unlogged table", restartWithUnloggedTable},
				{"the standby of a small disk is lost", loseStandbyOfSmallDisk},
				{"new passwords", replacePasswords},
			})
		})
	}
}
