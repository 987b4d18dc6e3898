package main

import (
	"errors"
	"fmt"
	"os/exec"
	"slices"
	"strings"
	"testing"
	"time"

	"gpcs/internal/agent/postgresql"
	"gpcs/test/testutil/tier"
	"gpcs/test/testutil/wait"
)

func (r *run) sh(node, line string) {
	_, err := r.Sh(node, "cd "+disk+"/"+dataDir+" && "+line)
	r.check(err)
}

func (r *run) alterSystem(node, change string) {
	for _, statement := range []string{"alter system " + change, "select pg_reload_conf()"} {
		_, err := r.query(r.ctx, node, statement)
		r.check(err)
	}
}

// expect waits until the CIB on a node meets a condition.
func (r *run) expect(what, node string, isMet func(postgresql.Cluster) bool) {
	r.check(wait.Poll(time.Minute, 200*time.Millisecond, func() error {
		v, err := r.view(node)
		if err != nil || !isMet(v) {
			return errors.Join(err, fmt.Errorf("want %s, but the cluster is %+v", what, v))
		}
		return nil
	}))
}

func (r *run) expectNote(node, text string) {
	r.expect(text+" in the note of "+node, node, func(v postgresql.Cluster) bool { return strings.Contains(v.Node(node).Status.Note, text) })
}

// awaitQuery waits until a query on a node returns true.
func (r *run) awaitQuery(node, query string) {
	r.check(wait.Poll(time.Minute, 200*time.Millisecond, func() error {
		answer, err := r.query(r.ctx, node, query)
		if err == nil && !slices.Equal(answer, []string{"t"}) {
			err = fmt.Errorf("on %s, %q returns %q", node, query, answer)
		}
		return err
	}))
}

func (r *run) restart(node string) {
	r.request(node, postgresql.Restart)
	r.expect("the end of the restart", node, func(v postgresql.Cluster) bool { return v.Node(node).Request == "" && !v.Node(node).Status.Busy })
}

