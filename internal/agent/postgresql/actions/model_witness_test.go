package actions

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	"gpcs/internal/agent/postgresql"
	"gpcs/internal/cib/dbrecord"
	"gpcs/internal/cib/nonce"
)

// This file models the witness of a pair, and the faults against which its nonce protects: a paused node, and one that
// returns without a reset.

type modelWitness struct {
	key, stored string
	// earlier has each nonce that the witness has stored.
	earlier []string
	// abandoned is a request whose sender has given up. It can still take effect before the next one.
	abandoned      *nonce.Request
	isFull, isDown bool
	// isTurnedOff is the parameter use_witness. isNodeOutdated lowers the cluster's feature level.
	isTurnedOff, isNodeOutdated bool
}

func (m *modelWitness) apply(r nonce.Request) nonce.Reply {
	if r.Database != m.key { // the model has one database at a time
		m.key, m.stored, m.earlier = r.Database, "", nil
	}
	after, outcome := r.Apply(m.stored)
	if after != m.stored && after != "" {
		m.earlier = append(m.earlier, after)
	}
	m.stored = after
	return nonce.Reply{Outcome: outcome, Nonce: after}
}

func (m *modelWitness) erase() { m.stored, m.abandoned = "", nil }

// askWitness executes the option of nonce.Tool, and returns its output.
func (p *process) askWitness(option string) string {
	var r nonce.Request
	if _, text, _ := strings.Cut(option, "="); json.Unmarshal([]byte(text), &r) != nil {
		p.w.failf("the option %s is invalid", option)
	}
	reply := p.w.answer(r)
	p.wasDisturbed = p.wasDisturbed || p.w.storesNonces && (reply.Outcome != nonce.Done || r.Op == nonce.Read &&
		reply.Nonce != string(p.node.record().Nonce))
	if r.Op != nonce.Read {
		p.endStep("WITNESS " + string(r.Op) + " " + r.Old + " " + r.New + ": " + string(reply.Outcome))
	}
	text, _ := json.Marshal(reply) // it has only strings
	return string(text)
}

func (w *world) answer(r nonce.Request) nonce.Reply {
	m := &w.witness
	switch {
	case !w.storesNonces:
		return nonce.Failure(nonce.Unsupported, "it is corosync-qnetd")
	case m.isDown:
		return nonce.Failure(nonce.Unreachable, "no route to host")
	case m.isFull:
		return nonce.Failure(nonce.CannotStore, "no space left on device")
	}
	if m.abandoned != nil && w.oneIn(2) {
		m.apply(*m.abandoned)
	}
	if m.abandoned = nil; w.isLossy && w.oneIn(10) {
		if m.abandoned = &r; w.oneIn(2) {
			m.apply(r)
			m.abandoned = nil
		}
		return nonce.Failure(nonce.Unreachable, "timeout")
	}
	return m.apply(r)
}

func (p *process) randomText() string { return fmt.Sprintf("%016x", p.delays.Uint64()) }

func (p *process) featureLevel(context.Context) int {
	if p.yield(); p.w.witness.isNodeOutdated {
		return dbrecord.NonceLevel - 1
	}
	return dbrecord.NonceLevel
}

// record returns the record in the node's CIB.
func (n *node) record() postgresql.Record {
	r, _ := postgresql.ParseRecord(n.stored.text) // the judge has checked it
	return r
}

func (w *world) peerOf(n *node) *node { return w.find(func(other *node) bool { return other != n }) }

// hasDisksFor is the DC's check of a write.
func (w *world) hasDisksFor(writer *node, text string) bool {
	disks := len(w.nodesThat(func(n *node) bool { return n.isMember && n.frozenCIB == nil }))
	if dbrecord.NeedsMajority(writer.stored.text, text) {
		return 2*disks > w.size
	}
	return disks > 0
}

// failSystemDisk keeps a node from storing its CIB until it reboots.
func (w *world) failSystemDisk(n *node) {
	if n.isUp && n.frozenCIB == nil && w.peerOf(n).frozenCIB == nil && n.record().Nonce != "" {
		n.frozenCIB = new(n.stored)
	}
}

