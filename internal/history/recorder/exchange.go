package recorder

import (
	"encoding/json"
	"slices"
	"time"

	"gpcs/internal/base/ctxtime"
	"gpcs/internal/history"
	"gpcs/internal/history/store"
)

// Kinds of the messages between the recorders of a cluster.
const (
	KindRecords      = "past"       // new records, to all members
	KindSyncRequest  = "past-ask"   // a syncRequest
	KindSyncResponse = "past-given" // a syncResponse
)

// syncRequest asks a member for the records of one day that the sender lacks. The two nodes proceed one day at a time,
// starting with the newest. syncSchedule decides which nodes exchange requests.
type syncRequest struct {
	Day string `json:"day"`
	// Checksums describes the sender's records; see store.Archive.Checksums.
	Checksums map[string]string `json:"sums"`
	// Documents lists the CIBs of that day that the sender has; see store.Archive.HeldCIBs. If it is nil, the sender
	// does not accept CIBs.
	Documents []string `json:"held"`
	// FreeBytes is the space that the sender has for further CIBs.
	FreeBytes int64 `json:"room"`
	// FirstDay is the oldest day to compare. If it is empty, all days are compared.
	FirstDay string `json:"first,omitempty"`
}

// syncResponse is one part of the response to a syncRequest. Records come first, then CIBs, and finally the previous
// day for which the sender has records.
type syncResponse struct {
	Records   []history.Record `json:"records,omitempty"`
	Documents []store.CIBCopy  `json:"documents,omitempty"`
	NextDay   string           `json:"next,omitempty"`
	// FirstDay repeats syncRequest.FirstDay. It is sent in the same part as NextDay.
	FirstDay string `json:"first,omitempty"`
}

// These limits keep the transfer of a long history from crowding out other cluster traffic.
const (
	maxRecordsPerMessage       = 500
	maxDocumentsPerMessage     = 16
	maxDocumentBytesPerMessage = 200 << 10
	messageInterval            = 200 * time.Millisecond
)

// broadcast sends a record to peers. It is used for events that only this node observes.
func (r *Recorder) broadcast(record history.Record, peers []uint32) {
	for _, id := range peers {
		// An unreachable peer gets the record when it rejoins.
		_ = r.opts.Cluster.SendJSON(r.ctx, id, KindRecords, []history.Record{record})
	}
}

// HandleRecords processes a message of kind KindRecords. It does not block.
func (r *Recorder) HandleRecords(from uint32, payload []byte) {
	var records []history.Record
	if err := json.Unmarshal(payload, &records); err != nil {
		r.opts.Log.Warn("invalid history records", "node", from, "err", err)
		return
	}
	for _, record := range records {
		r.opts.Inbox.Put(record)
	}
}

// HandleSyncRequest processes a message of kind KindSyncRequest. It does not block.
func (r *Recorder) HandleSyncRequest(from uint32, payload []byte) {
	r.goDetached(func() { r.sendMissing(from, payload) })
}

// HandleSyncResponse processes a message of kind KindSyncResponse. It does not block.
func (r *Recorder) HandleSyncResponse(from uint32, payload []byte) {
	r.goDetached(func() { r.mergeResponse(from, payload) })
}

// runSyncSchedule sends the requests of a syncSchedule until cluster services stop.
func (r *Recorder) runSyncSchedule() {
	schedule := syncSchedule{self: r.opts.NodeID}
	dropped := 0
	for {
		select {
		case <-r.ctx.Done():
			return
		case <-r.views.Ready():
			for _, v := range r.views.Take() {
				schedule.viewInstalled(v, time.Now())
			}
		case now := <-time.After(time.Until(schedule.nextCheck(time.Now()))):
			if n := r.store.Dropped(); n != dropped {
				dropped = n
				schedule.recordsDropped(now)
			}
			for _, task := range schedule.takeDue(now) {
				firstDay := ""
				if !task.since.IsZero() {
					firstDay = task.since.UTC().Format(store.DayFormat)
				}
				r.goDetached(func() {
					if ctxtime.Sleep(r.ctx, task.delay) {
						r.requestDay(task.peer, time.Now().UTC().Format(store.DayFormat), firstDay)
					}
				})
			}
		}
	}
}

