package simulator

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/txn"
	"gpcs/internal/cluster/membership"
	"gpcs/internal/cluster/replica"
	"gpcs/test/safety/oracle"
)

type callKind string

const (
	kindSet      callKind = "set"    // sets a key unconditionally
	kindCAS      callKind = "cas"    // sets a key only if the CIB is still at a given epoch
	kindCreate   callKind = "create" // creates a new element
	kindRead     callKind = "read"
	kindStatus   callKind = "status"   // changes the status section, which is kept only in memory
	kindPosition callKind = "position" // raises the confirmed position of a database
	kindAdmin    callKind = "admin"    // an administrator's change
)

// call is one client request and its outcome.
type call struct {
	id     string
	client *client
	d      *daemon
	kind   callKind
	key    string
	value  string
	op     cib.Op // for kindAdmin
	// walPosition is the position that a kindPosition call writes. For a read, it is the lowest one that may be returned.
	walPosition int
	base        int64       // for kindCAS: the expected epoch
	baseRead    *readResult // for kindCAS: the expected configuration, or nil to compare only the epoch

	begun, ended int64 // logical times; ended is 0 if the outcome is unknown
	ok           bool  // false with ended != 0 means rejected because of a conflict
	epoch        int64 // the epoch after the call
	position     int64 // of a change among those in the final CIB, starting at 1
	keys         string

	// shown is the CIB that a read returned in a quorate view without a majority. It may contain an edit that was
	// never acknowledged and is discarded later, see "Which CIB takes precedence" in cluster/DESIGN.md.
	shown *cib.Document

	done func(replica.Reply) // set only for requests that an engine submits
}

// readResult is the configuration that a client has read.
type readResult struct {
	base *cib.Base
	keys string
}

// client sends one request at a time, each to a random node.
type client struct {
	w       *world
	n       int
	current *call
	epoch   int64       // the last epoch seen with quorum
	seen    *readResult // the configuration at that epoch, or nil if the client has not read it
	stopped bool
}

// keyCount is the number of keys that clients write.
const keyCount = 3

func (c *client) next() {
	w := c.w
	if c.stopped {
		return
	}
	h := w.hosts[w.rnd.IntN(len(w.hosts))]
	if h.d == nil || c.current != nil {
		w.after(w.between(token/10, token), c.next)
		return
	}
	w.requestSeq++
	k := &call{id: fmt.Sprintf("c%d", w.requestSeq), client: c, d: h.d, value: fmt.Sprintf("v%d", w.requestSeq),
		key: fmt.Sprintf("k%d", w.rnd.IntN(keyCount)), base: c.epoch}
	k.kind = []callKind{kindSet, kindSet, kindCAS, kindCAS, kindCreate, kindRead, kindRead, kindStatus}[w.rnd.IntN(8)]
	if w.hasDatabase && w.chance(3) {
		k.kind, k.walPosition = kindPosition, w.requestSeq
	}
	if w.reconfigures && k.kind == kindCAS {
		k.baseRead = c.seen
	}
	if k.kind == kindRead {
		k.walPosition = w.ackedPosition
	}
	c.current = k
	w.logicalTime++
	k.begun = w.logicalTime
	if k.kind == kindRead || k.isEdit() {
		w.history = append(w.history, k)
	}
	w.logf("client %d sends to %s: %s %s %s=%s base %d", c.n, h.name, k.id, k.kind, k.key, k.value, k.base)
	k.submit()
}

// isEdit reports whether the call changes the configuration, and so its epoch.
func (k *call) isEdit() bool {
	return k.kind != kindRead && k.kind != kindStatus && k.kind != kindPosition
}

