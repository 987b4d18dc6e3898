package attrd

import (
	"context"
	"os"
	"path/filepath"

	"gpcs/internal/base/atomicfile"
	"gpcs/internal/base/paths"
	"gpcs/internal/cib"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/engine/attr"
)

func remoteFile(root paths.Root) string { return filepath.Join(root.RunDir(), "remote-attributes.xml") }

// loadRemote reads the attributes of remote nodes that the previous daemon saved. If they may be outdated, it deletes them.
func (s *Service) loadRemote() {
	text, err := os.ReadFile(remoteFile(s.opts.Root))
	if err != nil {
		return // there are no remote nodes with attributes
	}
	if saved, err := cib.ParseElement(text); err == nil && s.opts.WasDownBriefly {
		s.remote = attr.RestoreRemote(saved)
	} else {
		_ = os.Remove(remoteFile(s.opts.Root)) // the agents set the attributes again
	}
}

// RunRemoteBackup saves the transient attributes of remote nodes until ctx ends.
func (s *Service) RunRemoteBackup(ctx context.Context) error {
	docs, stop := s.opts.Cluster.WatchDocument()
	defer stop()
	for {
		select {
		case <-ctx.Done():
			return nil
		case doc := <-docs:
			if saved := s.remoteToSave(doc); saved != nil {
				s.saveRemote(saved)
			}
		}
	}
}

// remoteToSave returns the attributes if they have changed, and nil otherwise.
func (s *Service) remoteToSave(doc *cib.Document) *cib.Element {
	s.remoteMu.Lock()
	defer s.remoteMu.Unlock()
	if !s.remote.Document(doc) {
		return nil
	}
	return s.remote.Saved()
}

func (s *Service) saveRemote(saved *cib.Element) {
	if err := atomicfile.Write(remoteFile(s.opts.Root), cib.Print(saved), 0o600); err != nil {
		s.opts.Log.Warn("failed to save the attributes of remote nodes; they will be lost if gpcsd restarts on all nodes", "err", err)
		_ = os.Remove(remoteFile(s.opts.Root)) // it is outdated
	}
}

// RemoteChanges returns the operations that restore the attributes of a remote node; see attr.Remote.Changes.
func (s *Service) RemoteChanges(doc *cib.Document, result ophistory.Result) []cib.Op {
	s.remoteMu.Lock()
	defer s.remoteMu.Unlock()
	return s.remote.Changes(doc, result)
}
