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

// newRecord returns the ledger record of an operation, without its outcome. All records of one operation have the same
// ID.
func (c *fenceCoordinator) newRecord(now time.Time, f *fencing) fence.Record {
	return fence.Record{
		ID:          fmt.Sprintf("%s-%d", c.cfg.UUID, f.seq),
		Target:      f.request.Target,
		Action:      f.request.Action,
		Origin:      f.request.Origin,
		Client:      f.request.Client,
		Cause:       c.recordedCause(f),
		CompletedMS: now.UnixMilli(),
	}
}

// addRecords returns the operations of one request that append records to the fencing history. The first record is
// chained to the last one in the CIB. A record of another pending request is not used, because that request can be
// rejected.
func (c *fenceCoordinator) addRecords(records ...fence.Record) (ops []cib.Op) {
	if len(records) == 0 {
		return nil
	}
	prev := cmp.Or(fence.LastHash(fence.Records(c.doc)), c.cfg.LastRecord)
	for _, r := range records {
		r = fence.Chain(r, prev)
		ops = append(ops, fence.Append(c.doc, r)...)
		prev = r.Hash
	}
	return ops
}

// membershipRecords returns the operations that add a fencing ledger record for each unproven reset, and for each node
// that has just left cleanly. Such a node has stopped its resources, which allows other nodes to start them.
func (c *fenceCoordinator) membershipRecords(now time.Time, unproven unprovenResets) []cib.Op {
	if !c.options(now).fencing {
		return nil
	}
	var records []fence.Record
	for _, n := range c.view.Nodes {
		records = append(records, unproven[n.ID]...)
		hasJustLeft := !n.Online && n.Left && isRecordedUp(c.stateOf(n))
		if !hasJustLeft {
			continue
		}
		c.seq++
		records = append(records, fence.Record{
			ID:          fmt.Sprintf("%s-%d", c.cfg.UUID, c.seq),
			Target:      n.Name,
			Action:      fence.Leave,
			State:       fence.Success,
			Origin:      n.Name,
			Client:      controllerClient,
			Proof:       "left after it had stopped what it ran",
			CompletedMS: now.UnixMilli(),
		})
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
	return membershipIDOf(cib.NodeState(c.doc, id))
}

// markFenced returns the operations that mark a node as fenced in the status section. membershipID identifies the
// fenced daemon. The node counts as down until another daemon joins, even if the view still contains it. switchOn lists
// the devices that still have to power the node on, so that any later DC can finish the reboot. The operations fail if
// the node has rejoined meanwhile. joining is the ID of a membership that does not count as such a join, because this
// DC may have submitted it before the fencing.
func markFenced(doc *cib.Document, id, name, membershipID, joining string, switchOn []string) []cib.Op {
	state := cib.NewElement("node_state", "id", id,
		"uname", name, "in_ccm", "false", "crmd", "offline", "join", "down", "expected", "down", "fenced", membershipID,
		"crm-debug-origin", "send_stonith_update")
	if membershipID != "" { // differs from the recorded one if the node has rejoined during its fencing
		state.CreateAttr("incarnation", membershipID)
	}
	// An empty list ends an earlier reboot, which would otherwise undo a power-off.
	stored := cib.NodeState(doc, id)
	hasEarlierReboot := stored != nil && cib.AwaitsSwitchOn(stored)
	if devices := strings.Join(switchOn, ","); devices != "" || hasEarlierReboot {
		state.CreateAttr(cib.SwitchOnAttr, devices)
	}
	return []cib.Op{
		unlessRejoined(doc, id, joining),
		deleteNodeSection(id, "lrm"),
		deleteNodeSection(id, "transient_attributes"),
		cib.ModifyStatus(state),
	}
}

// unlessRejoined returns an operation that fails if the node's recorded membership is no longer the one in doc. This DC
// may receive another partition's CIB before its request is applied. joining is also accepted, because this DC may have
// submitted that membership before the fencing.
func unlessRejoined(doc *cib.Document, id, joining string) cib.Op {
	rejoined := fmt.Sprintf("node_state[@id='%s' and @incarnation and @incarnation!='%s' and @incarnation!='%s']",
		id, membershipIDOf(cib.NodeState(doc, id)), joining)
	// The operation changes nothing. It fails, and with it the whole request, if its path matches no element.
	return cib.Op{
		Kind: cib.Modify,
		XML:  string(cib.Print(cib.NewElement("node_state", "id", id))),
		Path: "/cib/status[not(" + rejoined + ")]",
	}
}

// WasFenced reports whether the CIB shows the given incarnation of a node as fenced.
func WasFenced(doc *cib.Document, id string, incarnation uint64) bool {
	return isFenced(cib.NodeState(doc, id), incarnation)
}

// markUnfenced returns the operation that records an unfencing in the node attributes that Pacemaker uses. The digests
// let the scheduler unfence the node again when a device's parameters change.
func markUnfenced(id string, now time.Time, digests deviceDigests) cib.Op {
	var pairs []*cib.Element
	addPair := func(name, value string) {
		if value != "" {
			pairs = append(pairs, cib.NewTransientPair(id, name, value))
		}
	}
	addPair(ophistory.UnfencedAttribute, strconv.FormatInt(now.Unix(), 10))
	addPair("#digests-all", digests.all)
	addPair("#digests-secure", digests.secure)
	return setTransient(id, pairs...)
}
