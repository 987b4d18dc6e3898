package server

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"

	"gpcs/internal/base/paths"
	"gpcs/internal/cluster/qnetd/certs"
	"gpcs/internal/fence/watchdog"
	"gpcs/internal/history/store"
	"gpcs/internal/server/pcsd"
)

// RemoveClusterFiles deletes this node's cluster files, including corosync.conf, the keys, the CIB with its earlier
// versions, and the history. It also disables SBD. Missing files are ignored. Cluster services must be stopped.
func RemoveClusterFiles(root paths.Root) error {
	var errs []error
	remove := func(name string) {
		if err := os.Remove(name); err != nil && !errors.Is(err, fs.ErrNotExist) {
			errs = append(errs, err)
		}
	}
	// Remove corosync.conf first. Without it, the node is not in a cluster even if the other removals fail.
	remove(root.CorosyncConf())
	remove(root.CorosyncConf() + pcsd.BackupSuffix)
	remove(root.CorosyncAuthkey())
	remove(root.PacemakerAuthkey())
	errs = append(errs, certs.Node(root.QdeviceStore()).Destroy())
	// The next cluster on this host must not inherit SBD. Debian's sbd package enables the unit when it is installed.
	errs = append(errs, watchdog.Enable(root, false))
	remove(filepath.Join(root.PcsdDir(), "disaster-recovery"))
	// The saved quorum state refers to the views of this cluster.
	remove(filepath.Join(root.StateDir(), "votequorum.json"))
	remove(filepath.Join(root.RunDir(), "votequorum.json"))
	errs = append(errs, os.RemoveAll(store.Dir(root)))
	for _, pattern := range []string{"cib-*", "cib.*", "hostcache"} {
		names, _ := filepath.Glob(filepath.Join(root.CIBDir(), pattern)) // the patterns are well formed
		for _, n := range names {
			remove(n)
		}
	}
	return errors.Join(errs...)
}
