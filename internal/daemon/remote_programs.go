package daemon

import (
	"context"
	"strconv"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/engine/agent"
	"gpcs/internal/engine/history"
	"gpcs/internal/queue"
	"gpcs/internal/remote/proxy"
)

// submitPatience is how long a program on a remote node waits for a change.
const submitPatience = 30 * time.Second

// remotePrograms answers what programs on remote nodes, whose connections this node
// has, ask and tell the cluster.
type remotePrograms struct {
	i      *instance
	events *queue.Queue[func(*proxy.Proxy) []proxy.Effect]
	read   *cib.Document // with the last change made for them; only in run
}

func newRemotePrograms(i *instance) *remotePrograms {
	return &remotePrograms{i: i, events: queue.New[func(*proxy.Proxy) []proxy.Effect]()}
}

// take has a message of a remote node answered.
func (r *remotePrograms) take(node string, m *cib.Element) {
	r.events.Put(func(p *proxy.Proxy) []proxy.Effect { return p.Take(time.Now(), r.facts(), node, m) })
}

// manage carries out an action of a connection's resource. With another
// connection what was asked over the last one is answered no more.
func (r *remotePrograms) manage(ctx context.Context, req agent.Request) history.Outcome {
	if req.Action == history.Start || req.Action == history.Stop {
		r.events.Put(func(p *proxy.Proxy) []proxy.Effect { p.Gone(req.Rsc.ID); return nil })
	}
	outcome := r.i.router.Manage(ctx, req)
	if outcome.Standing == history.Joined || outcome.Standing == history.Left {
		r.i.attributes.ForgetRemote(ctx, req.Rsc.ID)
	}
	return outcome
}

func (r *remotePrograms) run(ctx context.Context) error {
	docs, stop := r.i.cluster.WatchDocument()
	defer stop()
	p := proxy.New()
	for {
		var effects []proxy.Effect
		select {
		case <-ctx.Done():
			return nil
		case <-docs:
			effects = p.Changed(r.facts())
		case <-r.events.Ready():
			for _, event := range r.events.Take() {
				effects = append(effects, event(p)...)
			}
		}
		for _, e := range effects {
			switch e := e.(type) {
			case proxy.Answer:
				r.i.router.Answer(e.Node, e.Message)
			case proxy.Submit:
				r.i.group.Go(func() error { r.submit(ctx, e); return nil })
			}
		}
	}
}

// submit makes a change and has it answered with the document that holds it: the
// program may read next what it has written.
func (r *remotePrograms) submit(ctx context.Context, s proxy.Submit) {
	waiting, cancel := context.WithTimeout(ctx, submitPatience)
	defer cancel()
	_, err := r.i.attributes.Submit(waiting, s.Request)
	doc, unread := r.i.cluster.Read(waiting)
	r.events.Put(func(p *proxy.Proxy) []proxy.Effect {
		if unread == nil {
			r.read = doc
		}
		return p.Submitted(s.ID, r.facts(), err)
	})
}

func (r *remotePrograms) facts() proxy.Facts {
	s := r.i.cluster.State()
	f := proxy.Facts{Doc: r.i.cluster.Document(), Node: r.i.name, Quorate: s.Quorate(), Private: r.i.attributes.Private()}
	if r.read != nil && f.Doc.Version().Compare(r.read.Version()) < 0 {
		f.Doc = r.read
	}
	for _, m := range s.Members {
		f.Members = append(f.Members, proxy.Member{ID: strconv.FormatUint(uint64(m.ID), 10), Name: m.Name, Online: m.Online})
		if m.ID == s.DC {
			f.DC = m.Name
		}
	}
	return f
}
