package history

import (
	"cmp"
	"strings"

	"gpcs/internal/cib"
	"gpcs/internal/cib/jobrecord"
	"gpcs/internal/cib/redact"
	"gpcs/internal/cib/timerrun"
	"gpcs/internal/fence"
)

// Attribution describes when, by whom and why a CIB was changed.
type Attribution struct {
	At    int64  // Unix ms, according to the DC's clock
	View  string // ID of the current view; empty if there is none
	Order int64  // sequence number of the change within the view
	// These fields describe the request. They are empty if they are unknown or if the cluster made the change.
	User, Client, Origin, Command, Reason string
	// Invocation and Undoes are copied to Edit.
	Invocation string
	Undoes     []string
	// Diff is the change in the format of cib.Diff. If it is nil, the recorder computes it.
	Diff *cib.Element
	// Replaced is true if the whole CIB was received from other nodes. No change record is created then, because only
	// those nodes know the individual changes and their authors.
	Replaced bool
}

// Recorder creates records from the events that a member observes. The zero value is ready to use. A Recorder is not
// safe for concurrent use.
type Recorder struct {
	// Private looks up the private parameters of agents. It may be nil.
	Private redact.PrivateParameters

	seen    *cib.Document // the CIB from which the configuration digest and secrets were last loaded
	digest  string
	secrets redact.Secrets
	// latest is the last transition that this node recorded as the DC, and previous is the one before it.
	latest, previous Record
	failures         []Record // the most recent failed actions
	// expected holds the resources that a rejoined member should still run, with the ID of the view; see noteRejoined.
	expected        map[historyKey]string
	replicationLogs map[historyKey]replicationLog
}

// Document returns the history records for the differences between two consecutive CIBs: configuration changes, action
// results, replication states and fencing actions. If by.Diff is set, the cost is proportional to the size of the diff.
func (r *Recorder) Document(before, after *cib.Document, by Attribution) []Record {
	if before == nil || after == nil {
		return nil
	}
	diff := by.Diff
	if diff == nil {
		diff = cib.Diff(before, after)
	}
	list := r.Change(before, after, by)
	list = append(list, r.actions(before, after, diff, by)...)
	if !by.Replaced {
		list = append(list, r.replications(before, after, diff, by)...)
	}
	return append(list, r.fencings(before, after, diff, by)...)
}

// stamped returns r with View and Order copied from the attribution. It also sets r.At if that is zero.
func (by Attribution) stamped(r Record) Record {
	r.At, r.View, r.Order = cmp.Or(r.At, by.At), by.View, by.Order
	return r
}

// Change returns the record of the change between two CIBs, or nil if they have the same configuration.
func (r *Recorder) Change(before, after *cib.Document, by Attribution) []Record {
	oldVersion, newVersion := before.Version(), after.Version()
	if oldVersion.AdminEpoch == newVersion.AdminEpoch && oldVersion.Epoch == newVersion.Epoch {
		if r.seen == before {
			r.seen = after // the configuration is the same
		}
		return nil
	}
	if r.seen != before {
		r.learn(before)
	}
	digest := r.digest
	r.learn(after)
	isTimerRun := digest == r.digest && !cib.SameTree(jobrecord.Find(before, timerrun.Tag), jobrecord.Find(after, timerrun.Tag))
	if by.Replaced || isTimerRun {
		return nil
	}
	e := &Edit{User: by.User, Client: by.Client, Origin: by.Origin, Invocation: by.Invocation, Undoes: by.Undoes,
		Before: digest, After: r.digest}
	e.Parts, e.More = recordedParts(before, after, &r.secrets)
	e.Command, e.Reason = r.maskCommand(by.Command), r.mask(by.Reason)
	change := Record{ID: changeID(newVersion.Epoch, r.digest), Kind: Change, Node: by.Origin, Version: newVersion.String(), Edit: e,
		Text: e.summary()}
	change.attributeToCluster()
	return []Record{by.stamped(change)}
}

