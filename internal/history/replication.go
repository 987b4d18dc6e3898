package history

import (
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"

	"gpcs/internal/agent/postgresql"
	"gpcs/internal/cib"
)

// ReplicationDetails describes the new state of a PostgreSQL instance on Record.Node.
type ReplicationDetails struct {
	Database      string           `json:"database,omitempty"` // the ID of the primitive
	InstanceState postgresql.State `json:"instance_state,omitempty"`
}

func (d *ReplicationDetails) describe(node string) string {
	return d.Database + " on " + node + " " + d.InstanceState.Phrase()
}

// replicationLog holds what has been recorded about an instance since it last was healthy, so that retries add no records.
type replicationLog struct {
	follows  string // the primary in the last record, if that record says that the instance is streaming
	recorded []postgresql.State
}

// replications returns a record for each PostgreSQL instance whose state has changed. A change of the lag, of the progress or
// of a WAL position is not an event.
func (r *Recorder) replications(before, after *cib.Document, diff *cib.Element, by Attribution) (list []Record) {
	for _, nodeID := range nodesWithChangedAttributes(diff) {
		state := cib.NodeState(after, nodeID)
		for _, pair := range cib.Transient(state) {
			id, isStatus := strings.CutPrefix(cib.Name(pair), postgresql.StatusAttribute(""))
			if !isStatus {
				continue
			}
			was, is := publishedStatus(before, nodeID, id), postgresql.ParseStatus(cib.PairValue(pair))
			record, _ := postgresql.ParseRecord(postgresql.RecordText(after, id)) // without one, the primary has no name
			if !r.isNewState(historyKey{nodeID, id}, was, is, record.Primary) {
				continue
			}
			if r.seen != after {
				r.learn(after)
			}
			node := cib.NodeName(state)
			sum := sha256.Sum256(fmt.Append(nil, by.View, " ", after.Version(), " ", node, " ", id))
			details := &ReplicationDetails{Database: id, InstanceState: is.State}
			text := details.describe(node)
			if is.Note != "" {
				text += ": " + cib.OneLine(r.mask(is.Note))
			}
			list = append(list, by.stamped(Record{ID: fmt.Sprintf("r%x", sum[:4]), Kind: Replication, Node: node, Text: text,
				ReplicationDetails: details}))
		}
	}
	return list
}

// isNewState reports whether a change of an instance's status is worth a record, and notes that record.
func (r *Recorder) isNewState(key historyKey, was, is postgresql.Status, primary string) bool {
	if was.State == "" || is.State == postgresql.Primary { // the operations that lead there have their own records
		delete(r.replicationLogs, key)
	}
	if was.State == is.State && was.Note == is.Note {
		return false
	}
	log := r.replicationLogs[key]
	switch is.State {
	case postgresql.Streaming:
		if was.State == is.State || log.follows == primary && primary != "" {
			return false
		}
		log = replicationLog{follows: primary}
	case postgresql.Connecting, postgresql.Waiting: // without a note, these are brief parts of a start or a failover
		if is.Note == "" {
			return false
		}
		fallthrough
	case postgresql.Rewinding, postgresql.Copying, postgresql.Restarting, postgresql.Stuck:
		if slices.Contains(log.recorded, is.State) {
			return false
		}
		log = replicationLog{recorded: append(log.recorded, is.State)}
	default:
		return false
	}
	if r.replicationLogs == nil {
		r.replicationLogs = map[historyKey]replicationLog{}
	}
	r.replicationLogs[key] = log
	return true
}

func publishedStatus(doc *cib.Document, nodeID, primitive string) postgresql.Status {
	for _, pair := range cib.Transient(cib.NodeState(doc, nodeID)) {
		if cib.Name(pair) == postgresql.StatusAttribute(primitive) {
			return postgresql.ParseStatus(cib.PairValue(pair))
		}
	}
	return postgresql.Status{}
}

// nodesWithChangedAttributes returns the IDs of the nodes whose transient attributes a diff changes or creates.
func nodesWithChangedAttributes(diff *cib.Element) (ids []string) {
	const tag = "transient_attributes"
	for _, c := range cib.Changes(diff) {
		path := cib.ChangePath(c)
		if strings.Contains(path, "/"+tag) || hasChild(c, tag) {
			ids = appendOnce(ids, idOf(path, "node_state"))
		}
	}
	return ids
}
