package replica

import (
	"cmp"
	"slices"
	"strings"

	"gpcs/internal/cib"
)

// Unshared holds the edits in a node's CIB that neither a majority nor all nodes are known to have. These are edits
// made without quorum, in a partition that won a tie, or on a lone node of a two-node cluster, and edits that were
// still unacknowledged when the view ended. The edits are stored with the CIB, so that they can be saved if another CIB
// replaces it. See Lost.
type Unshared []UnsharedPatch

// UnsharedPatch combines consecutive edits. Each patch applies on top of the previous one.
type UnsharedPatch struct {
	Diff string   `json:"diff"` // <diff format="2">
	IDs  []string `json:"ids"`  // ids of the newest requests in the patch
	PatchOrigin
}

// Requests returns the number of request ids in the patches.
func (u Unshared) Requests() int {
	n := 0
	for _, p := range u {
		n += len(p.IDs)
	}
	return n
}

// Lost reports that this node's CIB is being replaced by one that lacks some of its edits.
// It precedes the Store of the replacement.
type Lost struct {
	Doc     *cib.Document // the whole losing CIB
	Changes Unshared      // the lost edits that a majority had not acknowledged
	// Acknowledged is true if the replacement also lacks edits for which there are no patches. That happens
	// if the other nodes' disks have failed or were restored from a snapshot.
	Acknowledged bool
	Version      cib.Version // version of the losing CIB
	Winner       cib.Version // version of the CIB that replaces it
	// Rival is set if Changes has an administrator's edits that were all made with quorum, and that only the edits of
	// agents have displaced.
	Rival *Rival
}

func (Lost) effect() {}

// isSharedView reports whether the current view has a majority of all votes or contains all nodes. A change that such a
// view has acknowledged cannot be overwritten by another partition's CIB.
func (c *Core) isSharedView() bool {
	q, settings := c.view.Quorum, cmp.Or(c.view.Votes, &c.cfg.Quorum) // during a reload, all members must judge as the DC does
	return (q.Quorate && q.Majority) || len(c.view.Members) == len(settings.Votes)
}

// recordUnshared records the edit with the sequence number seq as unshared. It must be called before the edit
// replaces c.doc.
func (c *Core) recordUnshared(id string, seq int64, by By) {
	c.recordOrigin(by)
	c.beforeUnconfirmed = cmp.Or(c.beforeUnconfirmed, c.doc)
	if c.unsharedBase == nil {
		c.unsharedBase = c.doc
	}
	c.unsharedSeq, c.unsharedStored = seq, false
	if c.unsharedIDs = append(c.unsharedIDs, id); len(c.unsharedIDs) > maxUnsharedIDs {
		c.unsharedIDs = slices.Clone(c.unsharedIDs[1:])
	}
}

// clearUnshared clears the list of unshared edits if isSharedView is true and the members have acknowledged the edits.
// seq is the sequence number up to which all changes are acknowledged.
func (c *Core) clearUnshared(seq int64) {
	if seq >= c.unsharedSeq && (c.view.Quorum.Quorate || c.isSharedView()) {
		c.beforeUnconfirmed = nil
	}
	if seq >= c.unsharedSeq && c.isSharedView() {
		c.unshared, c.unsharedBase, c.unsharedIDs, c.unsharedSeq = nil, nil, nil, 0
	}
}

// foldUnshared combines the edits since the last patch into a new patch. It is called when a view is entered. If
// isSharedView is false, it also stores the patches, so that they are on disk before the view acknowledges anything.
func (c *Core) foldUnshared() {
	if c.unsharedBase != nil {
		c.completePatch()
	}
	c.unsharedSeq = 0
	if len(c.unshared) > 0 && !c.unsharedStored && !c.isSharedView() {
		c.store()
	}
}

// completePatch turns the edits since the last patch into a patch.
func (c *Core) completePatch() { c.unshared, c.unsharedBase, c.unsharedIDs = c.Unshared(), nil, nil }

// Unshared returns the edits in this node's CIB that other nodes may not have.
func (c *Core) Unshared() Unshared {
	if c.unsharedBase == nil {
		return c.unshared
	}
	diff := configDiff(c.unsharedBase, c.doc)
	if diff == "" {
		return c.unshared
	}
	return append(slices.Clip(c.unshared), UnsharedPatch{diff, slices.Clone(c.unsharedIDs), c.unsharedOrigin})
}

// configDiff returns the diff between two CIBs, restricted to the configuration section. It returns "" if that section
// is unchanged.
func configDiff(old, next *cib.Document) string {
	diff := cib.Diff(old, next)
	for _, change := range cib.Changes(diff) {
		if path := cib.ChangePath(change); !strings.HasPrefix(path, configurationPath) {
			diff.RemoveChild(change)
		}
	}
	if cib.DiffEmpty(diff) {
		return ""
	}
	return string(cib.Print(diff))
}

