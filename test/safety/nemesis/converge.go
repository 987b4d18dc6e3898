package main

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"gpcs/internal/api"
	"gpcs/internal/cib"
	"gpcs/internal/cib/txn"
	"gpcs/internal/daemon/crashloop"
	"gpcs/test/internal/failover"
	"gpcs/test/safety/nemesis/history"
	"gpcs/test/safety/oracle"
	"gpcs/test/testutil/wait"
)

const (
	// recoveryTimeout is how long the cluster may take to recover without an administrator's help.
	recoveryTimeout = 90 * time.Second
	pollInterval    = 250 * time.Millisecond
	// writeAge is how recent a node's last write must be for the node to count as writing.
	writeAge = 300 * time.Millisecond
)

// activeNodes returns the nodes that hold the virtual IP and the nodes that are writing to the shared file.
func (r *run) activeNodes() (holders, writers []string, err error) {
	for _, n := range r.nodes {
		if n.address.isActive.Load() {
			holders = append(holders, n.name)
		}
	}
	since := r.Now() - writeAge
	err = r.readWrites()
	return holders, r.writes.WritersSince(since), err
}

// isPaused reports whether a node is paused. A reboot ends a pause.
func (r *run) isPaused(name string) bool {
	return slices.ContainsFunc(r.nodes, func(n *node) bool {
		b := n.current.Load()
		return n.name == name && b != nil && b.paused
	})
}

// awaitService reports a violation unless the cluster provides both resources while a fault is still in effect. If
// elsewhere is set, resources on the fault's victims do not count.
func (r *run) awaitService(i injection, elsewhere bool) {
	isVictim := func(name string) bool { return elsewhere && slices.Contains(i.nodes, name) }
	if err := wait.Poll(recoveryTimeout, pollInterval, func() error {
		holders, writers, err := r.activeNodes()
		holders = slices.DeleteFunc(slices.DeleteFunc(holders, r.isPaused), isVictim)
		writers = slices.DeleteFunc(writers, isVictim)
		if err == nil && (len(holders) == 0 || len(writers) == 0) {
			err = fmt.Errorf("the virtual IP is on %v, the writer on %v", holders, writers)
		}
		return err
	}); err != nil {
		r.Report(history.NoService, "%v", err)
		r.saveStatus()
	}
}

// converge pauses the clients and waits until the cluster is healthy. It records the CIB and then empties the set.
func (r *run) converge() error {
	r.clients.Lock()
	defer r.clients.Unlock()
	began := r.Now()
	var doc *cib.Document
	err := wait.Poll(recoveryTimeout, pollInterval, func() (err error) {
		if err := errors.Join(r.checkMembership(), r.checkResources()); err != nil {
			return err
		}
		if doc, err = r.commonCIB(); err != nil {
			return err
		}
		return r.checkIdle()
	})
	if err != nil {
		r.Add(oracle.Event{At: r.Now(), Kind: oracle.Unrest, Name: err.Error()})
		r.saveStatus()
		return fmt.Errorf("the cluster did not recover within %v: %w", recoveryTimeout, err)
	}
	values, set := contents(doc)
	saved, err := r.saved()
	if err != nil {
		return err
	}
	now := r.Now()
	r.Add(oracle.Event{At: now, Began: began, Kind: oracle.Read, Values: values},
		oracle.Event{At: now, Kind: oracle.Stored, Present: set, Saved: saved},
		oracle.Event{At: now, Kind: oracle.Setup, Cluster: r.setup.describe(r.setup.tolerance())}, // the repairs restore the token
		oracle.Event{At: now, Kind: oracle.Rest})
	r.beginRound(now)
	r.clear(set)
	return wait.Poll(recoveryTimeout, pollInterval, r.checkDaemonsStable)
}

// beginRound resets what nemesis counts per round.
func (r *run) beginRound(now time.Duration) {
	for i := r.roundStart; i < len(r.injections); i++ {
		r.injections[i].recovered = now
	}
	r.roundStart = len(r.injections)
	for _, n := range r.nodes {
		n.crashes.Store(0)
	}
}

// checkDaemonsStable returns an error while a daemon still counts earlier crashes. Nemesis counts them per round.
func (r *run) checkDaemonsStable() error {
	for _, n := range r.nodes {
		if b := n.current.Load(); b != nil && crashloop.NewCounter(b.root).Count() > 0 {
			return fmt.Errorf("gpcsd on %s has not become stable", n.name)
		}
	}
	return nil
}

// saveStatus stores each node's status next to its log, for diagnosis.
func (r *run) saveStatus() {
	for _, n := range r.nodes {
		file := fmt.Sprintf("%s/%s-status-%.0f.txt", sharedDir, n.name, r.Now().Seconds())
		if err := n.shell(commandTimeout, "pcs status --full >"+file+" 2>&1"); err != nil {
			r.Note("%v", err)
		}
	}
}

// checkMembership returns an error unless all nodes are online in one quorate view.
func (r *run) checkMembership() error {
	_, err := r.fullView()
	return err
}

