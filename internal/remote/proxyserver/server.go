// Package proxyserver serves the Pacemaker tools and agents on the remote nodes whose connections this node holds.
// Package proxy computes the responses. This package supplies the cluster state and submits the changes.
package proxyserver

import (
	"context"
	"strconv"
	"time"

	"golang.org/x/sync/errgroup"

	"gpcs/internal/base/queue"
	"gpcs/internal/cib"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/cib/txn"
	"gpcs/internal/cluster"
	"gpcs/internal/engine/runner"
	"gpcs/internal/remote/proxy"
)

// submitTimeout is how long a client on a remote node waits for a change to be applied.
const submitTimeout = 30 * time.Second

// Cluster is the part of cluster.Cluster that the server uses.
type Cluster interface {
	State() cluster.State
	Document() *cib.Document
	WatchDocument() (<-chan *cib.Document, func())
	Read(context.Context) (*cib.Document, error)
}

// Router is the part of router.Router that the server uses.
type Router interface {
	Manage(context.Context, runner.Request) ophistory.Outcome
	Answer(node string, m *cib.Element)
}

// Attributes is the part of attrd.Service that the server uses.
type Attributes interface {
	Submit(context.Context, txn.Request) (cib.Version, error)
	WithAccepted(read func() *cib.Document) *cib.Document
	Private() map[string]map[string]string
	ForgetRemote(ctx context.Context, node string)
}

// Options configures a Server.
type Options struct {
	NodeName   string
	Cluster    Cluster
	Router     Router
	Attributes Attributes
	// Group tracks the goroutines that submit changes. They finish when the context of Run ends.
	Group *errgroup.Group
}

// Server serves the clients on remote nodes for one run of cluster services.
type Server struct {
	opts   Options
	events *queue.Queue[func(*proxy.Proxy) []proxy.Effect] // executed by Run
	// lastRead is a CIB that includes the last change that was submitted for a client. Only Run uses it.
	lastRead *cib.Document
}

// New returns a server that queues messages until Run starts.
func New(opts Options) *Server {
	return &Server{opts: opts, events: queue.New[func(*proxy.Proxy) []proxy.Effect]()}
}

// HandleMessage queues a message from a remote node. It does not block.
func (s *Server) HandleMessage(node string, m *cib.Element) {
	s.events.Put(func(p *proxy.Proxy) []proxy.Effect { return p.HandleMessage(time.Now(), s.facts(), node, m) })
}

// ManageConnection runs an action of a remote connection resource. A start or stop discards the unanswered requests of
// the previous connection.
func (s *Server) ManageConnection(ctx context.Context, req runner.Request) ophistory.Outcome {
	if req.Action == ophistory.Start || req.Action == ophistory.Stop {
		s.events.Put(func(p *proxy.Proxy) []proxy.Effect { p.CloseSessions(req.Rsc.ID); return nil })
	}
	outcome := s.opts.Router.Manage(ctx, req)
	if outcome.ConnectionChange == ophistory.Joined || outcome.ConnectionChange == ophistory.Left {
		s.opts.Attributes.ForgetRemote(ctx, req.Rsc.ID)
	}
	return outcome
}

// Run serves clients until ctx ends.
func (s *Server) Run(ctx context.Context) error {
	docs, stop := s.opts.Cluster.WatchDocument()
	defer stop()
	p := proxy.New()
	for {
		var effects []proxy.Effect
		select {
		case <-ctx.Done():
			return nil
		case <-docs:
			effects = p.Changed(s.document())
		case <-s.events.Ready():
			for _, event := range s.events.Take() {
				effects = append(effects, event(p)...)
			}
		}
		for _, e := range effects {
			switch e := e.(type) {
			case proxy.Answer:
				s.opts.Router.Answer(e.Node, e.Message)
			case proxy.Submit:
				s.opts.Group.Go(func() error { s.submit(ctx, e); return nil })
			}
		}
	}
}

// submit applies a change. Before the client gets its response, submit fetches a CIB that includes the change, because
// the client may next read what it has written. A change of a transient attribute must not wait for the DC, and this
// node's CIB shows it.
func (s *Server) submit(ctx context.Context, change proxy.Submit) {
	ctx, cancel := context.WithTimeout(ctx, submitTimeout)
	defer cancel()
	change.Request.KeepFilePaths = true // a remote node has no permission on the members
	_, err := s.opts.Attributes.Submit(ctx, change.Request)
	var doc *cib.Document
	if change.Request.Dampen == nil {
		doc, _ = s.opts.Cluster.Read(ctx) // after an error, the client reads this node's CIB
	}
	s.events.Put(func(p *proxy.Proxy) []proxy.Effect {
		if doc != nil {
			s.lastRead = doc
		}
		return p.Submitted(change.ID, s.facts(), err)
	})
}

// document returns the newest CIB that this node has applied or read from the DC.
func (s *Server) document() *cib.Document {
	doc := s.opts.Cluster.Document()
	if s.lastRead != nil && doc.Version().Compare(s.lastRead.Version()) < 0 {
		return s.lastRead
	}
	return doc
}

func (s *Server) facts() proxy.Facts {
	state := s.opts.Cluster.State()
	f := proxy.Facts{Doc: s.opts.Attributes.WithAccepted(s.document), Node: s.opts.NodeName, Quorate: state.Quorate(),
		Private: s.opts.Attributes.Private()}
	for _, m := range state.Members {
		f.Members = append(f.Members, proxy.Member{ID: strconv.FormatUint(uint64(m.ID), 10), Name: m.Name, Online: m.Online})
		if m.ID == state.DC {
			f.DC = m.Name
		}
	}
	return f
}
