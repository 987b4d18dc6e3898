package cib

import (
	"errors"
	"slices"
	"strconv"
	"time"
)

// OpKind is the type of a CIB operation.
type OpKind string

// The operation types, named as in cibadmin(8).
const (
	// Modify merges XML into the CIB. It finds each element by tag and ID under the same parent, sets its attributes
	// and merges its children. Missing elements are created. If Path is empty, the root of XML must be <cib>,
	// <configuration> or a section. Otherwise, Path selects its parent.
	Modify OpKind = "modify"
	// Create adds XML as a child of the element that Path selects. The child must not exist yet.
	Create OpKind = "create"
	// Replace replaces the element that Path selects with XML. If Path is empty, it replaces the section with the same
	// tag.
	Replace OpKind = "replace"
	// Delete removes all elements that Path selects. It is not an error if there are none.
	Delete OpKind = "delete"
	// Patch applies XML, a <diff format="2">.
	Patch OpKind = "patch"
)

// Op is one operation. Path is an XPath expression.
type Op struct {
	Kind OpKind `json:"kind"`
	Path string `json:"path,omitempty"`
	XML  string `json:"xml,omitempty"`
	// Stamp, if set, is the ID of an nvpair in XML whose value is a Unix time. The DC replaces that value with its own
	// time; see Request.Stamped. A DC of release 0.1.0 keeps the sender's value.
	Stamp string `json:"stamp,omitempty"`
}

// ErrMayBeApplied is joined to the error for a request that a previous DC received and may have applied.
var ErrMayBeApplied = errors.New("the previous DC may have applied the change before it was lost")

// Request is one atomic change to the CIB. Its operations run in order, and either all or none take effect.
type Request struct {
	ID     string `json:"id"`               // chosen by the client; a resent request is applied only once
	Origin string `json:"origin,omitempty"` // originating node, stored as update-origin
	Client string `json:"client,omitempty"` // originating program, stored as update-client
	User   string `json:"user,omitempty"`   // stored as update-user
	// Command is the user's command line with secrets masked. Reason is the reason that the user gave.
	Command string `json:"command,omitempty"`
	Reason  string `json:"reason,omitempty"`
	// Invocation identifies one run of a command. All requests from that run have the same value.
	Invocation string `json:"invocation,omitempty"`
	// Undoes lists the IDs of the changes that the request reverts. It is recorded in the history as part of an Edit.
	Undoes []string `json:"undoes,omitzero"`
	// As is the user whose ACLs restrict the request. It is nil for the cluster's own requests.
	As *Caller `json:"as,omitempty"`
	// KeepACLs is set if the author lacks the grant permission. The DC then refuses
	// the request if it changes the ACLs or enable-acl.
	KeepACLs bool `json:"keep_acls,omitempty"`
	// Base, if set, identifies the configuration that the change is based on. If the current configuration differs, the
	// request fails with ErrConflict.
	Base *Base `json:"base,omitempty"`
	// View, if set, is the ballot of the membership view that the change applies to. In any other view, the request
	// fails with ErrViewChanged.
	View string `json:"view,omitempty"`
	Ops  []Op   `json:"ops"`
	// Dampen is set if the request changes a transient node attribute.
	Dampen *Dampen `json:"dampen,omitempty"`
	// Automatic is set if the cluster makes the change by itself, and makes it again if the change is discarded. Such a
	// change does not give its CIB precedence over the CIB of another partition. Only gpcsd may set it.
	Automatic bool `json:"automatic,omitempty"`
	// Reboot, if set, replaces the record of the rolling reboot. Only gpcsd may set it. The API refuses a client
	// request that has it set.
	Reboot *RebootJob `json:"reboot,omitempty"`
}

// Stamped returns a copy of r in which the nvpair that each Op.Stamp names has now as its value. It leaves an operation
// with invalid XML unchanged, for Apply to reject.
func (r Request) Stamped(now time.Time) Request {
	r.Ops = slices.Clone(r.Ops)
	for i, op := range r.Ops {
		if op.Stamp == "" {
			continue
		}
		e, err := ParseElement([]byte(op.XML))
		if err != nil {
			continue
		}
		for _, pair := range append(e.FindElements(".//nvpair"), e) {
			if pair.Tag == "nvpair" && ID(pair) == op.Stamp {
				pair.CreateAttr("value", strconv.FormatInt(now.Unix(), 10))
			}
		}
		r.Ops[i].XML = string(Print(e))
	}
	return r
}

// Dampen describes the node attribute change in a request, and how long to wait for further changes to that attribute
// on any node. A change without a delay supersedes a delayed one.
type Dampen struct {
	Attribute    string  `json:"attribute"`
	Node         string  `json:"node"`            // node ID
	Value        *string `json:"value,omitempty"` // nil removes the attribute
	Milliseconds int64   `json:"ms"`
	// Private attributes are replicated to all nodes but never written to the CIB.
	Private bool `json:"private,omitempty"`
	// Wait makes the response wait for the DC. Otherwise the node that receives the request may queue it during an outage.
	Wait bool `json:"wait,omitempty"`
}

// Base identifies a configuration by admin_epoch, epoch and digest. The digest is needed because two partitions can
// reach the same epoch with different configurations.
type Base struct {
	Version
	// Digest is the digest of the configuration as the client saw it. If it is empty, only the version is compared.
	Digest string `json:",omitempty"`
}

// Base returns the identity of the current configuration. For a request with As set, call it on the result of Readable,
// because Apply compares the digest of the part that this user can read.
func (d *Document) Base() *Base {
	b := &Base{Version: d.Version()}
	if conf := d.Root().SelectElement("configuration"); conf != nil {
		b.Digest = DigestBytes(Print(conf))
	}
	return b
}

// checkBase returns ErrConflict if r.Base does not match the configuration in d.
func (d *Document) checkBase(r Request) error {
	b, current := r.Base, d.Version()
	if b == nil {
		return nil
	}
	if b.AdminEpoch != current.AdminEpoch || b.Epoch != current.Epoch {
		return ErrConflict
	}
	if b.Digest == "" {
		return nil
	}
	seen, err := d.Readable(r.As)
	if err != nil {
		return err
	}
	if seen.Base().Digest != b.Digest {
		return ErrConflict
	}
	return nil
}

// ErrViewChanged is returned for a request whose membership view is no longer current.
var ErrViewChanged = errors.New("the cluster membership has changed since the request was made")

// ErrConflict is returned if the configuration has changed since Request.Base was read. The caller should read the CIB
// again and repeat the change.
var ErrConflict = errors.New("the configuration was changed by somebody else in the meantime")
