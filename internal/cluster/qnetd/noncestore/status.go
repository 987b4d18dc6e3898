package noncestore

import (
	"cmp"
	"slices"
	"time"
)

// activePeriod is how long a database stays in the status after its last request.
const activePeriod = 10 * time.Minute

// Status describes a database whose agent has recently sent a request.
type Status struct {
	Cluster, Database string
	HasNonce          bool
	IsDamaged         bool
	Problem           error // why a swap would fail, or nil
}

// Status returns the state of the active databases, sorted by cluster and database. It does not access the disk.
func (s *Store) Status() (all []Status) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for f, d := range s.databases {
		if time.Since(d.requestedAt) > activePeriod {
			continue
		}
		status := Status{Cluster: f.cluster, Database: f.database, IsDamaged: d.last.isDamaged, Problem: d.last.problem,
			HasNonce: d.last.nonce != "" && !d.last.isDamaged}
		if d.hangs() {
			status.Problem = errSlow
		}
		all = append(all, status)
	}
	slices.SortFunc(all, func(a, b Status) int {
		return cmp.Or(cmp.Compare(a.Cluster, b.Cluster), cmp.Compare(a.Database, b.Database))
	})
	return all
}