// requestDay sends a syncRequest. An unreachable peer is asked again when it rejoins.
func (r *Recorder) requestDay(peer uint32, day, firstDay string) {
	if r.store.Disabled() {
		return
	}
	checksums, checksumErr := r.store.Checksums(day)
	documents, documentErr := r.store.HeldCIBs(day)
	if checksumErr == nil && documentErr == nil {
		req := syncRequest{day, checksums, documents, r.store.FreeBytes(day), firstDay}
		_ = r.opts.Cluster.SendJSON(r.ctx, peer, KindSyncRequest, req)
	}
}

// sendMissing responds to an encoded syncRequest with the records and CIBs that the peer lacks.
func (r *Recorder) sendMissing(peer uint32, payload []byte) {
	var req syncRequest
	if err := json.Unmarshal(payload, &req); err != nil {
		r.opts.Log.Warn("invalid history request", "node", peer, "err", err)
		return
	}
	checksums, err := r.store.Checksums(req.Day)
	if err != nil {
		return
	}
	missing, err := r.store.RecordsByID(req.Day, store.MissingIDs(req.Checksums, checksums))
	if err != nil {
		return
	}
	send := func(resp syncResponse) bool {
		return r.opts.Cluster.SendJSON(r.ctx, peer, KindSyncResponse, resp) == nil && ctxtime.Sleep(r.ctx, messageInterval)
	}
	for batch := range slices.Chunk(missing, maxRecordsPerMessage) {
		if !send(syncResponse{Records: batch}) {
			return
		}
	}
	if req.Documents != nil && !r.sendMissingDocuments(req, send) {
		return
	}
	if day := r.previousDay(req.Day); day != "" && day >= req.FirstDay {
		send(syncResponse{NextDay: day, FirstDay: req.FirstDay})
	}
}

// sendMissingDocuments sends the CIBs that the requester lacks. It stops and returns false if send returns false.
func (r *Recorder) sendMissingDocuments(req syncRequest, send func(syncResponse) bool) bool {
	var batch []store.CIBCopy
	size, ok := 0, true
	r.store.EachMissingCIB(req.Day, req.Documents, req.FreeBytes, func(c store.CIBCopy) bool {
		if len(batch) > 0 && (len(batch) == maxDocumentsPerMessage || size+len(c.Text) > maxDocumentBytesPerMessage) {
			ok = send(syncResponse{Documents: batch})
			batch, size = nil, 0
		}
		batch, size = append(batch, c), size+len(c.Text)
		return ok
	})
	return ok && (len(batch) == 0 || send(syncResponse{Documents: batch}))
}

// previousDay returns the last day before day for which this node has records, or "".
func (r *Recorder) previousDay(day string) (last string) {
	days, _ := r.store.Days()
	for _, d := range days {
		if d < day {
			last = d
		}
	}
	return last
}

// mergeResponse stores the contents of an encoded syncResponse. The DC forwards anything new to the other members,
// because they have not sent a request.
func (r *Recorder) mergeResponse(from uint32, payload []byte) {
	var resp syncResponse
	if err := json.Unmarshal(payload, &resp); err != nil {
		r.opts.Log.Warn("invalid history records", "node", from, "err", err)
		return
	}
	added := syncResponse{Records: r.filterNew(resp.Records)}
	r.store.Add(added.Records...)
	var err error
	if added.Documents, err = r.store.ImportCIBs(resp.Documents); err != nil {
		r.opts.Log.Warn("invalid CIB in another node's history", "node", from, "err", err)
	}
	if s := r.opts.Cluster.CachedState(); s.IsDC() && len(added.Records)+len(added.Documents) > 0 {
		r.forward(added, from, s.OnlinePeers())
	}
	if resp.NextDay != "" {
		r.requestDay(from, resp.NextDay, resp.FirstDay)
	}
}

// filterNew returns the records that are not stored yet, or that add information to a stored record.
func (r *Recorder) filterNew(records []history.Record) (added []history.Record) {
	idsByDay := map[string][]string{}
	for _, record := range records {
		day := time.UnixMilli(record.At).UTC().Format(store.DayFormat)
		idsByDay[day] = append(idsByDay[day], record.ID)
	}
	stored := map[string]history.Record{}
	for day, ids := range idsByDay {
		found, _ := r.store.RecordsByID(day, ids)
		for _, record := range found {
			stored[record.ID] = record
		}
	}
	for _, record := range records {
		old, exists := stored[record.ID]
		if !exists || string(history.Merge([]history.Record{old, record})[0].Line()) != string(old.Line()) {
			added = append(added, record)
		}
	}
	return added
}
