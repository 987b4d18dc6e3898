package store

import (
	"crypto/sha256"
	"fmt"
	"os"
	"slices"

	"gpcs/internal/cib"
	"gpcs/internal/cib/dbrecord"
	"gpcs/internal/cib/drilljob"
	"gpcs/internal/cib/jobrecord"
	"gpcs/internal/cib/leftrunning"
	"gpcs/internal/cib/override"
	"gpcs/internal/cib/rebootjob"
	"gpcs/internal/cib/timerrun"
	"gpcs/internal/cib/unconfirmed"
)

// Each new membership view changes the CIB's lineage, but usually not its configuration. This file lets Save write only
// cib.lineage in that case.

// SurvivesRestart reports whether a child of the status section is kept when the daemon starts. The rest of the status
// is not saved when it changes, so no reader may rely on it being current.
func SurvivesRestart(tag string) bool {
	return tag == unconfirmed.Tag || tag == override.Tag || tag == rebootjob.Tag || tag == drilljob.Tag ||
		tag == cib.NewNodesTag || tag == leftrunning.Tag || tag == dbrecord.PositionsTag || tag == timerrun.Tag
}

// volatileAttributes are the attributes of the root element that change with the status.
var volatileAttributes = []string{"num_updates", "cib-last-written", "update-origin", "update-client", "update-user", "have-quorum", "dc-uuid"}

// checkpointed describes the cib.xml that this Store wrote last.
type checkpointed struct {
	version       cib.Version
	digest        [sha256.Size]byte // see durableDigest
	file          os.FileInfo
	positions     *cib.Element      // see dbrecord.PositionsTag
	timerRuns     *cib.Element      // see timerrun.Tag
	configuration [sha256.Size]byte // see configurationDigest
}

// durableDigest returns a digest of all parts of a CIB that matter after a restart, except for the confirmed
// positions of databases.
func durableDigest(doc *cib.Document) (digest [sha256.Size]byte) {
	h := sha256.New()
	for _, a := range doc.Root().Attr {
		if !slices.Contains(volatileAttributes, a.Key) {
			fmt.Fprintf(h, "%s=%q\n", a.FullKey(), a.Value)
		}
	}
	for _, section := range doc.Root().ChildElements() {
		if section.Tag != "status" {
			h.Write(cib.Print(section))
			continue
		}
		for _, e := range section.ChildElements() {
			if SurvivesRestart(e.Tag) && e.Tag != dbrecord.PositionsTag {
				h.Write(cib.Print(e))
			}
			// A daemon that cannot start cluster services consults this attribute before it stops resources.
			for _, pair := range e.FindElements("transient_attributes/instance_attributes/nvpair[@name='maintenance']") {
				fmt.Fprintf(h, "%s %s", cib.ID(e), cib.Print(pair))
			}
		}
	}
	h.Sum(digest[:0])
	return digest
}

// rememberCheckpoint records that cib.xml now holds doc. doc is nil if this Store did not save it.
func (s *Store) rememberCheckpoint(doc *cib.Document) {
	s.current, s.isSettled = nil, true
	if file, err := os.Stat(s.path("cib.xml")); err == nil && doc != nil {
		s.current = &checkpointed{doc.Version(), durableDigest(doc), file, positionsOf(doc), jobrecord.Find(doc, timerrun.Tag),
			configurationDigest(doc)}
	}
}

// isCurrent reports whether cib.xml already holds everything in doc that matters after a restart. The num_updates of
// cib.xml must not exceed that of doc, or a restarted node would take precedence over nodes that still have the status.
func (s *Store) isCurrent(doc *cib.Document) bool {
	return s.isSettled && s.differsOnlyInPositions(doc) && cib.SameTree(s.current.positions, positionsOf(doc))
}

func positionsOf(doc *cib.Document) *cib.Element { return jobrecord.Find(doc, dbrecord.PositionsTag) }

// differsOnlyInPositions is like isCurrent, but ignores the journal and the confirmed positions of databases.
func (s *Store) differsOnlyInPositions(doc *cib.Document) bool {
	c, v := s.current, doc.Version()
	if c == nil || v.AdminEpoch != c.version.AdminEpoch || v.Epoch != c.version.Epoch || v.NumUpdates < c.version.NumUpdates {
		return false
	}
	return s.isCheckpointIntact() && durableDigest(doc) == c.digest
}

// differsOnlyInTimerRuns reports whether doc has the configuration of cib.xml, and a timer has run since.
func (s *Store) differsOnlyInTimerRuns(doc *cib.Document) bool {
	return s.isCheckpointIntact() && !cib.SameTree(s.current.timerRuns, jobrecord.Find(doc, timerrun.Tag)) &&
		configurationDigest(doc) == s.current.configuration
}

// isCheckpointIntact reports whether cib.xml is still the file that this Store wrote last.
func (s *Store) isCheckpointIntact() bool {
	file, err := os.Stat(s.path("cib.xml"))
	return err == nil && s.current != nil && os.SameFile(file, s.current.file) && file.ModTime().Equal(s.current.file.ModTime())
}

func configurationDigest(doc *cib.Document) (digest [sha256.Size]byte) {
	if e := doc.FindConfiguration(); e != nil {
		digest = sha256.Sum256(cib.Print(e))
	}
	return digest
}

// saveLineage durably replaces cib.lineage. The journal must be durably empty first, because its last record would
// otherwise bring back the previous lineage after a power failure.
func (s *Store) saveLineage(lineage []byte) error {
	if err := s.journal.syncReset(); err != nil {
		return err
	}
	return s.write("cib.lineage", lineage)
}
