package controller

import (
	"cmp"
	"fmt"
	"strconv"
	"strings"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/fence"
)

func (c *fenceCoordinator) newRecord(now time.Time, f *fencing) fence.Record {
	return fence.Record{ID: fmt.Sprintf("%s-%d", c.cfg.UUID, f.seq), Target: f.request.Target, Action: f.request.Action,
		Origin: f.request.Origin, Client: f.request.Client, Cause: c.recordedCause(f), CompletedMS: now.UnixMilli()}
}

// addRecords returns the operations of one request that append records to the fencing history. The first record is chained
// to the last one in the CIB. A record of another pending request is not used, because that request can be rejected.
func (c *fenceCoordinator) addRecords(records ...fence.Record) (ops []cib.Op) {
	if len(records) == 0 {
		return nil
	}
	prev := cmp.Or(fence.LastHash(fence.Records(c.doc)), c.cfg.LastRecord)
	for _, r := range records {
		r = fence.Chain(r, prev)
		ops, prev = append(ops, fence.Append(c.doc, r)...), r.Hash
	}
	return ops
}

// membershipRecords returns the operations that add a fencing ledger record for each unproven reset, and for each node
// that has just left cleanly. Such a node has stopped its resources, which allows other nodes to start them.
func (c *fenceCoordinator) membershipRecords(now time.Time, unproven map[uint32][]fence.Record) []cib.Op {
	if !c.options(now).fencing {
		return nil
	}
	var records []fence.Record
	for _, n := range c.view.Nodes {
		records = append(records, unproven[n.ID]...)
		have := cib.NodeState(c.doc, idText(n.ID))
		if n.Online || !n.Left || have == nil || !cib.RecordedUp(have) {
			continue
		}
		c.seq++
		records = append(records, fence.Record{ID: fmt.Sprintf("%s-%d", c.cfg.UUID, c.seq), Target: n.Name, Action: fence.Leave,
			State: fence.Success, Origin: n.Name, Client: controllerClient, Proof: "left after it had stopped what it ran",
			CompletedMS: now.UnixMilli()})
	}
	return c.addRecords(records...)
}

// lastMembershipID returns a node's membership ID in the view or, if the node is offline, in the CIB.
func (c *fenceCoordinator) lastMembershipID(id string) string {
	if n := c.view.node(id); n.Online {
		return n.membershipID()
	}
	return c.storedMembershipID(id)
}

// storedMembershipID returns a node's membership ID in the CIB, or "".
func (c *fenceCoordinator) storedMembershipID(id string) string {
	if have := cib.NodeState(c.doc, id); have != nil {
		return cib.Incarnation(have)
	}
	return ""
}

// markFenced returns the operations that mark a node as fenced in the status section. membershipID identifies the
// fenced daemon. The node counts as down until another daemon joins, even if the view still contains it. switchOn lists
// the devices that still have to power the node on, so that any later DC can finish the reboot. joining is as for
// unlessRejoined.
func markFenced(doc *cib.Document, id, name, membershipID, joining string, switchOn []string) []cib.Op {
	on := strings.Join(switchOn, ",")
	have := cib.NodeState(doc, id)
	state := cib.NewElement("node_state", "id", id,
		"uname", name, "in_ccm", "false", "crmd", "offline", "join", "down", "expected", "down", "fenced", membershipID,
		"crm-debug-origin", "send_stonith_update")
	if membershipID != "" { // differs from the recorded one if the node has rejoined during its fencing
		state.CreateAttr("incarnation", membershipID)
	}
	if on != "" || have != nil && cib.AwaitsSwitchOn(have) {
		state.CreateAttr(cib.SwitchOnAttr, on)
	}
	return []cib.Op{unlessRejoined(doc, id, joining), deleteNodeSection(id, "lrm"), deleteNodeSection(id, "transient_attributes"),
		cib.ModifyStatus(state)}
}

// unlessRejoined returns an operation that fails if the node's recorded membership is no longer the one in doc. This DC may
// receive another partition's CIB before its request is applied. joining is also accepted, because this DC may have
// submitted that membership before the fencing.
func unlessRejoined(doc *cib.Document, id, joining string) cib.Op {
	recorded := ""
	if have := cib.NodeState(doc, id); have != nil {
		recorded = cib.Incarnation(have)
	}
	return cib.Op{Kind: cib.Modify, XML: string(cib.Print(cib.NewElement("node_state", "id", id))), Path: fmt.Sprintf(
		"/cib/status[not(node_state[@id='%s' and @incarnation and @incarnation!='%s' and @incarnation!='%s'])]", id, recorded, joining)}
}

// WasFenced reports whether the CIB shows the given incarnation of a node as fenced.
func WasFenced(doc *cib.Document, id string, incarnation uint64) bool {
	return isFenced(cib.NodeState(doc, id), incarnation)
}

// isFenced reports whether a node_state element shows the given incarnation as fenced.
func isFenced(state *cib.Element, incarnation uint64) bool {
	return state != nil && isOfIncarnation(cib.FencedIncarnation(state), incarnation)
}

// isOfIncarnation reports whether a membership ID belongs to the given incarnation, which is 0 for no daemon.
func isOfIncarnation(membershipID string, incarnation uint64) bool {
	daemon, _, _ := strings.Cut(membershipID, "-")
	return incarnation != 0 && daemon == strconv.FormatUint(incarnation, 10)
}

// markUnfenced returns the operation that records an unfencing in the node attributes that Pacemaker uses. The digests
// let the scheduler unfence the node again when a device's parameters change.
func markUnfenced(id string, now time.Time, digests [2]string) cib.Op {
	var pairs []*cib.Element
	addPair := func(name, value string) {
		if value != "" {
			pairs = append(pairs, cib.NewTransientPair(id, name, value))
		}
	}
	addPair(ophistory.UnfencedAttribute, strconv.FormatInt(now.Unix(), 10))
	addPair("#digests-all", digests[0])
	addPair("#digests-secure", digests[1])
	state := cib.NewElement("node_state", "id", id)
	state.AddChild(cib.NewTransient(id, pairs...))
	return cib.ModifyStatus(state)
}
