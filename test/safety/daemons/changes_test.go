package daemons

import (
	"fmt"
	"os"
	"slices"
	"strings"

	"gpcs/internal/admin/command"
	"gpcs/test/safety/histories"
	"gpcs/test/safety/oracle"
)

// changeLog tracks the effects that acknowledged commands must have. It finds the effect of a command by running it with -f on
// the configuration that the earlier commands have asked for.
type changeLog struct {
	// intended is nil from a command with an unknown effect until the cluster is at rest with all members.
	intended *configuration
	acked    []*change
	// edits counts the commands that may have changed the configuration. isTemporary is true if the first one reverts itself.
	edits       int
	isTemporary bool
}

// change is a command that may edit the configuration.
type change struct {
	request
	before   *configuration // on the disk of the command's node
	from, to *configuration // the intended configurations; to is nil if the effect is unknown
	settings []setting      // those that no later command has changed
	id       string
}

func (c *cluster) beginChange(r request, d *command.Descriptor) *change {
	ch := &change{request: r, before: storedConfiguration(r.on)}
	c.locked(func() { ch.from = c.admin.changes.intended })
	if ch.from == nil || d.Plan != command.PlanCIB || ch.isTemporary() {
		return ch
	}
	file, err := os.CreateTemp(c.dir, "intended")
	check(err)
	check(file.Close())
	check(os.WriteFile(file.Name(), ch.from.doc.Bytes(), 0o600))
	line := slices.DeleteFunc(slices.Concat(histories.Line{"-f", file.Name()}, r.line), func(word string) bool { return strings.HasPrefix(word, "--wait") })
	if _, ok := c.runPCS(r.on, line); ok {
		text, err := os.ReadFile(file.Name())
		check(err)
		ch.to = parseConfiguration(text)
	}
	return ch
}

func (ch *change) isTemporary() bool {
	return ch.deadline() > 0 || slices.Contains(temporaryCommands, ch.name)
}

func (c *cluster) endChangeLocked(ch *change, after *configuration, ok bool) {
	log := &c.admin.changes
	hasEdited := ch.has("--confirm") || ch.before == nil || after == nil || len(after.changed(ch.before)) > 0
	if ch.to == nil && !hasEdited && !ch.isTemporary() && (ok || len(c.faults.touched) == 0) {
		return
	}
	if log.edits++; ch.isTemporary() && log.edits == 1 {
		log.isTemporary = true
		return
	}
	if ch.to == nil || ch.from != log.intended || log.isTemporary {
		log.intended, log.acked = nil, nil
		return
	}
	ch.settings = ch.to.changed(ch.from)
	for _, earlier := range log.acked {
		earlier.settings = slices.DeleteFunc(earlier.settings, func(s setting) bool { return slices.Contains(ch.settings, s) })
	}
	if !ok {
		log.intended = nil
		return
	}
	ch.id = fmt.Sprintf("pcs %s (%d)", ch.line, log.edits)
	log.intended, log.acked = ch.to, append(log.acked, ch)
	c.emitLocked(oracle.Event{Kind: oracle.Change, ID: ch.id, Node: ch.on.Name, Outcome: c.outcomeLocked(ch.on)})
}

// outcomeLocked returns Kept if a node certainly was in a partition with a majority.
func (c *cluster) outcomeLocked(on *node) oracle.Outcome {
	if on.isJoining && len(c.faults.touched) > 0 { // the tolerance applies only to a node that has joined
		return oracle.Replaceable
	}
	healthy := slices.DeleteFunc(c.runningMembersLocked(), func(n *node) bool { return c.faults.touched[n] > c.tolerated() })
	if slices.Contains(healthy, on) && 2*len(healthy) > len(c.admin.members) {
		return oracle.Kept
	}
	return oracle.Replaceable
}

// leftoverLocked describes a temporary change that is still in effect, or returns "".
func (c *cluster) leftoverLocked(now *configuration) string {
	if log := c.admin.changes; log.isTemporary && log.edits == 1 && log.intended != nil && len(now.changed(log.intended)) > 0 {
		return fmt.Sprintf("a temporary change has left %v", now.changed(log.intended))
	}
	return ""
}

// judgeChanges tells the oracle which changes a cluster with all its members has kept. A change counts as saved if any node has
// saved changes.
func (c *cluster) judgeChanges(now *configuration, members []*node) {
	isSaved := false
	for _, n := range members {
		if state, _ := c.state(n.Name); slices.ContainsFunc(state.Warnings, func(w string) bool { return strings.Contains(w, "pcs cluster lost-changes") }) {
			isSaved = true
			c.pcs(n, "cluster lost-changes clear")
		}
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	stored := oracle.Event{Kind: oracle.Stored}
	for _, e := range c.events {
		if e.Kind != oracle.Change {
			continue
		}
		i := slices.IndexFunc(c.admin.changes.acked, func(ch *change) bool { return ch.id == e.ID })
		if i < 0 || c.admin.changes.acked[i].isPresentIn(now) { // a later command may have replaced the change
			stored.Present = append(stored.Present, e.ID)
		} else if isSaved {
			stored.Saved = append(stored.Saved, e.ID)
		}
	}
	c.emitLocked(stored)
	c.admin.changes = changeLog{intended: now}
}

func (ch *change) isPresentIn(now *configuration) bool {
	return !slices.ContainsFunc(ch.settings, func(s setting) bool { return now.settings[s] != ch.to.settings[s] })
}
