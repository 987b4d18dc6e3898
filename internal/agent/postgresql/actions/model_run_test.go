package actions

import (
	"cmp"
	"flag"
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"runtime"
	"runtime/debug"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"gpcs/internal/agent/catalog"
	"gpcs/internal/agent/postgresql"
	"gpcs/internal/agent/postgresql/server"
	"gpcs/internal/agent/postgresql/wal"
	"gpcs/internal/base/paths"
)

// This file builds a world, and has the steps of the administrator.

var showsTrace = flag.Bool("steps", false, "log every step")

const (
	forever      = 24 * time.Hour
	recoveryTime = 5 * time.Minute
)

// Only one process of the model runs at a time, so further threads would only add the cost of waking them.
func TestMain(m *testing.M) {
	runtime.GOMAXPROCS(1)
	debug.SetGCPercent(800)
	m.Run()
}

// run executes a script, removes all faults, and requires that the cluster becomes healthy. dir holds only directories
// and locks, so runs can share it.
func run(t *testing.T, dir string, s setup, script func(*world)) (w *world) {
	t.Helper()
	synctest.Test(t, func(*testing.T) {
		w = newWorld(dir, s)
		script(w)
		w.heal()
		for _, p := range w.processes {
			p.kill()
		}
		w.exited.Wait()
	})
	if *showsTrace {
		t.Log("\n" + strings.Join(w.trace, "\n"))
	}
	if w.violation != "" {
		t.Fatalf("%v: %s\nTo see each step, repeat this test with -steps", s, w.violation)
	}
	return w
}

func newWorld(dir string, s setup) *world {
	w := &world{setup: s, random: rand.New(rand.NewPCG(s.seed, 0)), began: time.Now()}
	w.judge = judge{destroyed: map[*walRecord][]*node{}, used: map[uint32]*timeline{}, acceptsLoss: s.mode == postgresql.Never}
	w.admin = w.newProcess(nil, "admin")
	for i, name := range []string{"a", "b", "c"}[:s.size] {
		n := &node{name: name, address: fmt.Sprint("127.0.0.", i+1), root: paths.Root(filepath.Join(dir, name)),
			runFiles: map[string][]byte{}, jobs: map[background]*process{}, pauses: make(chan struct{})}
		n.agentFiles, n.stored.text = map[string][]byte{}, "id=model"
		w.nodes = append(w.nodes, n)
		w.boot(n)
	}
	w.configuration, w.key = w.corosyncConf(), []byte("key")
	first := &w.nodes[0].data
	w.newest = &timeline{wal.History{{ID: 1}}}
	first.state, w.owed = "shut down", []*walRecord{first.write(w.newest)}
	first.hasUnloggedRows = s.isNew && s.hasUnloggedTable
	if !s.isNew {
		w.resumeRelease050()
	}
	w.startProcess(nil, "servers", w.runServers)
	w.startProcess(nil, "membership", w.runMembership)
	w.startProcess(nil, "scheduler", w.runScheduler)
	return w
}

// resumeRelease050 creates a running cluster whose record, attributes and files were written by release 0.5.0.
func (w *world) resumeRelease050() {
	primary, standbys := w.nodes[0], []string{"b", "c"}[:w.size-1]
	set := "standbys=" + strings.Join(standbys, ",")
	if w.mode == postgresql.Never {
		set, standbys = "asynchronous=true", nil
	}
	record := "primary=a " + set + " timeline=2@0/1010080 parent=1@0/0 system=7000 port=5432 generation=3 id=model"
	inCIB := record
	if w.mode != postgresql.Never {
		inCIB += " confirmed=" + positionOf(2).String()
	}
	addresses := strings.Join([]string{"127.0.0.1", "127.0.0.2", "127.0.0.3"}[:w.size], " ")
	w.newest = &timeline{wal.History{{ID: 1}, {ID: 2, Begin: positionOf(1)}}}
	primary.data.histories, primary.data.state = []*timeline{primary.data.write(w.newest).timeline}, "in production"
	primary.data.last().password = cmp.Or(w.password, w.passwords().Wanted)
	w.judgeRecord(inCIB)
	for _, n := range w.nodes {
		state, score, written := "primary open=true", "1000", record
		n.role, n.settings = promoted, settings{standbyNames: server.StandbyNames(standbys)}
		if n != primary {
			state, score, written = "streaming", "900", ""
			n.role, n.settings, n.data = unpromoted, settings{noStandby, primary, "gpcs_" + n.name}, primary.data.clone()
			n.data.isStandby, n.data.state = true, "in archive recovery"
		}
		n.server = &postmaster{live: n.settings, isReady: true, isPrimary: n == primary, source: primary.server,
			commitsWait: n.settings.standbyNames != "", replayed: 2, reported: 2}
		n.stored.text, n.password = inCIB, primary.data.last().password
		n.attributes = map[string]string{"gpcs-postgresql-db": "state=" + state + " current=true", "master-db": score}
		n.agentFiles[n.agentDir()+"/record.json"] = fmt.Appendf(nil, `{"record":%q}`, inCIB)
		n.agentFiles[n.agentDir()+"/origin.json"] = []byte(`{"record_id":"model"}`)
		n.runFiles[n.root.Join(catalog.StateDir)+"/postgresql-db/session"] = fmt.Appendf(nil, sessionOfRelease050,
			n == primary, written, addresses, "0001-01-01T00:00:00Z")
	}
}

