package attr

import (
	"gpcs/internal/cib"
	"gpcs/internal/cib/cibacl"
	"gpcs/internal/cib/option"
	"gpcs/internal/cib/txn"
)

// CheckWrite returns an error unless the ACLs of doc let c change the transient attribute that d names.
//
// The DC checks ACLs when it applies a change to the CIB. That check is too late for a dampened change, because the
// client has already received a response. Private attributes never reach the CIB, so the DC never checks them.
func CheckWrite(doc *cib.Document, d *txn.Dampen, c *cibacl.Caller) error {
	if c = option.Restricted(doc, c); c == nil {
		return nil
	}
	// ACLs do not refuse a request that changes nothing, so the trial value must differ from the present one.
	value := "trial"
	for _, pair := range cib.Transient(cib.NodeState(doc, d.Node)) {
		if cib.Name(pair) == d.Attribute {
			value += cib.PairValue(pair)
		}
	}
	trial := txn.Request{As: c, Ops: []cib.Op{Unset(d.Node, d.Attribute), Set(d.Node, d.Attribute, value)}}
	_, err := txn.Apply(doc, trial, "")
	return err
}
