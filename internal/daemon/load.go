package daemon

import (
	"errors"
	"fmt"
	"io/fs"
	"os"

	"gpcs/internal/api"
	"gpcs/internal/auth"
	"gpcs/internal/base/paths"
	"gpcs/internal/cib"
	"gpcs/internal/cib/remotenode"
	"gpcs/internal/cib/store"
	"gpcs/internal/cib/upgrade"
	"gpcs/internal/cluster"
	"gpcs/internal/cluster/loadconf"
	"gpcs/internal/conf"
	"gpcs/internal/daemon/nodesettings"
)

// startInput holds the data that cluster services read from this node's files when they start.
type startInput struct {
	node     localNode
	config   loadedConfig
	settings nodesettings.Settings
	disk     *store.Store
	cib      store.Loaded
	// isUnstored is true if cib is not on disk; see cluster.LoadUnstored.
	isUnstored bool
	// settingWarnings describes the invalid node settings.
	settingWarnings []string
}

// loadStartInput reads corosync.conf, the cluster key, the node settings and the CIB.
func (d *Daemon) loadStartInput() (startInput, error) {
	root := d.opts.Root
	file, err := readConf(root)
	if err != nil {
		return startInput{}, err
	}
	host, err := d.opts.hostName()
	if err != nil {
		return startInput{}, err
	}
	if err := file.CheckTiming(); err != nil { // earlier releases accepted such a file
		d.log.Warn("using the default for an invalid timeout in corosync.conf", "err", err)
	}
	cfg, id, name, err := loadconf.Config(file, root, d.opts.Machine, host, d.log)
	if err != nil {
		return startInput{}, err
	}
	key, err := loadconf.Key(root)
	if err != nil {
		return startInput{}, err
	}
	in := startInput{config: loadedConfig{active: activeConfig{cfg, key}, file: file}}
	if in.settings, in.settingWarnings, err = nodesettings.Load(root, d.variables); err != nil {
		return startInput{}, err
	}
	if in.disk, in.cib, err = d.loadCIB(); err != nil {
		return startInput{}, err
	}
	in.isUnstored = cluster.LoadUnstored(root, &in.cib)
	in.node = localNode{id: id, name: name, host: host, uuid: d.newUUID(cfg, id), runID: d.life.get().RunID,
		clusterName: cfg.Name, root: root, machine: d.opts.Machine, baseLog: d.log}
	return in, nil
}

// readConf reads and parses corosync.conf.
func readConf(root paths.Root) (*conf.Corosync, error) {
	data, err := os.ReadFile(root.CorosyncConf())
	if errors.Is(err, fs.ErrNotExist) {
		return nil, &api.Error{Code: api.CodeInvalid, Message: "this node is not part of a cluster: " + root.CorosyncConf() +
			" does not exist; create a cluster with 'pcs cluster setup'"}
	}
	if err != nil {
		return nil, err
	}
	c, err := conf.ParseCorosync(data)
	if err != nil {
		return nil, fmt.Errorf("%s: %w; fix the file, or copy it from another node", root.CorosyncConf(), err)
	}
	return c, nil
}

// loadCIB opens the CIB store and loads the saved CIB. If Pacemaker wrote that CIB, loadCIB upgrades an obsolete
// schema and registers the remote nodes.
func (d *Daemon) loadCIB() (*store.Store, store.Loaded, error) {
	disk, err := store.Open(d.opts.Root.CIBDir(), cibOwner(d.opts.Root))
	if err != nil {
		return nil, store.Loaded{}, err
	}
	loaded, err := disk.Load()
	if err != nil {
		return nil, store.Loaded{}, err
	}
	if loaded.Doc == nil {
		return disk, loaded, nil
	}
	// Both changes are deterministic, so all nodes get the same result. RegisterInherited runs even if a lineage exists,
	// because a rollback to Pacemaker does not remove the lineage.
	doc := loaded.Doc.Copy()
	if loaded.Lineage == nil && upgrade.TakeOver(doc) {
		d.log.Info("upgraded the CIB from an obsolete schema", "was", cib.SchemaName(loaded.Doc))
	}
	if added := remotenode.RegisterInherited(doc); len(added) > 0 {
		d.log.Info("added remote nodes to the nodes section", "nodes", added)
	}
	if doc.Version() != loaded.Doc.Version() {
		loaded.Doc = doc
	}
	return disk, loaded, nil
}

// cibOwner returns the owner for the CIB files: hacluster, if that user exists and the daemon runs as root.
func cibOwner(root paths.Root) store.Owner {
	if uid, gid, ok := auth.IDs(root); ok && os.Geteuid() == 0 {
		return store.Owner{UID: uid, GID: gid}
	}
	return store.KeepOwner
}
