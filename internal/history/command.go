package history

import "slices"

// Client names with a special meaning.
const (
	cleanupClient = "crm_resource" // clears operation history
	editClient    = "cibadmin"     // submits the edits of pcs commands
	forgetClient  = "crm_node"     // deletes the entries of a node, as the last step of the node's removal
	daemonClient  = "gpcs"         // gpcsd; it names a user unless it only cleans up after a command
)

// commandGapMS is the maximum time in milliseconds between two records that are attributed to one command if they have
// no Edit.Invocation. A command may wait for the cluster between its changes.
const commandGapMS = 600_000

// isUserAction reports whether r is a change or a command by a user. A refused login has no client and is neither.
func (r *Record) isUserAction() bool {
	return r.Kind == Change && r.byUser() || r.Kind == Command && r.Client != ""
}

// changesOnlyExpiry reports whether r is an edit by a user's command that has left the configuration as it was. Such an
// edit is stored only if it extends or cancels the expiry of an override.
func (r *Record) changesOnlyExpiry() bool {
	return r.Kind == Change && r.Edit != nil && r.Client == editClient && r.Invocation != "" && r.Command != "" && !r.byAgent() &&
		r.Lost == "" && r.Before == r.After
}

// isCleanup reports whether r is a change with which gpcsd has removed the temporary settings of a command, such as
// the constraints of a switchover.
func (r *Record) isCleanup() bool {
	return r.Kind == Change && r.Edit != nil && r.Client == daemonClient && r.User == "" && !r.isUndo()
}

// firstRecordOfCleanup is firstRecordOfCommand for a cleanup. The cleanup belongs to the command whose change it
// reverses.
func (t *lineage) firstRecordOfCleanup(i int) int {
	for j := range slices.Backward(t.list[:i]) {
		if !t.list[j].Undoable() {
			continue
		}
		if _, reverses := t.list[i].remainderOf(&t.list[j]); reverses {
			first, known := t.firstRecords[j]
			if !known {
				first = j
			}
			t.firstRecords[i] = first
			return first
		}
	}
	return -1
}

// firstRecordOfCommand returns the position of the first record of the command that made record i, or -1 if record i is
// the first. For example, "pcs resource move" makes a second change to remove its constraint after the resource has
// moved. It must be called for the user actions in order.
func (t *lineage) firstRecordOfCommand(i int) int {
	r := &t.list[i]
	if r.isCleanup() {
		return t.firstRecordOfCleanup(i)
	}
	if r.Invocation != "" {
		key := r.User + " " + r.Invocation
		if first, known := t.invocations[key]; known {
			t.firstRecords[i] = first
			return first
		}
		t.invocations[key] = i
		return -1
	}
	j := i - 1
	for j >= 0 && r.At-t.list[j].At <= commandGapMS && !t.list[j].isUserAction() {
		j--
	}
	if j < 0 || r.Kind != Change || r.At-t.list[j].At > commandGapMS {
		return -1
	}
	c := &t.list[j]
	first, known := t.firstRecords[j]
	if !known {
		first = j
	}
	switch {
	case r.Client == forgetClient && r.Command == "" && r.At-c.At <= reactionMS && t.actsOnNodes(first, j):
	case r.Command == "" || r.isUndo() || c.Command != r.Command || c.User != r.User || c.Origin != r.Origin:
		return -1
	case first != j && c.undoes(&t.list[first], nil, true):
		return -1 // the earlier command had finished, so this is a new invocation
	}
	t.firstRecords[i] = first
	return first
}

// actsOnNodes reports whether any record from position first to last, inclusive, is a user's record of kind Command.
func (t *lineage) actsOnNodes(first, last int) bool {
	return slices.ContainsFunc(t.list[first:last+1], func(r Record) bool { return r.Kind == Command && r.isUserAction() })
}

// UserCommand holds the records that one invocation of a command created.
type UserCommand struct {
	First   *Record
	Changes []*Record // newest first
	// ActsOutsideCIB is true if the command also did something other than change the CIB configuration.
	ActsOutsideCIB bool
}

// CommandOf returns the command invocation that created a change or command record. id is the record's full ID.
func (h *History) CommandOf(id string) UserCommand {
	t := newLineage(h.Records)
	firstOf := make([]int, len(h.Records))
	for i := range h.Records {
		firstOf[i] = i
		if h.Records[i].isUserAction() {
			if first := t.firstRecordOfCommand(i); first >= 0 {
				firstOf[i] = first
			}
		}
	}
	first := firstOf[t.known.ids[id]]
	c := UserCommand{First: &h.Records[first]}
	for i := range slices.Backward(h.Records) {
		switch r := &h.Records[i]; {
		case firstOf[i] != first:
		case r.Kind == Change:
			c.Changes = append(c.Changes, r)
		default:
			c.ActsOutsideCIB = true
		}
	}
	return c
}

// LastCommand returns the last command with which a user changed something. ok is false if there is none.
// It skips commands that start cluster services, because an undo requires a running cluster. A recovered change counts,
// because a user may have made it.
func (h *History) LastCommand() (c UserCommand, ok bool) {
	for i := range slices.Backward(h.Records) {
		r := &h.Records[i]
		if r.Undoable() || r.changesOnlyExpiry() || r.IsRecovered() && r.byUser() && r.Lost == "" || r.Kind == Command && r.isUserAction() && len(r.Starts) == 0 {
			return h.CommandOf(r.ID), true
		}
	}
	return UserCommand{}, false
}

// LeavesNothing reports whether the command's changes cancel each other out. For example, "pcs resource move" adds a
// constraint and then removes it, and a drill puts one node after another in standby and back.
func (c UserCommand) LeavesNothing() bool {
	var lasting []*Record
	for _, r := range slices.Backward(c.Changes) {
		if len(r.Parts)+r.More == 0 && r.Before == r.After {
			continue // a job has only stored its progress
		}
		i := slices.IndexFunc(lasting, func(earlier *Record) bool { _, reverses := r.remainderOf(earlier); return reverses })
		if i < 0 {
			lasting = append(lasting, r)
		} else if lasting[i], _ = r.remainderOf(lasting[i]); lasting[i] == nil {
			lasting = slices.Delete(lasting, i, i+1)
		}
	}
	return len(c.Changes) > 0 && len(lasting) == 0
}

// Without returns a copy of the history without the record that has the given ID. A caller that reverts several changes
// removes each change after reverting it. Otherwise that change would still appear to undo or overwrite earlier
// changes.
func (h *History) Without(id string) *History {
	rest := *h
	rest.Records = slices.DeleteFunc(slices.Clone(h.Records), func(r Record) bool { return r.ID == id })
	return &rest
}
