package reconstruct

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"time"

	"gpcs/internal/cib/model"
	"gpcs/internal/cib/redact"
	"gpcs/internal/history"
)

// Files holds what an archive says about a cluster.
type Files struct {
	Snapshots []Snapshot // in the order of Sort
	Log       []LogEntry // in any order
	// Now is used to date the logs if there is no snapshot.
	Now time.Time
	// Zone is the time zone for the times in sentences.
	Zone *time.Location
}

// Result is the reconstructed history of a cluster, with secrets masked.
type Result struct {
	History   *history.History
	Incidents []Incident // oldest first
	From, To  time.Time  // the period that the files cover
	// Gaps describes the files that cannot be used, and the evidence that is missing.
	Gaps []string
	// HasUnexplained is true if the logs report trouble that belongs to no incident. Gaps then quotes it.
	HasUnexplained bool
	// WithoutLog lists the known nodes of which the archive has no log.
	WithoutLog []string
}

// builder holds the state of one reconstruction. Its methods run in the order in which Build calls them.
type builder struct {
	Files
	end      time.Time // the time of the last snapshot
	recorder history.Recorder
	secrets  *redact.Secrets
	gaps     []string

	steps     []*step
	newest    *model.Cluster   // of the last step
	latest    map[string]*step // the last step of each member, and the last of all under ""
	isMember  map[string]bool  // by node name; false for a remote or guest node
	learned   map[string]bool  // the versions of the configuration whose secrets are known
	isSeen    map[string]bool  // by record ID
	hasFailed map[string]bool  // by resource ID

	log           []LogEntry
	logByKind     map[logKind][]LogEntry
	isZoneGuessed bool
	isYearGuessed bool
	yearClue      time.Time // a time within the logs, if fixFileTimes has needed one

	results    []*result
	fencings   []*fencing
	departures []*departure
	views      []*history.Record
	byID       map[string]*history.Record
}

// Build reconstructs the history. It adds the secrets of the snapshots to secrets, and masks all of them in the result.
func Build(files Files, secrets *redact.Secrets) (Result, error) {
	b := &builder{Files: files, end: files.Now, secrets: secrets, latest: map[string]*step{}, isMember: map[string]bool{}, learned: map[string]bool{},
		isSeen: map[string]bool{}, hasFailed: map[string]bool{}, logByKind: map[logKind][]LogEntry{}, byID: map[string]*history.Record{}}
	b.fixFileTimes()
	for _, s := range b.Snapshots {
		if err := b.addSnapshot(s); errors.As(err, &errSeveralClusters{}) {
			return Result{}, err
		} else if err != nil {
			b.gaps = append(b.gaps, fmt.Sprintf("%s: %v", s.Name, err))
		}
		b.end = s.At
	}
	b.prepareLog(files.Log)
	b.applyLoggedInputs()
	b.addLoggedResults()
	b.findDepartures()
	b.addFencings()
	b.addUncleanStarts()
	b.addViews()
	b.link()
	b.markBlindStarts()
	r := Result{History: b.history(), Gaps: append(b.gaps, b.missingEvidence()...), WithoutLog: b.nodesWithoutLog()}
	r.From, r.To = b.period()
	r.Incidents = b.incidents(r.History, r.To)
	if alarms := b.unexplainedAlarms(r.Incidents); len(alarms) > 0 {
		r.HasUnexplained, r.Gaps = true, append(r.Gaps, b.describeAlarms(alarms))
	}
	return r, nil
}

// history returns all records, masked.
func (b *builder) history() *history.History {
	var list []history.Record
	for _, r := range b.byID {
		list = append(list, r.Masked(b.secrets))
	}
	return &history.History{Records: history.Merge(list), IsPartial: true}
}

func (b *builder) period() (from, to time.Time) {
	var times []int64
	if len(b.steps) > 0 {
		times = append(times, b.steps[0].at, b.steps[len(b.steps)-1].at)
	}
	if len(b.log) > 0 {
		times = append(times, b.log[0].at, b.log[len(b.log)-1].at)
	}
	if len(times) == 0 {
		return b.end.In(b.Zone), b.end.In(b.Zone)
	}
	return time.UnixMilli(slices.Min(times)).In(b.Zone), time.UnixMilli(slices.Max(times)).In(b.Zone)
}

// register gives a record its place in the history.
func (b *builder) register(r *history.Record) *history.Record {
	b.byID[r.ID] = r
	return r
}

// inputBefore returns the last input up to a Unix time in ms in which a node was online, or nil.
func (b *builder) inputBefore(ms int64, node string) *step {
	for _, s := range slices.Backward(b.steps[:b.stepsUntil(ms)]) {
		if s.isInput && s.nodes[node].isOnline {
			return s
		}
	}
	return nil
}

// stepsUntil returns the number of steps up to a Unix time in ms.
func (b *builder) stepsUntil(ms int64) int {
	n, _ := slices.BinarySearchFunc(b.steps, ms+1, func(s *step, ms int64) int { return cmp.Compare(s.at, ms) })
	return n
}
