package daemon

import (
	"encoding/json"
	"slices"
	"time"

	"gpcs/internal/cluster/view"
	recorded "gpcs/internal/event"
	"gpcs/internal/event/book"
)

// pastDay asks a member for what it has of a day and the sender has not. Who comes into a
// view asks its DC, and the DC who came; one day after the other, the newest first.
type pastDay struct {
	Day  string            `json:"day"`
	Sums map[string]string `json:"sums"` // of the sender's records, see book.Sums
	// Held are the documents that the sender has of it; nil = it takes none. Room is how
	// many bytes of others it can keep.
	Held []string `json:"held"`
	Room int64    `json:"room"`
}

// pastGiven answers it: with records, then with documents, then with the day before of
// which there is something.
type pastGiven struct {
	Records   []recorded.Record `json:"records,omitempty"`
	Documents []book.Copy       `json:"documents,omitempty"`
	Next      string            `json:"next,omitempty"`
}

const (
	// settled is the time that a member has for its resources before the past is compared.
	settled = 3 * time.Second
	// batch is how many records go in one message, copies and copyBytes how many documents,
	// and pastPause the time between two: a long history must not take the network from what
	// the cluster has to say.
	batch     = 500
	copies    = 16
	copyBytes = 200 << 10
	pastPause = 200 * time.Millisecond
)

// pause tells whether there is somebody to go on after it.
func (p *past) pause(d time.Duration) bool {
	select {
	case <-time.After(d):
		return true
	case <-p.i.ctx.Done():
		return false
	}
}

// compare asks others for what is missing here, when a view has come about.
func (p *past) compare(v *view.View) {
	came := func(id uint32) bool { return v.Since[id] == v.Ballot.Counter }
	if !p.pause(settled) {
		return
	}
	for _, id := range v.IDs() {
		if id != p.i.self && (v.DC == p.i.self && came(id) || id == v.DC && came(p.i.self)) {
			p.ask(id, time.Now().UTC().Format(book.DayFormat))
		}
	}
}

// ask sends what is here of a day. Who is lost is asked when it is back.
func (p *past) ask(from uint32, day string) {
	if p.book.Off() {
		return
	}
	sums, err := p.book.Sums(day)
	held, unread := p.book.Held(day)
	if err == nil && unread == nil {
		_ = p.i.cluster.SendJSON(p.i.ctx, from, kindPastAsk, pastDay{day, sums, held, p.book.Room(day)})
	}
}

// give sends a member what it lacks of a day.
func (p *past) give(to uint32, payload []byte) {
	var asked pastDay
	if err := json.Unmarshal(payload, &asked); err != nil {
		p.i.log.Warn("a question about the past cannot be read", "node", to, "err", err)
		return
	}
	sums, err := p.book.Sums(asked.Day)
	if err != nil {
		return
	}
	missing, err := p.book.Pick(asked.Day, book.Lacks(asked.Sums, sums))
	if err != nil {
		return
	}
	send := func(answer pastGiven) bool {
		return p.i.cluster.SendJSON(p.i.ctx, to, kindPastGiven, answer) == nil && p.pause(pastPause)
	}
	for part := range slices.Chunk(missing, batch) {
		if !send(pastGiven{Records: part}) {
			return
		}
	}
	if asked.Held != nil && !p.giveDocuments(asked, send) {
		return
	}
	if day := p.before(asked.Day); day != "" {
		send(pastGiven{Next: day})
	}
}

// giveDocuments sends a member the configurations that it lacks of a day. false: it is gone.
func (p *past) giveDocuments(asked pastDay, send func(pastGiven) bool) bool {
	var list []book.Copy
	size, there := 0, true
	p.book.Copies(asked.Day, asked.Held, asked.Room, func(c book.Copy) bool {
		if len(list) > 0 && (len(list) == copies || size+len(c.Text) > copyBytes) {
			there = send(pastGiven{Documents: list})
			list, size = nil, 0
		}
		list, size = append(list, c), size+len(c.Text)
		return there
	})
	return there && (len(list) == 0 || send(pastGiven{Documents: list}))
}

// before is the last day before one of which there are records here.
func (p *past) before(day string) (last string) {
	days, _ := p.book.Days()
	for _, d := range days {
		if d < day {
			last = d
		}
	}
	return last
}

// given notes what another member had. A DC passes on what is new to it: the others did
// not ask.
func (p *past) given(from uint32, payload []byte) {
	var g pastGiven
	if err := json.Unmarshal(payload, &g); err != nil {
		p.i.log.Warn("events that another node recorded cannot be read", "node", from, "err", err)
		return
	}
	news := pastGiven{Records: p.fresh(g.Records)}
	p.note(news.Records...)
	var err error
	if news.Documents, err = p.book.Take(g.Documents); err != nil {
		p.i.log.Warn("a configuration that another node kept cannot be read", "node", from, "err", err)
	}
	if s := p.i.cluster.State(); s.IsDC() && len(news.Records)+len(news.Documents) > 0 {
		for _, m := range s.Members {
			if m.Online && m.ID != p.i.self && m.ID != from {
				_ = p.i.cluster.SendJSON(p.i.ctx, m.ID, kindPastGiven, news)
			}
		}
	}
	if g.Next != "" {
		p.ask(from, g.Next)
	}
}

// fresh keeps of records those that are not here, or say more than what is.
func (p *past) fresh(list []recorded.Record) (out []recorded.Record) {
	days := map[string][]string{}
	for _, r := range list {
		day := time.UnixMilli(r.At).UTC().Format(book.DayFormat)
		days[day] = append(days[day], r.ID)
	}
	have := map[string]recorded.Record{}
	for day, ids := range days {
		here, _ := p.book.Pick(day, ids)
		for _, r := range here {
			have[r.ID] = r
		}
	}
	for _, r := range list {
		if old, known := have[r.ID]; !known || string(recorded.Merge([]recorded.Record{old, r})[0].Line()) != string(old.Line()) {
			out = append(out, r)
		}
	}
	return out
}
