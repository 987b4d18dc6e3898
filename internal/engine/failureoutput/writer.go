// Package failureoutput stores the output of failed operations in the CIB, with secrets masked.
package failureoutput

import (
	"context"
	"fmt"
	"log/slog"
	"slices"
	"strings"

	"gpcs/internal/cib"
	"gpcs/internal/cib/graph"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/cib/redact"
	"gpcs/internal/cib/txn"
	"gpcs/internal/cib/value"
	"gpcs/internal/cluster"
)

// backlog is the capacity of the queue of failures. If the queue is full, the output is only logged.
const backlog = 256

// Cluster is the part of cluster.Cluster that a Writer uses.
type Cluster interface {
	CachedState() cluster.State
	Document() *cib.Document
	Submit(context.Context, txn.Request) (cib.Version, error)
}

// Journal is the part of runner.Runner that a Writer uses.
type Journal interface {
	UnusualOutput(ophistory.Result) string
	LogFileText(ophistory.Result) string
	JournalText(context.Context, ophistory.Result) (string, error)
}

// Metadata is the part of runner.MetadataCache that a Writer uses.
type Metadata interface {
	Cached(graph.Resource) ophistory.Agent
}

// Options configures a Writer.
type Options struct {
	Log      *slog.Logger
	Node     ophistory.Node
	UUID     string // unique to this run of cluster services; part of request IDs
	Cluster  Cluster
	Journal  Journal
	Metadata Metadata
}

// Writer stores the output of failed operations in the CIB. It runs after their results have been recorded and
// reported, so it delays neither a result nor a recovery.
type Writer struct {
	opts     Options
	failures chan ophistory.Result
	requests int // generates request IDs
}

// New returns a Writer. The caller must call Run.
func New(opts Options) *Writer {
	return &Writer{opts: opts, failures: make(chan ophistory.Result, backlog)}
}

// Add queues the failures in a batch of recorded results. It never blocks.
func (w *Writer) Add(batch []ophistory.Result) {
	for _, r := range batch {
		if r.IsFault() {
			select {
			case w.failures <- r:
			default:
			}
		}
	}
}

// Run stores the output of the queued failures until ctx ends.
func (w *Writer) Run(ctx context.Context) error {
	for {
		select {
		case <-ctx.Done():
			return nil
		case r := <-w.failures:
			w.collect(ctx, r)
		}
	}
}

// collect stores the agent's output at once, because the node may be about to be fenced. It then adds the new lines of the service's
// log files, and the journal entries, which take longest to read.
func (w *Writer) collect(ctx context.Context, r ophistory.Result) {
	printed := w.opts.Journal.UnusualOutput(r)
	w.store(ctx, r, printed)
	if r.Op.Node != "" {
		return // the logs are on the remote node
	}
	files := w.opts.Journal.LogFileText(r)
	if files != "" {
		w.store(ctx, r, share(printed, files))
	}
	logged, err := w.opts.Journal.JournalText(ctx, r)
	if err != nil {
		w.opts.Log.Debug("failed to read the journal of a failed operation", "rsc", r.Op.Rsc.ID, "err", err)
	}
	if logged != "" {
		w.store(ctx, r, share(printed, files, logged))
	}
}

// share joins the last lines of several sources, so that no source displaces the others from the stored lines.
func share(sources ...string) string {
	parts, total := make([][]string, len(sources)), 0
	for i, text := range sources {
		parts[i] = strings.FieldsFunc(text, func(r rune) bool { return r == '\n' })
		total += len(parts[i])
	}
	for ; total > ophistory.MaxOutputLines; total-- {
		longest := 0
		for i := range parts {
			if len(parts[i]) > len(parts[longest]) {
				longest = i
			}
		}
		parts[longest] = parts[longest][1:]
	}
	return strings.Join(slices.Concat(parts...), "\n")
}

// store attaches text to the failure entry of r. It does not retry, because the entry may have been cleaned up.
func (w *Writer) store(ctx context.Context, r ophistory.Result, text string) {
	if strings.TrimSpace(text) == "" {
		return
	}
	doc := w.opts.Cluster.Document()
	if !mayStoreOutput(r.Op) {
		return
	}
	// pacemaker-remoted does not mask secrets, and an agent may print the secrets of another resource.
	secrets, private := redact.FromCIB(doc, nil), w.opts.Metadata.Cached(r.Op.Rsc).Private
	for _, a := range r.Op.Attrs {
		if slices.Contains(private, a.Name) {
			secrets.AddPrivate(a.Name, a.Value)
		}
	}
	ops := ophistory.OutputChanges(doc, w.opts.Node, r, ophistory.OutputLines(secrets.AgentOutput(text)))
	if ops == nil {
		return
	}
	w.requests++
	request := txn.Request{ID: fmt.Sprintf("%s-output-%d", w.opts.UUID, w.requests), Origin: w.opts.Node.Name, Client: "crmd", User: "hacluster", Ops: ops}
	if _, err := w.opts.Cluster.Submit(ctx, request); err != nil {
		w.opts.Log.Debug("failed to store the output of a failed operation", "rsc", r.Op.Rsc.ID, "err", err)
	}
}

// mayStoreOutput reports whether the output of op can be stored without revealing a secret. Only a remote node knows its
// cibsecret values, and it may not have masked them.
func mayStoreOutput(op ophistory.Op) bool {
	return op.Node == "" || !slices.ContainsFunc(op.Attrs, func(a value.Attr) bool { return a.Value == redact.StashedValue })
}