// sessionOfRelease050 is the format of an instance's session. Its arguments are whether the instance is the primary, the
// record that it has written, the addresses of the nodes, and the zero time.
const sessionOfRelease050 = `{"Layout":{"ConfigDir":"/data","DataDir":"/data","BinDir":"","LogFile":""},
"ExpectsServer":true,"IsPrimary":%[1]t,"HasFailed":false,"Written":%[2]q,"Sealed":false,"SealedAt":0,
"DisconnectedSince":%[4]q,"PeerHosts":"[%[3]s]","PeerAddresses":%[3]q,"ProbedAt":%[4]q,"Sample":0,"SampledAt":%[4]q,
"Refusal":{"Condition":"","Since":%[4]q},"Replay":{"Condition":"","Since":%[4]q},"Stall":{"Confirmed":0,"Since":%[4]q},
"Full":{"Condition":"","Since":%[4]q},"AwaitedSlots":"","PromotedAt":%[4]q,"PrimarySlots":"",
"MissingSlots":{"Condition":"","Since":%[4]q},"HasReadScore":false}`

// await is like process.await, but also ends at a violation.
func (w *world) await(limit time.Duration, condition func() bool) bool {
	return w.admin.await(limit, func() bool { return w.violation != "" || condition() })
}

func (w *world) wait(d time.Duration) { w.await(d, func() bool { return false }) }

func (w *world) require(what string, limit time.Duration, condition func() bool) {
	if !w.await(limit, condition) {
		w.failf("waited %v for %s", limit, what)
	}
}

func (w *world) requireCommit() {
	before := w.commits
	w.require("a commit", recoveryTime, func() bool { return w.commits > before })
}

// isHealthy reports whether all other nodes follow the primary, and are synchronous if they should be.
func (w *world) isHealthy() bool {
	primary, isAsynchronous := w.named(w.recorded.Primary), w.mode == postgresql.Never
	if primary == nil || primary.role != promoted || !w.isIdle || w.preferred != nil ||
		w.recorded.Asynchronous != isAsynchronous || !isAsynchronous && len(w.recorded.Standbys) != w.size-1 {
		return false
	}
	return w.find(func(n *node) bool {
		return n.isPartitioned || n.hasFailed || n != primary && (!n.streamsFrom(primary) || n.score() <= 0)
	}) == nil
}

func (w *world) heal() {
	w.logf("all faults end")
	w.isLossy, w.isReckless, w.crashAt = false, false, 0
	w.witness.isFull, w.witness.isDown = false, false
	for _, n := range w.nodes {
		if n.frozenCIB = nil; n.isPartitioned {
			w.powerOff(n, 0)
		}
		n.cannotStart, n.forksEarly, n.isSlow, n.isCut = false, false, false, false
		if n.bootAt, n.bannedUntil = time.Now(), time.Now(); n.server != nil && n.server.hold != atTarget {
			n.server.hold = ""
		}
	}
	if !w.await(30*time.Second, w.isHealthy) && w.isPrimaryDestroyed {
		best := slices.MinFunc(w.nodes, func(x, y *node) int { return w.lossOn(x) - w.lossOn(y) })
		if !best.hasUsableData() {
			return // only a backup can help
		}
		w.isForcing = true
		w.request(best, postgresql.ForcePromotion(w.recorded))
	}
	w.require("a healthy cluster", recoveryTime, w.isHealthy)
	w.requireCommit()
	if w.storesNonces && !w.witness.isTurnedOff && !w.witness.isNodeOutdated {
		w.requireNonce()
	}
	if w.password == exposedPassword && w.key != nil && !w.rejectsPassword && !w.isUnmanaged {
		w.requireNewPassword()
	}
}

func (n *node) hasUsableData() bool { return n.status().Data.IsDatabase() || n.server != nil }

// lossOn ranks a node for a forced promotion.
func (w *world) lossOn(n *node) int {
	if !n.hasUsableData() {
		return len(w.owed) + 1
	}
	return len(w.lackedBy(&n.data))
}

func (w *world) request(n *node, r postgresql.Request) {
	w.logf("%s gets the request %s", n.name, r)
	n.attributes[postgresql.RequestAttribute(resourceID)] = string(r)
}

func (w *world) setMode(mode postgresql.Mode) {
	w.logf("synchronous=%s", mode)
	w.mode, w.acceptsLoss = mode, w.acceptsLoss || mode == postgresql.Never
}

// stopInstances stops the instances of some nodes cleanly, and keeps them stopped.
func (w *world) stopInstances(nodes ...*node) {
	for _, n := range nodes {
		n.bannedUntil = time.Now().Add(forever)
	}
	w.await(time.Minute, func() bool { return !slices.ContainsFunc(nodes, isStarted) })
}

// restartInstances stops all instances cleanly, and lets them start again.
func (w *world) restartInstances() {
	w.stopInstances(w.nodes...)
	for _, n := range w.nodes {
		n.bannedUntil = time.Now()
	}
}

// restore powers a node off, and replaces its data and the agent's files by its snapshot.
func (w *world) restore(n *node, downtime time.Duration) {
	w.powerOff(n, downtime)
	w.logf("%s is restored from %s to %s", n.name, n.data.end(), n.snapshot.data.end())
	w.noteDestruction(n, &n.snapshot.data)
	n.volume = *n.snapshot.clone()
}

// crashes has the ways in which a step of the agent can be its last one.
var crashes = []func(*process){
	func(p *process) { p.w.powerOff(p.node, p.w.upTo(10*time.Second)) },
	func(p *process) {
		p.w.logf("%s %s is killed", p.node.name, p.name)
		p.kill()
	},
	func(p *process) {
		for _, n := range p.w.nodes {
			p.w.powerOff(n, p.w.upTo(10*time.Second))
		}
	},
}
