package daemon

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cluster"
	"gpcs/internal/cluster/replica"
	"gpcs/internal/cluster/view"
	"gpcs/internal/engine/controller"
	"gpcs/internal/engine/sched"
	recorded "gpcs/internal/event"
	"gpcs/internal/event/book"
	"gpcs/internal/queue"
)

// past keeps what happens in the cluster as this node sees it, see package event.
// Nothing waits for it.
type past struct {
	i        *instance
	book     *book.Book
	news     *queue.Queue[any]
	recorder recorded.Recorder

	unconfirmed unconfirmed

	doc  *cib.Document // of the last replica.Changed
	came int64         // when it did, in ms
	kept cib.Version   // the last configuration that can be gone back to for sure
	// replaced is the document that gave way last to one of others.
	replaced *cib.Document
	view     *view.View
	cleaned  string // command whose changes of the status come just now
}

func newPast(i *instance, limit recorded.Limit) *past {
	p := &past{i: i, book: book.Open(i.root, limit), news: queue.New[any]()}
	p.unconfirmed.past = p
	return p
}

// lastWord is the time in which the disk can take what waits when cluster services end.
const lastWord = 2 * time.Second

// apart does what may wait for the disk for ever. The end of cluster services does not.
func (p *past) apart(do func()) {
	done := make(chan struct{})
	go func() { defer close(done); do() }()
	p.i.group.Go(func() error {
		select {
		case <-done:
			return nil
		case <-p.i.ctx.Done():
		}
		select {
		case <-done:
		case <-time.After(lastWord):
			p.i.log.Warn("the disk does not answer: the last events are in no history", "dir", book.Dir(p.i.root))
		}
		return nil
	})
}

// changes reads those of the configuration, unless the disk does not answer.
func (p *past) changes(from, to time.Time) (h recorded.History, err error) {
	type answer struct {
		h   recorded.History
		err error
	}
	read := make(chan answer, 1)
	p.apart(func() {
		h, err := p.book.History(from, to, recorded.Change)
		read <- answer{h, err}
	})
	select {
	case a := <-read:
		return a.h, a.err
	case <-time.After(lastWord):
		return h, errors.New("the disk does not answer")
	}
}

// run makes records of what comes, and has them written.
func (p *past) run(ctx context.Context) error {
	p.apart(func() { p.book.Run(ctx) })
	for {
		list := p.news.Wait(ctx)
		if list == nil {
			return nil
		}
		for _, item := range list {
			p.take(item)
		}
	}
}

func (p *past) take(item any) {
	switch item := item.(type) {
	case replica.Changed:
		p.changed(item)
	case cluster.Installed:
		p.installed(item)
	case cluster.GaveWay:
		p.gaveWay(item)
	case decided:
		p.decided(item)
	case refused:
		by := p.by(item.at)
		by.User, by.Origin, by.Command = item.user, p.i.name, "login refused, from "+item.source
		if item.times > 1 {
			by.Command += fmt.Sprintf(", %d times", item.times)
		}
		r := p.recorder.Command(strings.ToLower(rand.Text()[:6]), "", by)
		p.note(r)
		p.spread(r, p.others())
	case recorded.Record: // of another member
		p.note(item)
		if item.Kind == recorded.Transition && p.doc != nil {
			p.book.Pass(p.doc, cmp.Or(item.Ended, item.At))
		}
	}
}

func (p *past) note(list ...recorded.Record) { p.book.Note(list...) }

// by is what is known of a change without who made it.
func (p *past) by(at int64) recorded.By {
	by := recorded.By{At: at}
	if at == 0 { // a DC of an older gpcs does not tell
		by.At = time.Now().UnixMilli()
	}
	if p.view != nil {
		by.View = recorded.ViewID(p.view.Ballot)
	}
	return by
}

func (p *past) changed(c replica.Changed) {
	by := p.by(c.By.At)
	by.Order, by.Diff, by.Whole = c.Seq, c.Diff, c.Diff == nil
	by.User, by.Client, by.Origin, by.Command, by.Reason = c.By.User, c.By.Client, c.By.Origin, c.By.Command, c.By.Reason
	list := p.recorder.Document(p.doc, c.Doc, by)
	p.note(list...)
	p.unconfirmed.see(p.doc, c.Doc, list)
	switch {
	case p.doc == nil || configuration(p.doc) != configuration(c.Doc):
		p.keep(c.Doc, by)
	case c.By.Command != "" && c.By.Client == "crm_resource" && c.By.Command != p.cleaned:
		// One command forgets the history of a resource node by node.
		p.cleaned = c.By.Command
		p.note(p.recorder.Command(fmt.Sprintf("%s.%d", by.View, c.Seq), "", by))
	case c.By.Command == "" && c.Diff != nil:
		p.cleaned = ""
	}
	if by.Whole {
		p.replaced = p.doc
	}
	p.doc, p.came = c.Doc, by.At
	p.book.Version(c.Doc.Version().String())
}

