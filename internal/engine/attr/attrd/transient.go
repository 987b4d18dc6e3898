package attrd

import (
	"context"
	"os"
	"sync"

	"gpcs/internal/base/atomicfile"
	"gpcs/internal/cib"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/engine/attr"
	"gpcs/internal/fence"
)

// RunBackup saves this node's transient attributes until ctx ends.
func (s *Service) RunBackup(ctx context.Context) error {
	docs, stop := s.opts.Cluster.WatchDocument()
	defer stop()
	saved := ""
	markRestored := sync.OnceFunc(func() { close(s.restored) })
	for {
		select {
		case <-ctx.Done():
			return nil
		case doc := <-docs:
			membershipID := s.opts.View(s.opts.Cluster.CachedState()).MembershipID()
			s.ownMu.Lock()
			hasJoined, sets := s.own.Document(doc, s.cibNodeID(), membershipID), s.own.Sets()
			if s.ownMu.Unlock(); hasJoined {
				markRestored()
				saved = s.saveTransient(sets, saved)
			}
		}
	}
}

// Restored returns a channel that is closed once the CIB shows this node as online, with the attributes that the
// previous daemon saved.
func (s *Service) Restored() <-chan struct{} { return s.restored }

// JoinChanges returns further operations for the request with which this node joins. doc is the CIB from which that request is
// derived. They restore the attributes. If the cluster has unfenced the previous daemon, they also make it check the node's access
// instead of unfencing it again.
func (s *Service) JoinChanges(doc *cib.Document) []cib.Op {
	s.ownMu.Lock()
	defer s.ownMu.Unlock()
	ops := s.own.JoinChanges(doc, s.cibNodeID(), s.opts.RunID)
	if s.hadAccess && fence.MayUnfence(doc) && fence.CutOffBy(doc, s.opts.NodeName) == "" {
		ops = append(ops, ophistory.MarkKeptResources(s.cibNodeID()))
	}
	return ops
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
