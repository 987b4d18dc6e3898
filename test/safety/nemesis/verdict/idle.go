package main

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"gpcs/internal/base/ctxtime"
	"gpcs/internal/sandbox"
)

// stayIdle leaves the cluster alone while its clients work, and then reboots its nodes one at a time. Neither may send a message.
func (r *run) stayIdle() error {
	began := time.Now()
	before, err := r.usage()
	if err != nil {
		return err
	}
	if err := r.passTime(); err != nil {
		return err
	}
	after, err := r.usage()
	if err != nil {
		return err
	}
	for node, u := range after {
		percent := func(ticks int) float64 { return float64(ticks) / r.idleTime.Seconds() } // a tick is 1% of a second
		logf("%s: gpcsd used %.2f%% of a processor, and its agents %.2f%%", node,
			percent(u.ownTicks-before[node].ownTicks), percent(u.childTicks-before[node].childTicks))
		logf("%s: PostgreSQL logged %d lines that are not about checkpoints", node, u.logLines-before[node].logLines)
	}
	logf("messages while idle: %q", r.inbox.titlesSince(began))
	if err := errors.Join(r.checkRebootPlan(), r.reboot()); err != nil {
		return err
	}
	if r.checkSilence(fault{isPlanned: true}, began); r.failed != nil {
		return fmt.Errorf("the checks %v have failed", r.failed)
	}
	logf("no message was sent")
	return nil
}

// passTime lets the idle time pass, under pgbench if that was requested.
func (r *run) passTime() error {
	const (
		pgbench = "PGHOST=" + dbIP + " PGUSER=app PGDATABASE=postgres pgbench "
		grant   = `runuser -u postgres -- psql -c "grant all on schema public to app"`
	)
	if r.hasLoad {
		line := fmt.Sprintf("%s -iq -s 10 && { setsid env %[1]s -c 8 -R 200 -T %.0f >/root/pgbench.log 2>&1 </dev/null & }", pgbench, r.idleTime.Seconds()-5)
		if err := errors.Join(r.shEach(r.seen[db].verdict.Nodes, grant), r.shEach([]string{sandbox.Client}, line)); err != nil {
			return err
		}
	}
	if !ctxtime.Sleep(r.ctx, r.idleTime) {
		return r.ctx.Err()
	}
	if !r.hasLoad {
		return nil
	}
	report, err := r.Sh(sandbox.Client, "grep -E 'actually processed|failed' /root/pgbench.log && ! grep -i abort /root/pgbench.log")
	logf("pgbench: %s", report)
	return err
}

// usage holds the counters of a node.
type usage struct{ ownTicks, childTicks, logLines int }

func (r *run) usage() (map[string]usage, error) {
	const line = "awk '{ print $14 + $15, $16 + $17 }' /proc/" + gpcsd + "/stat && " +
		"cat /var/log/postgresql/*.log | grep -vE 'checkpoint|restartpoint|recovery restart point|Last completed' | wc -l"
	byNode := map[string]usage{}
	for _, node := range r.Nodes() {
		var u usage
		text, err := r.Sh(node, line)
		if err == nil {
			_, err = fmt.Sscan(text, &u.ownTicks, &u.childTicks, &u.logLines)
		}
		if err != nil {
			return nil, fmt.Errorf("read the counters of %s: %w", node, err)
		}
		byNode[node] = u
	}
	return byNode, nil
}

// checkRebootPlan checks that the plan of a pair's reboot warns if synchronous=always would block the commits.
func (r *run) checkRebootPlan() error {
	if !r.isPair {
		return nil
	}
	plan, err := r.Sh(r.observer, "pcs resource update db synchronous=always --wait >/dev/null && pcs plan -- cluster reboot --rolling 2>&1; "+
		"pcs resource update db synchronous=if-possible --wait >/dev/null")
	logf("plan with synchronous=always:\n%s", plan)
	if err == nil && !strings.Contains(strings.ToLower(plan), "commits") {
		err = errors.New("the plan does not warn of blocked commits")
	}
	return err
}

func (r *run) reboot() error {
	const rebootTime = 10 * time.Minute
	logf("rolling reboot")
	if _, err := r.Sh(r.observer, "setsid pcs cluster reboot --rolling --yes >/root/reboot.log 2>&1 </dev/null &"); err != nil {
		return err
	}
	var status string
	if !r.watch(rebootTime, func() bool {
		r.bootAll()                                                 // a sandbox node powers off instead
		status, _ = r.Sh(r.observer, "pcs cluster reboot --status") // the node may be rebooting
		return strings.Count(status, ": done") > len(r.Nodes())
	}) {
		return fmt.Errorf("the rolling reboot has not finished: %s", status)
	}
	r.watch(agreementTime, func() bool { return false }) // a message may follow
	_, err := r.awaitHealth()
	return err
}
