package backup

import (
	"bytes"
	"fmt"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"

	"gpcs/internal/auth"
	"gpcs/internal/base/atomicfile"
	"gpcs/internal/base/paths"
	"gpcs/internal/cib"
	"gpcs/internal/cib/dbrecord"
	"gpcs/internal/cib/leftrunning"
	"gpcs/internal/cib/store"
)

func restoreBatch(root paths.Root) atomicfile.Batch {
	return atomicfile.Batch(filepath.Join(root.StateDir(), "restore"))
}

// Restore writes the archive's files below root. It removes the CIB's digest, lineage and journal files, because they
// belong to the replaced CIB. If Restore fails, the node keeps its previous configuration. If the process dies,
// RollBackInterrupted brings that configuration back.
func (a Archive) Restore(root paths.Root) error {
	var hacluster *atomicfile.Owner
	if uid, gid, ok := auth.IDs(root); ok && os.Geteuid() == 0 {
		hacluster = &atomicfile.Owner{UID: uid, GID: gid}
	}
	var changes []atomicfile.Change
	all := files(root)
	for _, name := range slices.Sorted(maps.Keys(a)) {
		f, known := all[name]
		if dir, base := path.Split(name); !known && all[path.Clean(dir)].dir {
			f, known = all[path.Clean(dir)], true
			f.path = filepath.Join(f.path, base)
		}
		if !known || f.dir && name == path.Base(f.path) {
			continue
		}
		change := atomicfile.Change{Path: f.path, Data: a[name], Mode: f.mode}
		if f.path == root.CIB() {
			change.Data = withCurrentRecords(root, change.Data)
		}
		if f.hacluster {
			change.Owner = hacluster
		}
		changes = append(changes, change)
	}
	for _, stale := range []string{"cib.journal", "cib.xml.sig", "cib.lineage"} {
		changes = append(changes, atomicfile.Change{Path: filepath.Join(root.CIBDir(), stale), Remove: true})
	}
	if err := restoreBatch(root).Apply(changes); err != nil {
		return fmt.Errorf("unable to restore the cluster: %w. The node keeps its previous configuration", err)
	}
	return nil
}

// withCurrentRecords returns an archive's CIB with the records of packages leftrunning and dbrecord that this node has
// now. A restore changes neither the running resources nor the databases.
func withCurrentRecords(root paths.Root, archived []byte) []byte {
	saved, _ := store.Newest(root.CIBDir()) // a missing or damaged CIB has no records
	tag := []byte("<" + leftrunning.Tag)
	if !bytes.Contains(saved, tag) && !bytes.Contains(archived, tag) && !bytes.Contains(saved, []byte(dbrecord.SetID)) {
		return archived
	}
	doc, err := cib.Parse(archived)
	if err != nil {
		return archived // cluster services report the error
	}
	current, err := cib.Parse(saved)
	if err != nil {
		current = cib.New("", "")
	}
	leftrunning.Guard(doc, current)
	dbrecord.CarryOver(doc, current)
	return doc.Bytes()
}

// RollBackInterrupted reverts the changes of a Restore that did not finish. It must be called before the node's CIB or
// keys are loaded from disk.
func RollBackInterrupted(root paths.Root) error {
	if err := restoreBatch(root).Recover(); err != nil {
		return fmt.Errorf("an interrupted 'pcs config restore' cannot be reverted: %w. Fix the problem, then try again", err)
	}
	return nil
}
