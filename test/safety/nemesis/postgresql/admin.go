package main

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"gpcs/internal/agent/postgresql"
	"gpcs/internal/sandbox"
	"gpcs/test/internal/failover"
)

// adminActions are an administrator's changes to a running database. None of them justifies a restart of the primary.
var adminActions = []scenario{
	{"replace-files", (*run).replaceFiles},
	{"break-file", (*run).breakFile},
	{"recovery-setting", (*run).leaveRecoverySetting},
	{"long-query", (*run).runLongQuery},
	{"fill-connections", (*run).fillConnections},
	{"old-cib", (*run).pushOldCIB},
	{"archive-outage", (*run).interruptArchive},
}

// adminScenarios returns a scenario for each action, and those with snapshots. If mixes is true, up to two other
// actions follow the first one.
func adminScenarios(mixes bool) (list []scenario) {
	for i, action := range adminActions {
		list = append(list, scenario{action.name, func(r *run) {
			before := r.postmaster(r.primary)
			action.play(r)
			for _, other := range r.random.Perm(len(adminActions))[:2] {
				if mixes && other != i {
					adminActions[other].play(r)
				}
			}
			r.changeForUndo()
			status := r.settledStatus()
			if r.postmaster(r.primary) != before {
				r.report(fmt.Errorf("the primary on %s was stopped without a failure", r.primary))
				return
			}
			r.testPromise(status)
		}})
	}
	return append(list, snapshotScenarios...)
}

// postmaster returns the process ID and the start time of a node's server, or "" if it is not running.
func (r *run) postmaster(node string) string {
	text, _ := r.Sh(node, "head -3 "+disk+"/"+r.data+"/postmaster.pid")
	return text
}

// noteAction counts an action of the administrator.
func (r *run) noteAction(action string, details ...any) {
	r.logf("administrator %s: %v", action, details)
	r.counts["administrator "+action]++
	r.actions++
}

// oneOrAll returns all nodes in a third of the calls, and otherwise one of them.
func (r *run) oneOrAll(nodes []string) []string {
	if r.random.IntN(3) == 0 {
		return nodes
	}
	return []string{r.pick(nodes...)}
}

func (r *run) reload(node string) {
	_, _ = r.Sh(node, "kill -HUP $(head -1 "+disk+"/"+r.data+"/postmaster.pid)") // the server may be down
}

// replaceFiles overwrites files with their templates, like configuration management.
func (r *run) replaceFiles() {
	nodes := r.oneOrAll(r.Nodes())
	files := r.pick("postgresql.conf", "pg_hba.conf", "postgresql.conf pg_hba.conf")
	owner := r.pick("postgres", "postgres", "root")
	r.noteAction("replaces files", nodes, files, "owner="+owner)
	for _, node := range nodes {
		_, err := r.Sh(node, fmt.Sprintf(`set -e; cd %s/%s; for file in %s; do
			install -o %s -g postgres -m 640 %s/$file new; sync new; mv new $file; done; sync .`,
			disk, r.config, files, owner, sandbox.SharedMount))
		r.check(err)
		r.reload(node)
	}
}

// mistakeMarker ends each line that correctMistakes removes.
const mistakeMarker = " # mistake"

// settingsFiles returns the files that the administrator edits, relative to a node's disk.
func (r *run) settingsFiles() (main, auto, hba string) {
	return r.config + "/postgresql.conf", r.data + "/postgresql.auto.conf", r.config + "/pg_hba.conf"
}

func (r *run) appendMistake(node, file, line string) {
	_, err := r.Sh(node, fmt.Sprintf(`cd %s && echo "%s" >>%s && sync %[3]s`, disk, line+mistakeMarker, file))
	r.check(err)
}

// correctMistakes removes the marked lines on a node, which may be off. A copy, a rewind or a snapshot can bring such
// lines to any node.
func (r *run) correctMistakes(node string) error {
	marked := regexp.MustCompile(`(?m)^.*` + mistakeMarker + `\n`)
	main, auto, hba := r.settingsFiles()
	return r.WithStateDisk(node, func(dir string) error {
		for _, file := range []string{main, auto, hba} {
			name := filepath.Join(dir, file)
			text, err := os.ReadFile(name)
			if err == nil && marked.Match(text) {
				err = errors.Join(os.WriteFile(name, marked.ReplaceAll(text, nil), 0o600), failover.Flush(name))
				r.reload(node)
			}
			if err != nil && !errors.Is(err, fs.ErrNotExist) { // a copy may be in progress
				return err
			}
		}
		return nil
	})
}

// breakFile adds an error to a file. PostgreSQL notices some errors at a reload, and others only at a start.
func (r *run) breakFile() {
	main, auto, hba := r.settingsFiles()
	file, line := r.pick(main, main, auto), r.pick("work_mem = 64mb", "wrk_mem = 4MB", "search_path = 'public",
		"include = 'missing.conf'", "shared_preload_libraries = 'missing'", "ssl = on")
	if r.random.IntN(4) == 0 {
		file, line = hba, "host all all 10.0.0.0/8 scram"
	}
	nodes, reloads := r.oneOrAll(r.Nodes()), r.random.IntN(3) > 0
	r.noteAction("breaks a file", nodes, file, line, fmt.Sprint("reload=", reloads))
	for _, node := range nodes {
		if r.appendMistake(node, file, line); reloads {
			r.reload(node)
		}
	}
}

