package actions

import (
	"context"
	"fmt"
	"io/fs"
	"maps"
	"path/filepath"
	"runtime/debug"
	"slices"
	"strings"
	"time"

	"gpcs/internal/agent/postgresql"
	"gpcs/internal/agent/postgresql/server"
	"gpcs/internal/base/paths"
)

// This file models a node's operating system. A process is the host of the agent that it runs.

const resourceID = "db"

type node struct {
	name, address string
	root          paths.Root
	isUp          bool
	// bootAt is when a node that is down starts again.
	bootAt time.Time
	volume
	// runFiles and jobs last until the next boot.
	runFiles map[string][]byte
	jobs     map[background]*process
	server   *postmaster // nil while PostgreSQL is stopped
	member
	resource

	snapshot *volume
	// The faults of the node's server. A slow one receives WAL rarely, and a cut one not at all.
	cannotStart, forksEarly, isSlow, isCut bool
	// hasRefusedFiles is true if the node has kept WAL files that the archive has refused.
	hasRefusedFiles bool

	// isPaused stops all processes and the server. pauses is closed when a pause begins, and replaced when it ends.
	isPaused bool
	pauses   chan struct{}
	// frozenCIB is the record that the node has after a reboot, if its disk has failed. Otherwise it is nil.
	frozenCIB *storedRecord
}

// volume is the home directory of the database's owner.
type volume struct {
	data       dataDir
	settings   settings
	password   string
	agentFiles map[string][]byte
}

func (v volume) clone() *volume {
	return &volume{v.data.clone(), v.settings, v.password, maps.Clone(v.agentFiles)}
}

func (n *node) agentDir() string { return string(n.root) + "/agent" }

func (n *node) filesFor(name string) map[string][]byte {
	if strings.HasPrefix(name, n.agentDir()) {
		return n.agentFiles
	}
	return n.runFiles
}

// powerOff ends all processes of a node, and starts the node again after the downtime.
func (w *world) powerOff(n *node, downtime time.Duration) {
	if !n.isUp {
		return
	}
	w.logf("%s loses power", n.name)
	for _, p := range w.processes {
		if p.node == n {
			p.kill()
		}
	}
	w.partition(n)
	n.isUp, n.server, n.bootAt = false, nil, time.Now().Add(downtime)
	clear(n.runFiles)
	if n.isPaused {
		n.isPaused, n.pauses = false, make(chan struct{})
	}
	if n.frozenCIB != nil {
		n.stored, n.frozenCIB = *n.frozenCIB, nil
	}
}

// runAgent runs the real agent in this process. A panic, as of a violated assertion, fails the run with its seed.
func (p *process) runAgent(action string, environ map[string]string) (code int) {
	defer func() {
		if cause := recover(); cause != nil {
			p.w.failf("%s %s panics: %v\n%s", p.node.name, p.name, cause, debug.Stack())
			code = errGeneric
		}
	}()
	p.environ = environ
	code = Call{Action: action, Getenv: func(name string) string { return environ[name] }, Root: p.node.root,
		Stdout: p, Stderr: p, Tool: p.runTool, FeatureLevel: p.featureLevel, host: p}.Run(p.ctx)
	p.yield()
	return code
}

func (w *world) corosyncConf() []byte {
	text := "nodelist {\n"
	for i, n := range w.nodes {
		text += fmt.Sprintf("node {\nname: %s\nring0_addr: %s\nnodeid: %d\n}\n", n.name, n.address, i+1)
	}
	if w.size == 2 {
		text += "}\nquorum {\ndevice {\nmodel: net\nvotes: 1\n}\n"
	}
	return []byte(text + "}\n")
}

func (p *process) readFile(name string) ([]byte, error) {
	if filepath.Base(name) == "corosync.conf" {
		return p.w.configuration, nil
	} else if filepath.Base(name) == "authkey" {
		return p.w.key, errorIf(p.w.key == nil, fs.ErrNotExist)
	}
	p.yield()
	if text, ok := p.node.filesFor(name)[name]; ok {
		return text, nil
	}
	return nil, fs.ErrNotExist
}

func (p *process) writeFile(name string, text []byte) error {
	p.yield()
	p.node.filesFor(name)[name] = slices.Clone(text)
	p.endStep("write " + filepath.Base(name))
	return nil
}

func (p *process) removeAll(name string) error {
	p.yield()
	files := p.node.filesFor(name)
	before := len(files)
	maps.DeleteFunc(files, func(file string, _ []byte) bool { return file == name || strings.HasPrefix(file, name+"/") })
	if len(files) < before {
		p.endStep("remove " + filepath.Base(name))
	}
	return nil
}

func (p *process) findServer(context.Context, Call, postgresql.Params, *session) (*localServer, error) {
	return newModelServer(p), nil
}

func (*process) assumeOwner(server.Owner) error { return nil }

func (p *process) isActive(_ runDir, b background) bool {
	p.yield()
	return p.node.jobs[b].isAlive()
}

func (p *process) spawn(i *instance, b background, input any) error {
	if p.isActive(i.runDir, b) {
		return fs.ErrExist
	}
	err := i.runDir.store(b.file, input)
	p.node.jobs[b] = p.w.startProcess(p.node, b.action, func(job *process) { job.runAgent(b.action, p.environ) })
	p.endStep("start " + b.action)
	return err
}

func (p *process) sendKill(d runDir, b background) {
	if p.isActive(d, b) {
		p.node.jobs[b].kill()
		p.endStep("kill " + b.action)
	}
}
