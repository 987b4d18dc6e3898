package replica

import (
	"slices"
	"strings"

	"gpcs/internal/cib"
)

// Unshared is what a node's document holds that a majority, or all nodes, may
// not have: changes of the configuration made without quorum, by a half that
// won a tie, by one of two nodes, or not acknowledged when the view ended. It
// is stored with the document. If another document takes its place it is not
// thrown away, see Lost.
type Unshared []UnsharedPatch

// UnsharedPatch is some changes in a row, each after those before it.
type UnsharedPatch struct {
	Diff string   `json:"diff"` // <diff format="2">
	IDs  []string `json:"ids"`  // of the requests in it, the newest
}

// Requests counts the requests in the patches.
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
	// Acknowledged is true if the replacement also lacks older edits, for which there are no patches. That happens
	// if the other nodes have lost their disks or were restored from a snapshot.
	Acknowledged bool
	Version      cib.Version // of the losing CIB
	Winner       cib.Version // of its replacement
}

func (Lost) effect() {}

// shared tells whether what the view holds cannot give way any more: a
// majority of all votes is in it, or everybody.
func (c *Core) shared() bool {
	q := c.view.Quorum
	return (q.Quorate && q.Majority) || len(c.view.Members) == len(c.cfg.Quorum.Votes)
}

// record notes that a change of the configuration leads away from the present
// document. It is called before the change is taken.
func (c *Core) record(id string) {
	if c.base == nil {
		c.base = c.doc
	}
	c.unsafe, c.kept = c.seq, false
	if c.ids = append(c.ids, id); len(c.ids) > keepLost {
		c.ids = slices.Clone(c.ids[1:])
	}
}

// settled forgets what is unshared when all changes up to number seq of the
// view are acknowledged in it.
func (c *Core) settled(seq int64) {
	if seq >= c.unsafe && c.shared() {
		c.unshared, c.base, c.ids, c.unsafe = nil, nil, nil, 0
	}
}

// fold makes one patch of what was changed since the last one. A view that
// does not share has it on disk before it acknowledges anything.
func (c *Core) fold() {
	if c.base != nil {
		c.unshared, c.base, c.ids = c.Unshared(), nil, nil
	}
	c.unsafe = 0
	if len(c.unshared) > 0 && !c.kept && !c.shared() {
		c.store()
	}
}

// Unshared is what other nodes may not have of this node's document.
func (c *Core) Unshared() Unshared {
	if c.base == nil {
		return c.unshared
	}
	diff := configDiff(c.base, c.doc)
	if diff == "" {
		return c.unshared
	}
	return append(slices.Clip(c.unshared), UnsharedPatch{diff, slices.Clone(c.ids)})
}

// configDiff is the part of a diff that is about the configuration.
func configDiff(old, next *cib.Document) string {
	diff := cib.Diff(old, next)
	for _, change := range diff.SelectElements("change") {
		if path := change.SelectAttrValue("path", ""); !strings.HasPrefix(path, configurationPath) {
			diff.RemoveChild(change)
		}
	}
	if cib.DiffEmpty(diff) {
		return ""
	}
	return string(cib.Print(diff))
}

// discardFor compares this node's CIB with its replacement, and emits Lost if edits are missing there. It returns
// what is unshared of the replacement: what its node reports, and the patches that both CIBs hold. That node may
// have restarted since it stored a change from a DC with a majority, and then does not know that nobody else did.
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
	c.reportLoss(winner, missing, c.lacksOlderEdits(winner.Version(), recent, missing))
	return append(both, theirs...)
}

func containsRequest(list []Applied, id string) bool {
	return slices.ContainsFunc(list, func(a Applied) bool { return a.ID == id })
}

// reportLoss emits Lost unless the winner has the same settings anyway, as it does if both partitions made the
// same change.
func (c *Core) reportLoss(winner *cib.Document, missing Unshared, acknowledged bool) {
	if c.isBlank() || (len(missing) == 0 && !acknowledged) {
		return
	}
	ours, theirs := settingsOf(c.doc), settingsOf(winner)
	differs := func(p UnsharedPatch) bool {
		diff, err := cib.ParseElement([]byte(p.Diff))
		return err != nil || !ours.agreesOn(diff, theirs)
	}
	if !ours.equal(theirs) && (acknowledged || slices.ContainsFunc(missing, differs)) {
		c.emit(Lost{Doc: c.doc, Changes: missing, Acknowledged: acknowledged, Version: c.doc.Version(), Winner: winner.Version()})
	}
}

// lacksOlderEdits reports whether the winner lacks the last edit that this CIB had before the missing patches.
// The winner's recent requests tell that if they reach back far enough. Otherwise a lower epoch does.
func (c *Core) lacksOlderEdits(winner cib.Version, recent []Applied, missing Unshared) bool {
	last := Applied{Version: c.doc.Version()}
	if len(missing) > 0 {
		last.Version = missing[0].source()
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
		if slices.ContainsFunc(recent, func(a Applied) bool { return a.Version == last.Version }) {
			return true // another request made that epoch
		}
	}
	return winner.Compare(last.Version) < 0
}

// source returns the version to which the patch was applied, or the zero version if the patch is damaged.
func (p UnsharedPatch) source() cib.Version {
	diff, err := cib.ParseElement([]byte(p.Diff))
	if err != nil {
		return cib.Version{}
	}
	source, _, _ := cib.PatchVersions(diff)
	return source
}
