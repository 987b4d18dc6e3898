package cluster

import (
	"encoding/json"
	"errors"
	"io/fs"
	"os"
	"path/filepath"

	"gpcs/internal/base/paths"
	"gpcs/internal/cib"
	"gpcs/internal/cib/store"
	"gpcs/internal/cluster/membership"
	"gpcs/internal/cluster/replica"
)

// A node whose disk has failed has its newest CIB only in memory. A restart of gpcsd would revert the node to an older CIB, and
// the node would have to give up its quorum; see quorum.Memory.AfterRestart. The saver therefore keeps that CIB in /run. The next
// daemon continues with it, and knows that it is not durable. Nothing is acknowledged because of this copy.

// unstoredCIB is the content of the file in /run.
type unstoredCIB struct {
	CIB      string      `json:"cib"`
	Metadata cibMetadata `json:"metadata"`
}

func unstoredFile(root paths.Root) string { return filepath.Join(root.RunDir(), "unstored-cib.json") }

// LoadUnstored replaces the CIB in loaded with the one that the previous daemon could not store, unless that one is older or
// unreadable. It reports whether it did; see Options.IsUnstored.
func LoadUnstored(root paths.Root, loaded *store.Loaded) bool {
	var saved unstoredCIB
	if data, err := os.ReadFile(unstoredFile(root)); err != nil || json.Unmarshal(data, &saved) != nil {
		return false
	}
	doc, err := cib.Parse([]byte(saved.CIB))
	if err != nil {
		return false
	}
	onDisk, _ := decodeCIBMetadata(loaded.Lineage) // a damaged lineage counts as the lowest
	stamp := membership.Stamp{Lineage: saved.Metadata.Lineage, Version: doc.Version()}
	if loaded.Doc != nil && stamp.Compare(membership.Stamp{Lineage: onDisk.Lineage, Version: loaded.Doc.Version()}) < 0 {
		return false // a release that does not know the file has run meanwhile
	}
	loaded.Doc, loaded.Lineage = doc, saved.Metadata.encode()
	return true
}

// RemoveUnstored discards the CIB that could not be stored. Call it when cluster services have ended, because an administrator
// may then replace the CIB on disk.
func RemoveUnstored(root paths.Root) error {
	if err := os.Remove(unstoredFile(root)); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}

// keepUnstored copies the newest CIB to /run if it is not on disk. It does not while lost changes have yet to be saved, because
// the next daemon would overwrite them unsaved. An earlier copy stays valid, because it is still newer than the disk.
func (s *saver) keepUnstored() {
	if s.unstored.N <= s.inRun || len(s.lost) > 0 {
		return
	}
	if writeJSON(unstoredFile(s.c.opt.Root), unstoredCIB{string(s.unstored.Doc.Final()), metadataOf(s.unstored)}) == nil {
		s.inRun = s.unstored.N
	}
}

// forgetStored discards the copies of the CIB that is now on disk, and of older CIBs. It must be called before the write is
// acknowledged.
func (s *saver) forgetStored(stored replica.Store) error {
	if s.unstored.N <= stored.N {
		s.unstored = replica.Store{}
	}
	if s.inRun > stored.N {
		return nil
	}
	return RemoveUnstored(s.c.opt.Root)
}
