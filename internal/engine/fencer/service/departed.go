package service

import (
	"bytes"
	"errors"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"time"

	"gpcs/internal/base/atomicfile"
	"gpcs/internal/base/machine"
	"gpcs/internal/base/paths"
	"gpcs/internal/cib"
	"gpcs/internal/cluster/leasefile"
	"gpcs/internal/engine/controller"
	"gpcs/internal/engine/fencer"
)

// departedFile keeps the result of controller.Departed in /run, where it survives a daemon restart but not a reboot.
type departedFile struct {
	root paths.Root
	log  *slog.Logger

	// states and text are the entries that update has last found, and their XML. Both are nil before the first call.
	states []*cib.Element
	text   []byte
}

func departedPath(root paths.Root) string { return filepath.Join(root.RunDir(), "departed.xml") }

// update writes the file if the entries have changed. If that fails, it removes the file:
// a missing entry causes unnecessary fencing, but a stale one can prevent necessary fencing.
func (f *departedFile) update(cluster fencer.Cluster) {
	states := controller.Departed(cluster.Doc, cluster.View.AfterDepartures(cluster.LeftMembers))
	if f.text != nil && slices.Equal(states, f.states) {
		return
	}
	status := cib.NewElement("status")
	for _, state := range states {
		status.AddChild(cib.CopyElement(state))
	}
	text := cib.Print(status)
	unchanged := bytes.Equal(text, f.text)
	f.states, f.text = states, text
	if unchanged {
		return
	}
	if err := atomicfile.Write(departedPath(f.root), text, 0o600); err != nil {
		err = errors.Join(err, ForgetDeparted(f.root))
		f.log.Warn("cannot save the departed nodes; they will be fenced if gpcsd restarts", "err", err)
	}
}

// SaveDeparted brings the saved entries of departed nodes up to date. Call it when the membership loop has ended. That
// loop outlasts Run, and a node that leaves meanwhile does not repeat its announcement to the next daemon.
func (s *Service) SaveDeparted() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.departed.update(s.opt.Node.Cluster())
}

// ForgetDeparted removes the saved entries of departed nodes. Call it when cluster services have been stopped.
func ForgetDeparted(root paths.Root) error {
	if err := os.Remove(departedPath(root)); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}

// RestoreDeparted returns the node_state elements that the previous daemon saved for nodes that had left
// cleanly or been fenced. It returns nil if they may be stale. doc is the CIB from the disk, or nil.
// The caller must not have started the membership loop yet.
func (s *Service) RestoreDeparted(doc *cib.Document) []*cib.Element {
	states, err := loadDeparted(s.opt.Root, doc, s.opt.Machine)
	if states == nil {
		// Remove a stale file now. Once the membership loop runs, the daemon's downtime is unknown, so the file could
		// no longer be recognized as stale.
		err = errors.Join(err, ForgetDeparted(s.opt.Root))
	}
	if err != nil {
		s.opt.Log.Warn("ignoring the saved list of departed nodes; absent nodes are treated as unseen", "reason", err)
	}
	return states
}

func loadDeparted(root paths.Root, doc *cib.Document, m machine.Machine) ([]*cib.Element, error) {
	text, err := os.ReadFile(departedPath(root))
	if doc == nil || errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	status, err := cib.ParseElement(text)
	if err != nil || len(status.SelectElements("node_state")) == 0 {
		return nil, err
	}
	if !wasDownBriefly(root, doc, m) {
		return nil, errors.New("gpcsd was down for longer than dc-deadtime")
	}
	return status.SelectElements("node_state"), nil
}

// WasDownBriefly reports whether the other nodes still count on the previous daemon; see
// controller.DepartedStillValid. doc is the CIB from the disk, or nil. The caller must not have started the membership
// loop yet.
func (s *Service) WasDownBriefly(doc *cib.Document) bool {
	return doc != nil && wasDownBriefly(s.opt.Root, doc, s.opt.Machine)
}

func wasDownBriefly(root paths.Root, doc *cib.Document, m machine.Machine) bool {
	lease, err := leasefile.Open(m, root)
	if err != nil {
		return false // the start of cluster services fails for the same reason
	}
	defer lease.Close()
	last := lease.LoopTime()
	return last != 0 && controller.DepartedStillValid(doc, time.Now(), m.SinceBoot()-last)
}
