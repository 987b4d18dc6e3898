package proxy

import (
	"encoding/json"
	"errors"
	"slices"

	"gpcs/internal/admin/crmtools"
	"gpcs/internal/base/version"
	"gpcs/internal/cib"
	"gpcs/internal/cib/override"
	"gpcs/internal/cib/txn"
	"gpcs/internal/cib/upgrade"
	"gpcs/internal/remote/wire"
)

// edits maps Pacemaker's names of CIB write operations to values of crmtools.Edit.Do.
var edits = map[string]string{
	"cib_create": "create", "cib_modify": "modify", "cib_replace": "replace", "cib_delete": "delete", "cib_delete_alt": "delete",
	"cib_bump": "bump", "cib_erase": "erase",
}

// edit handles a request that changes the CIB.
func (p *Proxy) edit(f Facts, r request, msg *cib.Element) {
	dryRun := wire.Int(msg, wire.CIBOptions)&wire.DryRun != 0
	p.submit(f, r.node, func(f Facts) (txn.Request, error) {
		ops, base, err := operations(f.Doc, msg)
		if err != nil {
			return txn.Request{}, err
		}
		change := r.change(f, append(overrideStep(r.node, msg), ops...))
		change.Base = base
		next, err := txn.Apply(f.Doc, txn.Request{Ops: ops}, "")
		switch {
		case err == nil && configChanged(f.Doc, next) && crmtools.Nonconforming(f.Doc, next) != nil:
			return txn.Request{}, wire.ErrNonconforming
		case dryRun:
			return txn.Request{}, err
		}
		return change, nil // any other error is detected when the change is applied to the latest CIB
	}, func(_ Facts, err error) {
		var data *cib.Element
		if given := wire.CIBData(msg); errors.Is(err, cib.ErrExists) && given != nil {
			data = crmtools.Exists(given)
		}
		p.replyCIB(r, msg, data, err)
	})
}

// overrideStep returns the operation for the wire.OverrideStep of a request from a node, if it has one.
func overrideStep(node string, msg *cib.Element) []cib.Op {
	var x override.Expiry
	if json.Unmarshal([]byte(wire.Attr(msg, wire.OverrideStep)), &x) != nil || x.Step == "" {
		return nil
	}
	x.Owner.Node = node
	return []cib.Op{x.Op()}
}

// configChanged reports whether the configuration differs between two CIBs, judging by their epochs.
func configChanged(old, next *cib.Document) bool {
	a, b := old.Version(), next.Version()
	return a.AdminEpoch != b.AdminEpoch || a.Epoch != b.Epoch
}

// operations translates a client's request into CIB operations. It also returns the CIB version that they require, if
// any.
func operations(doc *cib.Document, msg *cib.Element) ([]cib.Op, *cib.Base, error) {
	data := wire.CIBData(msg)
	switch op := wire.Attr(msg, wire.CIBOp); op {
	case "cib_upgrade":
		return upgradeOps(doc)
	case "cib_commit_transact":
		if data == nil {
			return nil, nil, crmtools.ErrNoData
		}
		return transactionOps(doc, data.ChildElements())
	case "cib_apply_diff":
		return patchOps(data)
	default:
		section, path := requestTarget(msg)
		options := wire.Int(msg, wire.CIBOptions)
		do, known := edits[op]
		if !known {
			return nil, nil, wire.ErrUnsupported
		}
		ops, err := crmtools.Edit{Action: do, Section: section, Path: path, Data: data,
			CreateMissing: options&wire.MayCreate != 0, All: options&wire.AllMatches != 0}.Ops(doc)
		return ops, nil, err
	}
}

// upgradeOps returns the operations that upgrade the CIB to version.Schema. It does not use a newer schema, because the
// tools on remote nodes may be as old as the Pacemaker release that gpcs emulates.
func upgradeOps(doc *cib.Document) ([]cib.Op, *cib.Base, error) {
	next := upgrade.Readable(doc).Copy()
	next.Root().CreateAttr("validate-with", version.Schema)
	if major, minor := upgrade.SchemaVersion(next); upgrade.SchemaAtLeast(doc, major, minor) {
		return nil, nil, wire.ErrLatestSchema
	}
	return []cib.Op{{Kind: cib.Patch, XML: string(cib.Print(cib.Diff(doc, next)))}}, doc.Base(), nil
}

// patchOps returns the operations that apply a diff, and the source version if the diff names one.
func patchOps(diff *cib.Element) (ops []cib.Op, base *cib.Base, err error) {
	ops, err = crmtools.Edit{Action: "patch", Data: diff}.Ops(nil)
	if err != nil {
		return nil, nil, err
	}
	return ops, crmtools.PatchBase(diff), nil
}

// transactionOps returns the operations of a transaction. Each request is translated against the result of the previous
// ones.
func transactionOps(doc *cib.Document, requests []*cib.Element) (all []cib.Op, base *cib.Base, err error) {
	for _, msg := range requests {
		ops, on, err := operations(doc, msg)
		if err != nil {
			return nil, nil, err
		}
		if doc, err = txn.Apply(doc, txn.Request{Ops: ops}, ""); err != nil {
			return nil, nil, err
		}
		if all = slices.Concat(all, ops); on != nil {
			base = on
		}
	}
	return all, base, nil
}