func (k *call) submit() {
	c, d, w := k.client, k.d, k.client.w
	d.runOrDefer(arrival, func() {
		if c.current != k {
			return // the client gave up while the node was stalled
		}
		d.calls[k.id] = k
		if k.kind == kindRead {
			d.inLoop(func() { d.applyEffects(d.core.StepReplica(replica.Read{ID: k.id}, d.h.wall())) })
			return
		}
		d.inLoop(func() { d.applyEffects(d.core.StepReplica(replica.Submit{Request: k.request()}, d.h.wall())) })
	})
	d.after(w.between(2*token, 12*token), timer, func() {
		if c.current == k {
			w.logf("client %d cancels %s", c.n, k.id)
			delete(d.calls, k.id)
			d.inLoop(func() { d.applyEffects(d.core.StepReplica(replica.Cancel{ID: k.id}, d.h.wall())) })
			c.finishCall()
		}
	})
}

// daemonDied ends the client's request if it was sent to d.
func (c *client) daemonDied(d *daemon) {
	if c.current != nil && c.current.d == d {
		c.finishCall()
	}
}

// finishCall ends the current request and schedules the next one.
func (c *client) finishCall() {
	if c.current.ended == 0 {
		c.w.stats.Unknown++
	}
	c.current = nil
	pause := token
	if c.w.opt.Fencing {
		pause = 4 * token
	}
	c.w.after(c.w.between(10*time.Millisecond, pause), c.next)
}

func (k *call) request() txn.Request {
	r := txn.Request{ID: k.id, Origin: k.d.h.name, Client: "sim", User: "root"}
	switch k.kind {
	case kindStatus:
		r.Ops = []cib.Op{{Kind: cib.Modify, XML: fmt.Sprintf(`<status><tickets><ticket_state id="%s" owner="%s"/></tickets></status>`, k.key, k.value)}}
	case kindPosition:
		r.Ops = []cib.Op{raisePositionOp(k.walPosition)}
	case kindAdmin:
		r.Ops = []cib.Op{k.op, k.markerOp()}
	case kindCreate:
		r.Ops = []cib.Op{k.markerOp()}
	default:
		r.Ops = []cib.Op{{Kind: cib.Modify, XML: fmt.Sprintf(
			`<crm_config><cluster_property_set id="sim"><nvpair id="sim-%s" name="%s" value="%s"/></cluster_property_set></crm_config>`,
			k.key, k.key, k.value)}, k.markerOp()}
	}
	if k.kind == kindCAS {
		r.Base = &cib.Base{Version: cib.Version{Epoch: k.base}}
		if k.baseRead != nil {
			r.Base = k.baseRead.base
		}
	}
	return r
}

// markerOp returns an operation that leaves a permanent marker for this change in the CIB. The operation fails if the
// change has already been applied.
func (k *call) markerOp() cib.Op {
	return cib.Op{Kind: cib.Create, Path: "/cib/configuration/crm_config/cluster_property_set[@id='sim']",
		XML: fmt.Sprintf(`<nvpair id="sim-%s" name="%s" value="1"/>`, k.id, k.id)}
}

// changeMarkers returns the IDs of the changes in doc, each with its position. Markers are appended in order.
func changeMarkers(doc *cib.Document) map[string]int64 {
	ids := map[string]int64{}
	for _, nv := range simSet(doc) {
		if name := nv.SelectAttrValue("name", ""); name[0] == 'c' {
			ids[name] = int64(len(ids) + 1)
		}
	}
	return ids
}

func simSet(doc *cib.Document) []*cib.Element {
	for _, set := range doc.Section("crm_config").SelectElements("cluster_property_set") {
		if set.SelectAttrValue("id", "") == "sim" {
			return set.SelectElements("nvpair")
		}
	}
	return nil
}