// refused is somebody who was not let in on this node.
type refused struct {
	at           int64
	user, source string
	times        int
}

// Refused has the history tell of it, where there is one.
func (d *Daemon) Refused(user, source string, times int) {
	if i := d.current(); i != nil {
		i.past.news.Put(refused{time.Now().UnixMilli(), user, source, times})
	}
}

// keep has a new configuration kept. What a person changes can be undone: by what there was
// before and after it.
func (p *past) keep(doc *cib.Document, by recorded.By) {
	if by.Command == "" {
		p.book.Pass(doc, by.At)
		return
	}
	if p.doc != nil && p.kept != configuration(p.doc) {
		p.book.Keep(p.doc, p.came)
	}
	p.book.Keep(doc, by.At)
	p.kept = configuration(doc)
}

// Follow tells of what happens.
func (d *Daemon) Follow(since string) (*book.Reader, error) {
	i, err := d.running()
	if err != nil {
		return nil, err
	}
	return i.past.book.Follow(since)
}

// gaveWay marks the changes that are not in force any more.
func (p *past) gaveWay(g cluster.GaveWay) {
	if p.replaced == nil || p.replaced.Version() != g.Version || len(g.Changes) == 0 {
		return
	}
	first, err := cib.ParseElement([]byte(g.Changes[0].Diff))
	if err != nil {
		return
	}
	since, _, err := cib.PatchVersions(first)
	if err != nil {
		return
	}
	now, replaced, others := time.Now(), p.replaced, p.others()
	p.apart(func() {
		if h, err := p.book.History(now.AddDate(0, 0, -7), now, recorded.Change); err == nil {
			for _, r := range recorded.GaveWay(h.Records, replaced, since, g.Name) {
				p.note(r)
				p.spread(r, others)
			}
		}
	})
}

// configuration is what of a version counts the changes of the configuration.
func configuration(doc *cib.Document) cib.Version {
	v := doc.Version()
	v.NumUpdates = 0
	return v
}

func (p *past) installed(v cluster.Installed) {
	p.view = v.View
	p.note(p.recorder.View(recorded.Installed{Before: v.Before, View: v.View, Name: p.i.nameOf, Left: v.Left, Heard: v.Heard, Silent: v.Silent.Milliseconds()},
		p.by(v.At.UnixMilli())))
	p.apart(func() { p.compare(v.View) })
}

func (i *instance) nameOf(id uint32) string {
	for _, m := range i.cluster.Known().Members {
		if m.ID == id {
			return m.Name
		}
	}
	return fmt.Sprint(id)
}

// decided is a transition of this DC, which has begun or ended.
type decided struct {
	at int64
	recorded.Decided
}

// began tells of a transition and what led to it.
func (p *past) began(b controller.Began, summary []sched.Decision) decided {
	d := decided{at: time.Now().UnixMilli(), Decided: recorded.Decided{UUID: p.i.uuid, Number: b.Number, Document: b.Document, Decisions: summary}}
	for _, c := range b.Causes {
		switch {
		case c.View > 0:
			d.Causes = append(d.Causes, fmt.Sprintf("v%d", c.View))
		case c.Epoch > 0:
			d.Causes = append(d.Causes, fmt.Sprintf("c%d", c.Epoch))
		case c.Result != nil:
			d.Causes = append(d.Causes, recorded.ActionID(c.Result))
		case c.Transition > 0:
			d.Causes = append(d.Causes, recorded.TransitionID(p.i.uuid, c.Transition))
		case d.Trigger == "":
			d.Trigger = c.Text
		}
	}
	if len(d.Causes) > 0 {
		d.Trigger = "" // it is a part of what is told by these
	}
	return d
}

// decided has all members note a transition.
func (p *past) decided(d decided) {
	r := p.recorder.Transition(d.Decided, p.by(d.at))
	r.Node = p.i.name
	p.note(r)
	if p.doc != nil {
		p.book.Pass(p.doc, time.Now().UnixMilli())
	}
	p.spread(r, p.others())
}

// others are the other members.
func (p *past) others() []uint32 {
	if p.view == nil {
		return nil
	}
	return slices.DeleteFunc(p.view.IDs(), func(id uint32) bool { return id == p.i.self })
}

// spread tells other members of a record that they cannot make themselves.
func (p *past) spread(r recorded.Record, to []uint32) {
	for _, id := range to {
		// Who is lost at this moment gets it when it is back.
		_ = p.i.cluster.SendJSON(p.i.ctx, id, kindPast, []recorded.Record{r})
	}
}

// hear takes records of another member.
func (p *past) hear(payload []byte) {
	var list []recorded.Record
	if err := json.Unmarshal(payload, &list); err != nil {
		p.i.log.Warn("events that another node recorded cannot be read", "err", err)
		return
	}
	for _, r := range list {
		p.news.Put(r)
	}
}
