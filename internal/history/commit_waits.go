package history

import (
	"slices"
	"strings"

	"gpcs/internal/agent/postgresql"
)

// CommitWaits returns the outages of the databases whose commits have waited for a standby on a node that the group has lost. No resource
// stops in such an outage. It ends when the primary records that it continues alone.
func (s *EventGroup) CommitWaits() (list []Outage) {
	if s.all == nil {
		return nil
	}
	s.each(func(view *Record) {
		if view.Kind != View || view.Members == nil || len(view.lost()) == 0 {
			return
		}
		for i := range s.all.Records {
			r := &s.all.Records[i]
			if r.At <= view.At {
				continue
			}
			if r.Kind == View && r.Members != nil && len(r.Joined) > 0 { // a later change may have another cause
				return
			}
			for _, id := range r.databasesLeftAlone(view.lost()) {
				list = append(list, Outage{Resource: id, From: view.At - view.Silent, To: r.At, Node: view.lost()[0], Cause: view.ID, End: r.ID})
			}
		}
	})
	return list
}

// databasesLeftAlone returns the databases whose primary has dropped its synchronous standbys in r, if all of those are on lost nodes.
func (r *Record) databasesLeftAlone(lost []string) (ids []string) {
	if !r.changesOnlyDatabaseRecords() {
		return nil
	}
	isPresent := func(node string) bool { return !slices.Contains(lost, node) }
	for _, p := range r.Parts {
		was, _ := postgresql.ParseRecord(p.Old) // an invalid record has no standbys
		is, err := postgresql.ParseRecord(p.New)
		hadOnlyLost := len(was.Standbys) > 0 && !slices.ContainsFunc(was.Standbys, isPresent)
		if isAlone := err == nil && is.Primary == was.Primary && len(is.Standbys) == 0; isAlone && hadOnlyLost {
			_, id, _ := strings.CutLast(p.Path, "[@id='"+postgresql.RecordName(""))
			ids = append(ids, strings.TrimSuffix(id, "']"))
		}
	}
	return ids
}
