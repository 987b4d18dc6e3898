package simulator

import (
	"fmt"

	"gpcs/internal/cib"
	"gpcs/internal/cib/dbrecord"
)

// This file simulates the writes with which the primary of a database raises the confirmed position in its record. They
// leave the epoch alone, which the linearizability check verifies. An acknowledged position must never be lost.

var recordName = dbrecord.Name("db")

// recordFormat is the text of the record. The simulator uses only the low half of a position.
const recordFormat = "generation=1 confirmed=0/%X"

func recordPair(position int) *cib.Element {
	return cib.NewElement("nvpair", "id", recordName, "name", recordName, "value", fmt.Sprintf(recordFormat, position))
}

// configureDatabase applies the layout option "database". One core history in three has it.
func (w *world) configureDatabase(doc *cib.Document) {
	w.hasDatabase = w.settings.flag("database", !w.opt.Engine && w.opt.Seed%3 == 1)
	if w.hasDatabase {
		set := cib.NewElement(cib.PropertySet, "id", dbrecord.SetID)
		set.AddChild(recordPair(0))
		doc.Section("crm_config").AddChild(set)
	}
}

// raisePositionOp returns the operation with which the agent writes a position.
func raisePositionOp(position int) cib.Op {
	pair := recordPair(position)
	return cib.Op{Kind: cib.Replace, XML: string(cib.Line(pair)),
		Path: "/cib/configuration/crm_config/" + cib.PropertySet + "/" + dbrecord.Selector(recordName, cib.PairValue(pair))}
}

// confirmedPosition returns the position in the record, or 0 if doc has none.
func confirmedPosition(doc *cib.Document) (position int) {
	_, _ = fmt.Sscanf(dbrecord.Text(doc, recordName), recordFormat, &position)
	return position
}

// checkPositionKept checks that doc has at least a position that was acknowledged with quorum. It need not once the
// disks of a majority have been replaced.
func (w *world) checkPositionKept(doc *cib.Document, acked int) {
	if got := confirmedPosition(doc); got < acked && !w.mayLoseDisks {
		w.fail("the database's record has the position %X, but %X was acknowledged", got, acked)
	}
}
