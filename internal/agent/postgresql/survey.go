package postgresql

import (
	"maps"
	"net/url"
	"slices"
	"time"
)

// The catalogs are replicated, but they name things that each host provides: locales, libraries and dictionaries. A
// standby examines its databases in turn, and publishes what its host lacks. The primary then examines the same
// databases, because a leftover that both hosts lack makes no difference in a failover.

const (
	// minSpacing is the time between two examinations. Each one starts a session, which costs as much as half a monitor. A few
	// new databases, up to maxPrompt, do not wait for it.
	minSpacing = 12 * time.Second
	maxPrompt  = 3
	// Unless it may have changed, a database is examined again after one of these times.
	afterProblem = 20 * time.Second
	afterNothing = 10 * time.Minute // a package can be removed at any time

	// maxNeeds limits the size of a status.
	maxNeeds = 8
	// maxFailures is the number of failed examinations in a row after which a database is named.
	maxFailures = 3
)

// Needs maps clauses such as "the library citext is missing" to the first database that each one concerns. It has the form
// of a URL query, so that a Status stays comparable.
type Needs string

func (n Needs) values() url.Values {
	values, _ := url.ParseQuery(string(n)) // the valid entries are enough
	return values
}

// Examination is the last result for one database.
type Examination struct {
	Lacks    []string `json:"lacks,omitempty"`
	Failures int      `json:"failures,omitempty"` // in a row; Lacks is from the last success
	// Stamp is a text that changes whenever the result may have.
	Stamp string `json:"stamp"`
	AtS   int64  `json:"at"` // Unix time
}

// Survey holds the examinations by database.
type Survey map[string]Examination

// Keep forgets all other databases.
func (s Survey) Keep(databases []string) {
	maps.DeleteFunc(s, func(name string, _ Examination) bool { return !slices.Contains(databases, name) })
}

// Next returns the database with the oldest result among those that are due, and whether one is due.
func (s Survey) Next(databases []string, stamp string, now time.Time) (next string, isDue bool) {
	isRecent := func(e Examination) bool { return now.Sub(time.Unix(e.AtS, 0)).Abs() < minSpacing }
	unknown := slices.DeleteFunc(slices.Clone(databases), func(name string) bool { return s[name].AtS != 0 })
	if len(unknown) > 0 && len(unknown) <= maxPrompt {
		return unknown[0], true
	}
	if slices.ContainsFunc(slices.Collect(maps.Values(s)), isRecent) {
		return "", false
	}
	for _, name := range databases {
		last, pause := s[name], afterNothing
		if last.Lacks != nil || last.Failures > 0 {
			pause = afterProblem
		}
		if last.Stamp != stamp {
			pause = 0
		}
		if age := now.Sub(time.Unix(last.AtS, 0)); age < pause && age >= 0 {
			continue
		}
		if !isDue || last.AtS < s[next].AtS {
			next, isDue = name, true
		}
	}
	return next, isDue
}

// Record stores the result of an examination.
func (s Survey) Record(database string, lacks []string, err error, stamp string, now time.Time) {
	e := Examination{Lacks: lacks, Stamp: stamp, AtS: now.Unix()}
	if err != nil {
		e.Lacks, e.Failures = s[database].Lacks, s[database].Failures+1
	}
	s[database] = e
}

// Lacks returns the value of Status.Lacks.
func (s Survey) Lacks() Needs {
	needs := url.Values{}
	for _, database := range slices.Sorted(maps.Keys(s)) {
		for _, clause := range s[database].Lacks {
			if !needs.Has(clause) && len(needs) < maxNeeds {
				needs.Set(clause, database)
			}
		}
	}
	return Needs(needs.Encode())
}

// Unexamined returns the value of Status.Unexamined.
func (s Survey) Unexamined() string {
	for _, database := range slices.Sorted(maps.Keys(s)) {
		if s[database].Failures >= maxFailures {
			return database
		}
	}
	return ""
}

// Provides returns the value of Status.Provides, whose previous value is earlier. An entry stays as it was until its database has
// been examined since the standbys have published these needs.
func (s Survey) Provides(lacked, earlier Needs) Needs {
	needs, known := lacked.values(), earlier.values()
	maps.DeleteFunc(needs, func(clause string, databases []string) bool {
		if e := s[databases[0]]; e.Stamp == string(lacked) && e.Failures == 0 {
			return slices.Contains(e.Lacks, clause)
		}
		return !known.Has(clause)
	})
	return Needs(needs.Encode())
}

// StandbyNeeds returns what any standby lacks, and the databases that this concerns.
func (c Cluster) StandbyNeeds() (lacked Needs, databases []string) {
	all := url.Values{}
	for _, n := range c.Nodes {
		if n.Name != c.Record.Primary {
			maps.Copy(all, n.Status.Lacks.values())
		}
	}
	for _, names := range all {
		databases = append(databases, names[0])
	}
	slices.Sort(databases)
	return Needs(all.Encode()), slices.Compact(databases)
}

// Differences returns a clause for each way in which the standby on a node would serve clients worse than the primary.
func (c Cluster) Differences(node string) (clauses []string) {
	primary, standby := c.Node(c.Record.Primary).Status, c.Node(node).Status
	lacks, provided := standby.Lacks.values(), primary.Provides.values()
	for _, clause := range slices.Sorted(maps.Keys(lacks)) {
		if provided.Has(clause) {
			clauses = append(clauses, "for the database "+lacks.Get(clause)+", "+clause)
		}
	}
	if clause := standby.Certificate.differenceFrom(primary.Certificate); clause != "" {
		clauses = append(clauses, clause)
	}
	return clauses
}
