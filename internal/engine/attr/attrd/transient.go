package attrd

import (
	"context"
	"os"
	"sync"

	"gpcs/internal/base/atomicfile"
	"gpcs/internal/cib"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/cib/txn"
	"gpcs/internal/engine/attr"
	"gpcs/internal/fence"
)

// RunRestore saves this node's transient attributes until ctx ends. It sets them again if the other nodes have erased
// them while this node was partitioned or its daemon was down.
func (s *Service) RunRestore(ctx context.Context) error {
	docs, stop := s.opts.Cluster.WatchDocument()
	defer stop()
	own, saved := s.inherited, ""
	markRestored := sync.OnceFunc(func() { close(s.restored) })
	for {
		select {
		case <-ctx.Done():
			return nil
		case doc := <-docs:
			membershipID := s.opts.View(s.opts.Cluster.CachedState()).MembershipID()
			missing := own.Document(doc, s.cibNodeID(), membershipID)
			if missing == nil {
				if own.HasSeen(membershipID) {
					markRestored()
				}
				saved = s.saveTransient(own.Sets(), saved)
				continue
			}
			r := txn.Request{Origin: s.opts.NodeName, Client: "attrd", User: "hacluster",
				Ops: []cib.Op{{Kind: cib.Modify, XML: string(cib.Print(missing))}}}
			if _, err := s.opts.Cluster.Submit(ctx, r); err != nil && ctx.Err() == nil {
				s.opts.Log.Warn("failed to restore transient node attributes after rejoining", "err", err)
			}
		}
	}
}

// Restored returns a channel that is closed once the CIB shows this node as online, with the attributes that the
// previous daemon saved.
func (s *Service) Restored() <-chan struct{} { return s.restored }

// JoinChanges returns further operations for the request with which this node joins. If the cluster has unfenced the previous
// daemon, they make it check the node's access instead of unfencing it again.
func (s *Service) JoinChanges() []cib.Op {
	if doc := s.opts.Cluster.Document(); !s.inherited.HadAccess() || !fence.MayUnfence(doc) || fence.CutOffBy(doc, s.opts.NodeName) != "" {
		return nil
	}
	return []cib.Op{ophistory.MarkKeptResources(s.cibNodeID())}
}

func (s *Service) loadTransient() attr.Own {
	text, err := os.ReadFile(transientFile(s.opts.Root))
	if err != nil || len(text) == 0 {
		return attr.Own{}
	}
	sets, err := cib.ParseElement(text)
	if err != nil {
		s.opts.Log.Warn("failed to load saved node attributes; resource agents will have to set them again", "err", err)
		return attr.Own{}
	}
	return attr.RestoreOwn(sets)
}

// saveTransient writes the attribute sets if their text differs from saved. It returns the text that is now saved.
func (s *Service) saveTransient(sets *cib.Element, saved string) string {
	text := ""
	if sets != nil {
		text = string(cib.Print(sets))
	}
	if text == saved {
		return saved
	}
	if err := atomicfile.Write(transientFile(s.opts.Root), []byte(text), 0o600); err != nil {
		s.opts.Log.Warn("failed to save node attributes; they will be lost if gpcsd restarts", "err", err)
		return saved
	}
	return text
}