// discardFor compares this node's CIB with its replacement, and emits Lost if the replacement lacks edits. It returns
// the unshared patches of the replacement: those that its node reports, and this node's patches that both CIBs contain.
// The other node might omit the patches that both CIBs contain. If it restarted after storing a change in a view with a
// majority, it no longer knows that too few members stored that change.
func (c *Core) discardFor(winner *cib.Document, recent []Applied, theirs Unshared) Unshared {
	unseen := func(id string) bool { return !containsRequest(recent, id) }
	noted := func(id string) bool {
		return slices.ContainsFunc(theirs, func(p UnsharedPatch) bool { return slices.Contains(p.IDs, id) })
	}
	var missing, both Unshared
	for _, p := range c.Unshared() {
		switch {
		case slices.ContainsFunc(p.IDs, unseen):
			missing = append(missing, p)
		case !slices.ContainsFunc(p.IDs, noted):
			both = append(both, p)
		}
	}
	c.reportLoss(winner, missing, theirs, c.lacksOlderEdits(winner.Version(), recent, missing) || c.hasEditOutside(missing))
	return append(both, theirs...)
}

// hasEditOutside reports whether this CIB has an edit between or after the given patches. A view with a majority does
// not store patches, although it may acknowledge an edit that is on too few disks; see isStoredEnough.
func (c *Core) hasEditOutside(patches Unshared) bool {
	next := c.doc.Version()
	for _, p := range slices.Backward(patches) {
		source, target := p.versions()
		for _, a := range configChanges(c.recent) {
			if !a.Automatic && a.Version.Compare(target) > 0 && a.Version.Compare(next) <= 0 {
				return true
			}
		}
		next = source
	}
	return false
}

func containsRequest(list []Applied, id string) bool {
	return slices.ContainsFunc(list, func(a Applied) bool { return a.ID == id })
}

// reportLoss emits Lost, unless the winning CIB has the same settings as this one. That is the case if both partitions
// made the same change.
func (c *Core) reportLoss(winner *cib.Document, missing, winning Unshared, acknowledged bool) {
	if c.isBlank() || (len(missing) == 0 && !acknowledged) {
		return
	}
	ours, theirs := settingsOf(c.doc), settingsOf(winner)
	differs := func(p UnsharedPatch) bool {
		diff, err := cib.ParseElement([]byte(p.Diff))
		return err != nil || !ours.agreesOn(diff, theirs)
	}
	if !ours.equal(theirs) && (acknowledged || slices.ContainsFunc(missing, differs)) {
		lost := Lost{Doc: c.doc, Changes: missing, Acknowledged: acknowledged, Version: c.doc.Version(), Winner: winner.Version()}
		if !acknowledged {
			lost.Rival = c.rivalOf(winner, missing, winning)
		}
		c.emit(lost)
	}
}

// lacksOlderEdits reports whether the winner lacks the last edit that this CIB had before the missing patches.
// It uses the winner's recent requests if they reach back far enough, and compares the epochs otherwise.
func (c *Core) lacksOlderEdits(winner cib.Version, recent []Applied, missing Unshared) bool {
	last := Applied{Version: c.doc.Version()}
	if len(missing) > 0 {
		last.Version, _ = missing[0].versions()
	}
	last.Version.NumUpdates, winner.NumUpdates = 0, 0
	for _, a := range slices.Backward(c.recent) {
		if a.Version != last.Version {
			continue
		}
		if !a.Automatic {
			last = a
			break
		}
		last.Version.Epoch--
	}
	if last.ID != "" {
		if containsRequest(recent, last.ID) {
			return false
		}
		if slices.ContainsFunc(recent, func(a Applied) bool { return a.Version == last.Version }) || c.hasOtherOrigin(recent) {
			return true // the winner reached that epoch through a different request
		}
	}
	return winner.Compare(last.Version) < 0
}

// firstChange is the version of an empty CIB after one change.
var firstChange = cib.Version{Epoch: 1}

// hasOtherOrigin reports whether this CIB began with a change that the winner never had. That happens if nodes with new disks
// are configured again while the nodes with the old CIB are down.
func (c *Core) hasOtherOrigin(winnerRecent []Applied) bool {
	i := slices.IndexFunc(c.recent, func(a Applied) bool { return a.Version == firstChange })
	return i >= 0 && !containsRequest(winnerRecent, c.recent[i].ID)
}

// versions returns the CIB's versions before and after the patch. They are zero if the patch is damaged.
func (p UnsharedPatch) versions() (source, target cib.Version) {
	if diff, err := cib.ParseElement([]byte(p.Diff)); err == nil {
		source, target, _ = cib.PatchVersions(diff)
	}
	return source, target
}