// leaveRecoverySetting gives standbys a setting from an earlier recovery, and restarts them.
func (r *run) leaveRecoverySetting() {
	log := r.clients.log()
	main, auto, _ := r.settingsFiles()
	nodes, file := r.oneOrAll(r.others(r.primary)), r.pick(main, auto)
	lines := []string{
		r.pick("recovery_target_time = '"+time.Now().UTC().Add(3*time.Second).Format(time.DateTime)+"+00'",
			"recovery_target_lsn = '"+(log[len(log)-1].position+2000).String()+"'", "recovery_target = 'immediate'",
			"recovery_target_timeline = 'current'", "recovery_min_apply_delay = '1h'",
			"default_transaction_read_only = on"),
		"recovery_target_action = " + r.pick("pause", "promote", "shutdown"),
	}
	r.noteAction("leaves recovery settings", nodes, file, lines)
	for _, node := range nodes {
		for _, line := range lines {
			r.appendMistake(node, file, line)
		}
		r.try(node, "pcs postgresql restart "+resource+" "+node+" --wait=20") // another mistake can prevent it
	}
}

// runLongQuery stalls the replay on standbys until the end of the round, with a report or by pausing it for a dump.
func (r *run) runLongQuery() {
	nodes := r.oneOrAll(r.others(r.primary))
	conflict := r.pick("update report set n = n + 1", "begin; lock report; commit", "")
	r.noteAction("runs a long query", nodes, "conflict="+conflict)
	for _, node := range nodes {
		conn, err := r.connectAs(r.ctx, node, "app")
		if err != nil {
			r.logf("  %v", err)
			continue
		}
		conn.Exec(context.Background(), "select pg_sleep(3600) from report") // the result is ignored
		if conflict == "" {
			r.tryQuery(node, "select pg_wal_replay_pause()")
		}
		r.repairs = append(r.repairs, func() error {
			// The node may have been switched off or promoted.
			_, _ = r.Sh(node, "pkill -f '^postgres: app .* SELECT'")
			_ = conn.Conn().Close()
			r.await(5*time.Second, func() bool {
				_, err := r.query(r.ctx, node, "select pg_wal_replay_resume()")
				return !isConnectionLimit(err)
			})
			return nil
		})
	}
	if conflict != "" {
		time.Sleep(500 * time.Millisecond) // for the queries to begin
		r.tryQuery(r.primary, "set synchronous_commit = local; "+conflict)
		r.tryQuery(r.primary, "vacuum report")
	}
}

func (r *run) tryQuery(node, statement string) {
	if _, err := r.query(r.ctx, node, statement); err != nil {
		r.logf("  %v", err)
	}
}

// fillConnections opens sessions until the servers refuse more. The application's stay until all nodes have
// rejoined. A superuser's also take the slots that the judge needs, so they are the first thing to be repaired.
func (r *run) fillConnections() {
	nodes, user := r.oneOrAll(r.Nodes()), r.pick("app", "app", "postgres")
	var conns []*pgconn.PgConn
	for _, node := range nodes {
		for refusals := 0; refusals < 3; { // the agent's sessions come and go
			if conn, err := r.connectAs(r.ctx, node, user); err == nil {
				conns = append(conns, conn)
			} else {
				refusals++
				time.Sleep(100 * time.Millisecond)
			}
		}
	}
	r.noteAction("fills the connections", nodes, user, len(conns))
	release := func() error {
		for _, conn := range conns {
			_ = conn.Conn().Close() // the server may be gone
		}
		return nil
	}
	if user == "app" {
		r.lateRepairs = append(r.lateRepairs, release)
	} else {
		r.repairs = append([]func() error{release}, r.repairs...)
	}
}

func (r *run) saveCIB() error {
	name := fmt.Sprintf("%s/cib-%d.xml", sandbox.SharedMount, len(r.savedCIBs))
	r.savedCIBs = append(r.savedCIBs, name)
	_, err := r.Sh(r.primary, "pcs cluster cib "+name)
	return err
}

// pushOldCIB applies a CIB from an earlier round, which differs in the agent's record.
func (r *run) pushOldCIB() {
	const patch = "crm_diff --no-version -o now.xml -n new.xml >diff.xml || cibadmin --patch --xml-file diff.xml"
	const withOldConfiguration = "cp now.xml new.xml; CIB_file=new.xml cibadmin --replace -o configuration -x part.xml; "
	node, old := r.pick(r.Nodes()...), r.pick(r.savedCIBs...)
	line := r.pick(
		"pcs cluster cib-push $old --config",
		withOldConfiguration+"pcs cluster cib-push new.xml diff-against=now.xml",
		withOldConfiguration+patch,
		"cibadmin --replace -o configuration -x part.xml",
		"CIB_file=$old cibadmin -Q -o crm_config >part.xml; cibadmin --replace -o crm_config -x part.xml",
		`cp now.xml new.xml; CIB_file=new.xml cibadmin --delete --xpath '//nvpair[@name="`+
			postgresql.RecordName(resource)+`"]'; `+patch)
	r.noteAction("pushes an old CIB", node, old, line)
	if !r.try(node, "set -e; cd /tmp; old="+old+"; cibadmin -Q >now.xml; "+
		"CIB_file=$old cibadmin -Q -o configuration >part.xml; "+line) {
		r.counts["(refused CIBs)"]++
	}
}

// interruptArchive leaves the primary with WAL files that are not archived.
func (r *run) interruptArchive() {
	name := filepath.Join(r.shared, archiveOutage)
	r.noteAction("interrupts the archive", r.primary)
	r.check(os.WriteFile(name, nil, 0o644))
	r.writeWAL(r.primary, 2)
	resume := func() error { return os.Remove(name) }
	if r.random.IntN(2) == 0 {
		r.repairs = append(r.repairs, resume)
	} else {
		r.logf("  until all nodes have rejoined")
		r.lateRepairs = append(r.lateRepairs, resume)
	}
}
