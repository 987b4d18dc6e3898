package history

import (
	"slices"
	"strings"

	"gpcs/internal/cib"
	"gpcs/internal/cib/dbrecord"
)

// The agent ocf:gpcs:postgresql stores the record of each database in a cluster property, and changes it several times
// in every failover. A record is state, and must never be reverted.

// isDatabaseRecord reports whether the part is in the set that holds the records.
func (p Part) isDatabaseRecord() bool {
	return strings.Contains(p.Path, "/"+cib.PropertySet+"[@id='"+dbrecord.SetID+"']")
}

// withoutDatabaseRecords removes the differences of the records, unless there are no others.
func withoutDatabaseRecords(list []Part) []Part {
	if others := slices.DeleteFunc(slices.Clone(list), Part.isDatabaseRecord); len(others) > 0 {
		return others
	}
	return list
}

// changesOnlyDatabaseRecords reports whether r is a change of nothing but the records.
func (r *Record) changesOnlyDatabaseRecords() bool {
	return r.Kind == Change && r.Edit != nil && len(r.Parts) > 0 && r.Parts[0].isDatabaseRecord()
}

// attributeToCluster turns the agent's change of a record into a change by the cluster, which belongs to the event that
// has caused it.
func (r *Record) attributeToCluster() {
	if r.changesOnlyDatabaseRecords() && r.byAgent() {
		r.User, r.Client, r.Command, r.Text = "", "", "", "the PostgreSQL agent updated its record"
	}
}

// withoutRecordSet returns a copy of doc without the records.
func withoutRecordSet(doc *cib.Document) *cib.Document {
	doc = doc.Copy()
	dbrecord.RemoveSet(doc)
	return doc
}