// requireNonce waits until the witness and both nodes have the record's nonce.
func (w *world) requireNonce() {
	w.require("a nonce on both nodes and the witness", recoveryTime, func() bool {
		mark := string(w.recorded.Nonce)
		lacksMark := func(n *node) bool { return n.attributes[postgresql.NonceAttribute(resourceID)] != mark }
		return !w.storesNonces || mark != "" && w.witness.stored == mark && w.find(lacksMark) == nil
	})
}

// revertWitnessHarmlessly returns the witness to an earlier nonce, unless a node could continue from that.
func (w *world) revertWitnessHarmlessly() {
	if len(w.witness.earlier) == 0 {
		return
	}
	old := pick(w, w.witness.earlier)
	claim := strings.Split(old, "-")[1]
	holdsIt := func(n *node) bool {
		texts := []string{n.stored.text, string(n.agentFiles[n.agentDir()+"/"+claimFile])}
		if n.frozenCIB != nil {
			texts = append(texts, n.frozenCIB.text)
		}
		return slices.ContainsFunc(texts, func(text string) bool { return strings.Contains(text, claim) })
	}
	if w.find(holdsIt) == nil {
		w.witness.stored, w.witness.abandoned = old, nil
	}
}

// releasedState ends the node_state of a node whose instance the DC has recorded as released.
const releasedState = `in_ccm="false" crmd="offline" join="down" expected="member" incarnation="1"><lrm><lrm_resources>` +
	`<lrm_resource released="1" ` + primitiveAttributes + `><lrm_rsc_op id="db_last_0" operation="stop" call-id="1" ` +
	`rc-code="0" op-status="0" interval="0"/></lrm_resource></lrm_resources></lrm>`

// release ends the lease of a lost node. The DC records that for every database, so that the agent's own conditions are
// tested. The node kills a primary together with all processes of the agent, unless it is paused.
func (w *world) release(n *node) {
	w.logf("%s counts as released", n.name)
	n.hasReleased, w.hasFenced = true, true
	if n.role != promoted || n.isPaused || !n.isUp || w.oneIn(3) { // nothing may depend on the kill
		return
	}
	n.server = nil
	for _, job := range n.jobs {
		job.kill()
	}
}

// pause stops a node together with its clock. Only a record with a nonce and synchronous commits is safe from that.
func (w *world) pause(n *node, duration time.Duration) {
	r := n.record()
	if !n.isMember || n.isPartitioned || r.Nonce == "" || w.acceptsLoss {
		return
	}
	w.logf("%s is paused", n.name)
	n.isPaused = true
	close(n.pauses)
	w.partition(n)
	if duration != forever {
		w.resume(n, duration)
	}
}

// resume ends a pause after a delay. The node then joins the members, or gets the witness's vote if there are none.
func (w *world) resume(n *node, delay time.Duration) {
	pause := n.pauses
	w.startProcess(nil, "resume", func(p *process) {
		p.sleep(delay)
		p.await(forever, func() bool { return w.find(isSilent) == nil })
		if n.isPaused && n.pauses == pause {
			w.logf("%s resumes", n.name)
			n.isPaused, n.pauses = false, make(chan struct{})
			w.admit(n, n.attributes)
		}
	})
}

// partitionBriefly lets a node rejoin after its release, and before it is fenced.
func (w *world) partitionBriefly(n *node) {
	w.partition(n)
	w.startProcess(nil, "rejoin", func(p *process) {
		if !p.await(5*time.Second, func() bool { return n.hasReleased }) {
			return
		}
		if p.sleep(w.upTo(time.Second)); n.hasReleased && n.isUp && !n.isPaused && w.find(isSilent) == nil {
			w.logf("%s rejoins", n.name)
			if n.role == promoted && n.server == nil && w.oneIn(2) {
				n.role = stopped // no probe corrects the history
			}
			w.admit(n, n.attributes)
		}
	})
}