// learn caches the configuration digest and the secret values of doc. The secrets of earlier configurations are kept,
// because a password that was changed may still be in use elsewhere.
func (r *Recorder) learn(doc *cib.Document) {
	r.seen, r.digest = doc, doc.Base().Digest
	r.secrets.LearnCIB(doc.Root(), r.Private)
}

// mask masks the secrets in a text from a user or an agent.
func (r *Recorder) mask(text string) string {
	if text == "" {
		return ""
	}
	r.secrets.Learn([]byte(text))
	return r.secrets.Note(text)
}

// maskCommand masks the secrets in a command line, or in a text that gpcs has composed.
func (r *Recorder) maskCommand(text string) string {
	r.secrets.Learn([]byte(text))
	return r.secrets.Command(text)
}

// summary returns the one-line text of a change or command record.
func (e *Edit) summary() string {
	what := cmp.Or(e.Command, "the configuration was changed")
	switch {
	case e.Command == "" && e.Client != "":
		what += " with " + e.Client
	}
	if e.User == "" {
		return what
	}
	return e.User + ": " + what
}

// Command returns the record of a command that acts outside the CIB configuration. node is the node that the command
// concerns. If it is empty, the node that received the request is used.
func (r *Recorder) Command(request, node string, by Attribution) Record {
	e := &Edit{User: by.User, Client: by.Client, Origin: by.Origin, Invocation: by.Invocation,
		Command: r.maskCommand(by.Command), Reason: r.mask(by.Reason)}
	return by.stamped(Record{ID: CommandID(request), Kind: Command, Node: cmp.Or(node, by.Origin), Edit: e, Text: e.summary()})
}

// fencings returns a record for each fencing ledger entry that is in after but not in before.
func (r *Recorder) fencings(before, after *cib.Document, diff *cib.Element, by Attribution) []Record {
	if !touches(diff, "/cib/status", fence.HistoryTag) {
		return nil
	}
	var list []Record
	for _, f := range fence.Missing(fence.Records(after), fence.Records(before)) {
		list = append(list, r.Fencing(f, by))
	}
	return list
}

// Fencing returns the record for one entry of the fencing ledger.
func (r *Recorder) Fencing(f fence.Record, by Attribution) Record {
	e := &Fence{Target: f.Target, Act: f.Action, Device: f.Device, Delegate: f.Delegate, Requester: f.Client, State: f.State,
		Proof: r.maskCommand(f.Proof), Failure: r.mask(f.Reason), Because: f.Cause}
	rec := Record{ID: f.ID, At: f.CompletedMS, Kind: Fencing, Node: f.Target, Fence: e, Text: e.summary()}
	if f.Cause != nil && f.Cause.Event != "" {
		rec.Cause = []string{f.Cause.Event}
	}
	if f.Archived { // the fencing happened in an earlier view
		return rec
	}
	return by.stamped(rec)
}

func (f *Fence) summary() string {
	if f.Act == fence.Leave {
		return f.Target + " left the cluster"
	}
	text := f.Target + " was fenced (" + f.Act + ")"
	if f.State != fence.Success {
		text = f.Target + " could not be fenced (" + f.Act + ")"
	}
	if f.Device != "" {
		text += " by " + f.Device
	}
	if f.Delegate != "" {
		text += " from " + f.Delegate
	}
	if f.Because != nil && f.State == fence.Success {
		text += " because " + f.Because.String()
	}
	if f.Failure != "" {
		text += ": " + f.Failure
	}
	return text
}

// touches reports whether a diff changes the child with the given tag below path, or replaces or creates the whole
// element at path.
func touches(diff *cib.Element, path, tag string) bool {
	for _, c := range cib.Changes(diff) {
		at := cib.ChangePath(c)
		if strings.HasPrefix(at, path+"/"+tag) {
			return true
		}
		if !strings.HasPrefix(path, at) {
			continue
		}
		if op := cib.ChangeOperation(c); op == "replace" || op == "create" && (at != path || hasChild(c, tag)) {
			return true
		}
	}
	return false
}

func hasChild(e *cib.Element, tag string) bool { return e.SelectElement(tag) != nil }