var mistakes = []scenario{
	{"typing error on the standbys", func(r *run) {
		for _, node := range r.others(r.primary) {
			r.sh(node, "echo 'wrk_mem = 4MB' >>postgresql.conf")
			r.expectNote(node, "unrecognized configuration parameter")
		}
		r.powerOff("power loss", r.primary)
		r.awaitWriter(takeoverTime / 2)
		for _, node := range r.others(r.primary) {
			r.sh(node, "sed -i /wrk_mem/d postgresql.conf")
		}
	}},
	{"a delayed standby loses its connection", func(r *run) {
		delayed, other := r.others(r.primary)[0], r.others(r.primary)[1]
		r.blockReplication(other) // the delayed standby is then the only one that can confirm commits
		r.alterSystem(delayed, "set recovery_min_apply_delay = '1h'")
		r.awaitWriter(takeoverTime)
		r.awaitQuery(delayed, "select count(*) = 1 from pg_stat_activity where wait_event = 'RecoveryApplyDelay'")
		r.sh(delayed, "pkill -f '^postgres: .*walreceiver'")
		time.Sleep(time.Second) // for the last confirmed commit to be logged
		if r.awaitWriter(3*takeoverTime) == "" {
			r.check(errors.New("commits still wait for the delayed standby"))
		}
		r.alterSystem(delayed, "reset recovery_min_apply_delay")
	}},
	{"max_connections", func(r *run) {
		for _, node := range r.others(r.primary) {
			r.alterSystem(node, "set max_connections = 50")
		}
		r.alterSystem(r.primary, "set max_connections = 150")
		r.restart(r.primary)
	}},
	{"synchronous replication is switched off", func(r *run) {
		for _, node := range r.others(r.primary) {
			r.blockReplication(node)
		}
		r.alterSystem(r.primary, "set synchronous_standby_names = ''")
		r.expect("an empty synchronous set", r.primary, func(v postgresql.Cluster) bool { return len(v.Record.Standbys) == 0 })
		r.powerOff("power loss", r.primary)
		r.awaitWriter(takeoverTime / 2)
	}},
	// The daemon is stopped, so that no monitor can repair the file before the power loss.
	{"a tool replaces postgresql.conf", func(r *run) {
		for _, node := range r.others(r.primary) {
			r.blockReplication(node)
		}
		r.sh(r.primary, "pkill -STOP --exact gpcsd; sed -i /include_if_exists/d postgresql.conf && kill -HUP $(head -1 postmaster.pid)")
		r.awaitWriter(time.Second)
		r.powerOff("power loss", r.primary)
		for _, node := range r.others(r.primary) {
			r.unblockReplication(node)
		}
		r.awaitWriter(2 * takeoverTime)
	}},
	{"a standby is started by hand", func(r *run) {
		node := r.standby()
		r.sh(r.primary, "pcs resource ban "+resource+"-clone "+node+" --wait=60")
		r.sh(node, `su postgres -c "`+r.programs+`/pg_ctl -D . -o '-c max_connections=200' -l /dev/null start"`)
		r.sh(r.primary, "pcs resource refresh "+resource+" node="+node+" && pcs status wait 60 && pcs resource clear "+resource+"-clone")
		r.check(wait.Poll(time.Minute, 200*time.Millisecond, func() error {
			_, err := r.Sh(node, "pgrep -f '^[^ ]*postgres .*includes.conf'")
			return err
		}))
	}},
	{"the standbys are restarted by hand in maintenance mode", func(r *run) {
		// An earlier scenario may have raised the primary's limit.
		control := `su postgres -c "` + r.programs + `/pg_ctl -D . -o '-c max_connections=200' -l /dev/null %s"`
		r.sh(r.primary, "pcs property set maintenance-mode=true && pcs status wait 60")
		for _, node := range r.others(r.primary) {
			r.sh(node, fmt.Sprintf(control+" && "+control, "stop", "start"))
			r.awaitQuery(node, "select count(*) = 1 from pg_stat_wal_receiver where status = 'streaming'")
		}
		if r.awaitWriter(takeoverTime) == "" {
			r.check(errors.New("commits wait for the standbys that were started by hand"))
		}
		r.sh(r.primary, "pcs property set maintenance-mode=false")
		for _, node := range r.others(r.primary) {
			r.awaitQuery(node, "select current_setting('config_file') like '%/includes.conf'")
		}
	}},
	{"new port", func(r *run) {
		r.sh(r.primary, "echo 'port = 5433' >>postgresql.conf")
		r.restart(r.primary)
		r.expect("the new port", r.primary, func(v postgresql.Cluster) bool { return v.Record.Port == 5433 })
		r.sh(r.primary, "sed -i /5433/d postgresql.conf")
		r.restart(r.primary)
	}},
	{"error in pg_hba.conf", func(r *run) {
		r.sh(r.primary, "echo 'host all all 10.0.0.0/8 scram' >>pg_hba.conf")
		r.restart(r.primary)
		r.expectNote(r.primary, "the restart was refused")
		r.sh(r.primary, "sed -i '$d' pg_hba.conf")
		r.restart(r.primary)
	}},
	{"invalid max_lag", func(r *run) {
		r.sh(r.primary, "pcs resource update "+resource+" max_lag=32M --force")
		r.expectNote(r.primary, "max_lag")
		r.sh(r.primary, "pcs resource update "+resource+" max_lag=")
	}},
	{"the archive has the new timeline", func(r *run) {
		r.alterSystem(r.primary, "set restore_command = 'cp "+disk+"/pg/archive/%f %p'")
		r.diverge()
		successor := r.awaitWriter(2 * takeoverTime)
		r.writeWAL(successor, 5)
		_ = exec.Command("cp", "-a", r.hostPath(successor, dataDir, "pg_wal"), r.hostPath(r.primary, "pg", "archive")).Run() // files can vanish meanwhile
	}},
	{"a second resource for the directory", func(r *run) {
		r.sh(r.primary, "head -1 postmaster.pid >/run/primary.pid && pcs resource create shop ocf:gpcs:postgresql pgdata=$PWD bindir="+
			r.programs+" promotable meta notify=true --future --force && pcs status wait 60")
		r.sh(r.primary, "pcs status | grep 'already manages' && pcs resource delete shop && kill -0 $(cat /run/primary.pid)")
	}},
	{"another database", func(r *run) {
		node := r.standby()
		r.sh(r.primary, "pcs resource ban "+resource+"-clone "+node+" --wait=60")
		r.sh(node, `cd .. && mv data data.replaced-test && su postgres -c "`+r.programs+`/initdb --no-sync data &&
			`+r.programs+`/pg_ctl -D data -o '-k /tmp -p 5555' -l /dev/null start && psql -h /tmp -p 5555 -c 'create table other ()' && `+r.programs+`/pg_ctl -D data stop"`)
		r.sh(r.primary, "pcs resource clear "+resource+"-clone")
		r.check(wait.Poll(time.Minute, 200*time.Millisecond, func() error {
			_, err := r.Sh(node, "pcs status | grep 'holds another database'")
			return err
		}))
		r.sh(node, "test ! -e standby.signal")
		r.request(node, postgresql.Rebuild)
	}},
}

// The cluster must lose no commit through a mistake of its administrator, and must recover once that is corrected.
func TestAgent_SurvivesMistakes(t *testing.T) {
	tier.Full(t)
	play(t, options{}, mistakes)
}
