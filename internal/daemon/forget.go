package daemon

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"gpcs/internal/admin/backup"
	"gpcs/internal/api"
	"gpcs/internal/cib"
	"gpcs/internal/cib/cibacl"
	"gpcs/internal/cib/option"
	"gpcs/internal/cib/store"
	"gpcs/internal/cib/txn"
	"gpcs/internal/fence"
)

// forgetNodes deletes permanently removed nodes and their fencing history from the CIB, like "crm_node --remove". If
// cluster services are stopped, it edits the CIB file.
func (d *Daemon) forgetNodes(ctx context.Context, nodes []string, as *cibacl.Caller) error {
	r := txn.Request{Origin: d.name, Client: "crm_node", User: "hacluster", As: as}
	if as != nil {
		r.User = as.Author()
	}
	for _, name := range nodes {
		if name == "" || strings.ContainsRune(name, '\'') {
			return &api.Error{Code: api.CodeInvalid, Message: fmt.Sprintf("invalid node name %q", name)}
		}
		for _, path := range []string{"/cib/configuration/nodes/node[@uname='%s']", "/cib/status/node_state[@uname='%s']"} {
			r.Ops = append(r.Ops, cib.Op{Kind: cib.Delete, Path: fmt.Sprintf(path, name)})
		}
	}
	if i := d.current(); i != nil {
		for _, name := range nodes {
			r.Ops = append(r.Ops, fence.Forget(i.cluster.Document(), name)...)
		}
		_, err := i.cluster.Submit(ctx, r)
		return err
	}
	return d.withCommandLock(func() error { return d.forgetInFile(r) })
}

func (d *Daemon) forgetInFile(r txn.Request) error {
	if d.current() != nil {
		return errors.New("cluster services were started in the meantime, try again")
	}
	if err := backup.RollBackInterrupted(d.opts.Root); err != nil {
		return err
	}
	disk, err := store.Open(d.opts.Root.CIBDir(), cibOwner(d.opts.Root))
	if err != nil {
		return err
	}
	loaded, err := disk.Load()
	if err != nil || loaded.Doc == nil {
		return err
	}
	if loaded.Warning != "" {
		return errors.New(loaded.Warning)
	}
	r.As = option.Restricted(loaded.Doc, r.As)
	changed, err := txn.Apply(loaded.Doc, r, time.Now().Format(time.ANSIC))
	if err != nil {
		return err
	}
	if err := disk.Save(changed, loaded.Lineage); err != nil {
		return err
	}
	return disk.Checkpoint()
}

// Refresh deletes the operation history of resources, so that the DC probes them again.
func (d *Daemon) Refresh(ctx context.Context, r api.RefreshRequest) error {
	i, err := d.running()
	if err != nil {
		return err
	}
	return i.resources.refresher.Refresh(ctx, r)
}