// inFullView calls do. It returns an error unless all nodes were in one quorate view throughout the call.
func (r *run) inFullView(do func() error) error {
	before, err := r.fullView()
	if err != nil {
		return err
	}
	if err := do(); err != nil {
		return err
	}
	after, err := r.fullView()
	if err == nil && after.Counter != before.Counter {
		return errors.New("the view changed during the command")
	}
	return err
}

// fullView returns the quorate view in which all nodes are online, or an error if there is none.
func (r *run) fullView() (api.View, error) {
	var view api.View
	for _, n := range r.nodes {
		s, err := n.state()
		switch {
		case err != nil:
			return view, err
		case !s.Running || s.View.DC == 0 || !s.View.Quorate:
			return view, fmt.Errorf("%s: running %v, DC %d, quorate %v", n.name, s.Running, s.View.DC, s.View.Quorate)
		case slices.ContainsFunc(s.Warnings, func(text string) bool { return strings.Contains(text, "cannot be stored") }):
			return view, fmt.Errorf("%s cannot store its CIB, so it may not have saved its lost changes", n.name)
		case s.Device != nil && !s.Device.Votes:
			return view, fmt.Errorf("%s lacks the quorum device's vote: %s", n.name, s.Device.Error)
		case view.Counter != 0 && s.View.Counter != view.Counter:
			return view, fmt.Errorf("%s and %s are in different views", n.name, r.nodes[0].name)
		}
		for _, m := range s.View.Members {
			if !m.Online {
				return view, fmt.Errorf("%s: %s is not online", n.name, m.Name)
			}
		}
		view = s.View
	}
	return view, nil
}

// checkResources returns an error unless each resource is active on exactly one node and the virtual IP is reachable.
func (r *run) checkResources() error {
	holders, writers, err := r.activeNodes()
	if err != nil {
		return err
	}
	if len(holders) != 1 || len(writers) != 1 {
		return fmt.Errorf("the virtual IP is on %v, the writer on %v", holders, writers)
	}
	if err := r.checkHealth(writers); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(context.Background(), time.Second)
	defer cancel()
	conn, err := r.cluster.Client.Dial(ctx, "tcp", net.JoinHostPort(failover.VIP, "2224"))
	if err != nil {
		return fmt.Errorf("connect to the virtual IP: %w", err)
	}
	return conn.Close()
}

// checkIdle returns an error if an action is pending. A pending fencing would add a fault to the next round.
func (r *run) checkIdle() error {
	daemon, err := r.nodes[0].daemon()
	if err != nil {
		return err
	}
	idle, err := daemon.Idle(context.Background(), time.Second)
	if err == nil && !idle {
		err = errors.New("the cluster has pending actions")
	}
	return err
}

// commonCIB returns the CIB that all nodes hold, or an error if they differ.
func (r *run) commonCIB() (*cib.Document, error) {
	var doc *cib.Document
	digests := map[string]string{}
	for _, n := range r.nodes {
		var err error
		if doc, err = n.readCIB(true); err != nil {
			return nil, err
		}
		digests[n.name] = doc.Version().String() + " " + doc.Digest()
		if digests[n.name] != digests[r.nodes[0].name] {
			return nil, fmt.Errorf("the nodes hold different CIBs: %v", digests)
		}
	}
	return doc, nil
}

// saved returns the items in the patches and CIBs that the nodes have stored as lost changes, and removes the files.
func (r *run) saved() ([]string, error) {
	var items []string
	for _, node := range r.cluster.Nodes() {
		files, err := filepath.Glob(filepath.Join(r.cluster.StatePath(node), "gpcs/lost-changes/[^.]*"))
		if err != nil {
			return nil, err
		}
		for _, name := range files {
			text, err := os.ReadFile(name)
			if err != nil {
				return nil, err
			}
			kept, err := cib.ParseElement(text)
			if err != nil {
				return nil, fmt.Errorf("%s: %w", name, err)
			}
			items = append(items, itemsIn(kept)...)
			if err := os.Remove(name); err != nil {
				return nil, err
			}
		}
	}
	return items, nil
}

// itemsIn returns the set items that occur in a patch or CIB.
func itemsIn(e *cib.Element) []string {
	var items []string
	if e.Tag == "nvpair" {
		if item, ok := strings.CutPrefix(e.SelectAttrValue("name", ""), setPrefix); ok {
			items = append(items, item)
		}
	}
	for _, c := range e.ChildElements() {
		items = append(items, itemsIn(c)...)
	}
	return items
}

// clear deletes the verified set items from the CIB, so that the CIB does not grow without bound.
func (r *run) clear(set []string) {
	if len(set) == 0 {
		return
	}
	var ops []cib.Op
	for _, item := range set {
		ops = append(ops, cib.Op{Kind: cib.Delete, Path: attributes + "/nvpair[@id='nodes-1-" + setPrefix + item + "']"})
	}
	if outcome, _ := r.nodes[0].changeCIB(txn.Request{Client: "nemesis", Ops: ops}); outcome != oracle.Replaceable {
		r.Note("failed to delete the node attributes that the clients added: %s", outcome)
	}
}