// handleReply records the response to a request. A response without quorum promises only that the change will not be
// silently discarded, so the history treats its outcome as unknown.
func (k *call) handleReply(r replica.Reply, quorate bool) {
	if k.done != nil {
		k.done(r)
		return
	}
	w := k.client.w
	w.logf("client %d received the response to %s: %s quorate %v %v", k.client.n, k.id, r.Version, quorate, r.Err)
	refused := errors.Is(r.Err, cib.ErrConflict) && !errors.Is(r.Err, txn.ErrMayBeApplied)
	if quorate && (r.Err == nil || refused) {
		w.logicalTime++
		if k.ended = w.logicalTime; k.kind == kindRead && w.recentDiskFailure() {
			k.ended = 0
		}
		k.ok = r.Err == nil
		k.epoch = r.Version.Epoch
		w.stats.Acked++
		switch {
		case k.kind == kindRead:
			w.stats.Reads++
			w.checkPositionKept(r.Doc, k.walPosition)
			k.epoch, k.keys = r.Doc.Version().Epoch, keysOf(r.Doc)
			if v := k.d.core.View(); v != nil && !v.Quorum.Majority && len(v.Members) < len(w.conf.nodes) {
				k.shown = r.Doc
			}
			k.client.epoch, k.client.seen = k.epoch, &readResult{r.Doc.Base(), k.keys}
		case k.ok && k.kind == kindPosition:
			w.stats.Positions++
			w.ackedPosition = max(w.ackedPosition, k.walPosition)
		case k.ok && k.isEdit():
			k.client.epoch, k.client.seen = k.epoch, nil
		}
	}
	if k.isEdit() {
		w.report(oracle.Event{Kind: oracle.Change, ID: k.id, Node: k.d.h.name, Outcome: k.outcome(r.Err == nil, refused, quorate)})
		k.d.h.hasLoneEdit = k.d.h.hasLoneEdit || !quorate && r.Err == nil
	}
	k.d.noteLoneEdit()
	if errors.Is(r.Err, cib.ErrExists) {
		w.fail("request %s was applied twice", k.id)
	}
	k.client.finishCall()
	if v := k.d.core.View(); quorate && v != nil {
		w.trigger(onResponse, w.hosts[v.DC-1])
	}
}

// outcome returns what docs/concepts/guarantees.md promises for a response.
func (k *call) outcome(isAcknowledged, isRefused, quorate bool) oracle.Outcome {
	switch {
	case isAcknowledged && (quorate || k.d.isSurvivor()) && !k.client.w.mayLoseDisks:
		return oracle.Kept
	case isAcknowledged:
		return oracle.Replaceable
	case isRefused && quorate:
		return oracle.Refused
	}
	return oracle.Unknown
}

// recentDiskFailure reports whether a disk write has recently failed on any node. Reads succeed in that state but may
// return changes that are not durable. The authors of those changes have received an error.
func (w *world) recentDiskFailure() bool {
	return slices.ContainsFunc(w.hosts, (*host).hadDiskFailure)
}

func (h *host) hadDiskFailure() bool {
	return h.writesFailUntil != 0 && h.w.now-h.writesFailUntil < 3*token
}

// lacksWorkingDisks reports whether the members of v that have a working disk may be too few for a majority. A change
// that they acknowledge can be replaced, like one that was made without quorum.
func (w *world) lacksWorkingDisks(v *membership.View) bool {
	working := slices.DeleteFunc(v.IDs(), func(id uint32) bool { return w.hosts[id-1].hadDiskFailure() })
	return len(working) < len(v.Members) && (!v.Quorum.Majority || 2*w.conf.votes.Total(working) <= max(v.Quorum.Expected, w.conf.votes.Total(w.conf.nodes)))
}

func (w *world) hostNamed(name string) *host {
	for _, h := range w.machines() {
		if h.name == name {
			return h
		}
	}
	return nil
}

// keysOf returns the values of the clients' keys, separated by spaces.
func keysOf(doc *cib.Document) string {
	values := [keyCount]string{}
	for _, nv := range simSet(doc) {
		if name := nv.SelectAttrValue("name", ""); name[0] == 'k' {
			values[name[1]-'0'] = nv.SelectAttrValue("value", "")
		}
	}
	return strings.Join(values[:], " ")
}
