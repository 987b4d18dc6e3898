package crmticket

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"gpcs/internal/base/lazyregexp"
	"gpcs/internal/cib"
	"gpcs/internal/cib/cibacl"
	"gpcs/internal/cib/value"
	"gpcs/internal/cli/console"
	"gpcs/internal/cli/tools/tool"
)

func (k *ticketTool) cleanup(ctx context.Context) int {
	switch force := k.HasOption("force"); {
	case k.state == nil && force:
		return k.End(tool.ExitOK, "")
	case k.state == nil:
		return k.End(tool.ExitNoSuch, "No such ticket '%s'", k.id)
	case k.granted() && !force:
		return k.refuseRevoke()
	}
	if err := k.Change(ctx, cib.Op{Kind: cib.Delete, Path: k.path()}); err != nil {
		return k.failChange(err)
	}
	return k.Succeed(nil, "Cleaned up %s\n", k.id)
}

// granted reports whether the ticket is granted to this site.
func (k *ticketTool) granted() bool {
	return k.state != nil && cib.TicketGranted(k.state)
}

func (k *ticketTool) path() string {
	return "/cib/status/tickets/ticket_state[@id=" + quoteXPath(k.id) + "]"
}

// edit changes attributes of the ticket's state. Granting or revoking requires --force, because a manual change can
// start a resource at two sites. The check precedes any contact with the cluster: at startup, booth triggers this error
// to detect the tool's capabilities, possibly while gpcsd is not running.
func (k *ticketTool) edit(ctx context.Context) int {
	set, drop, err := k.attributes()
	if err != nil {
		return k.End(tool.ExitUsage, "%v", err)
	}
	if len(set.Attr) == 1 && len(drop) == 0 {
		return k.End(tool.ExitUsage, "Must supply a command")
	}
	grants := set.SelectAttr("granted")
	if (grants != nil || slices.Contains(drop, "granted")) && !k.HasOption("force") {
		if grants != nil && value.True(grants.Value) {
			return k.refuseGrant()
		}
		return k.refuseRevoke()
	}
	if err := k.read(ctx); err != nil {
		return k.failChange(err)
	}
	if grants != nil && value.True(grants.Value) && beginsGrant(k.state, set, k.Clock().Unix()) && set.SelectAttr("last-granted") == nil {
		set.CreateAttr("last-granted", strconv.FormatInt(k.Clock().Unix(), 10))
	}
	if err := k.Change(ctx, k.operations(set, drop)...); err != nil {
		return k.failChange(err)
	}
	return k.End(tool.ExitOK, "")
}

// manualRegrantSeconds is the maximum age of the expiry time with which a restarted booth daemon grants a manually
// managed ticket again. It takes that time when a peer responds, and writes it after its startup delay.
const manualRegrantSeconds = 60

// beginsGrant reports whether a grant with the attributes in set counts as a new one. Booth grants a ticket again at each
// renewal, which continues the earlier grant. A manually managed ticket that booth grants again has an expiry time that has
// just passed. That grant must count as new, or cib.LeaseEnd would take the expiry for the end of a lease.
func beginsGrant(state, set *cib.Element, now int64) bool {
	if state == nil || !cib.TicketGranted(state) {
		return true
	}
	expires, ok := value.Int(cib.Value(set, "expires"))
	lastGranted, _ := value.Int(cib.Value(state, "last-granted"))
	return ok && cib.IsLease(expires, lastGranted) && !cib.IsLease(expires, now) && expires >= now-manualRegrantSeconds
}

// operations returns the CIB operations that set the attributes in set and delete those in drop. They preserve
// concurrent changes to other attributes.
func (k *ticketTool) operations(set *cib.Element, drop []string) (ops []cib.Op) {
	if k.state != nil && len(drop) > 0 {
		without := k.doc.Copy()
		found, _ := without.XPath(k.path()) // the same path matched in the original
		for _, s := range found {
			for _, name := range drop {
				s.RemoveAttr(name)
			}
		}
		ops = append(ops, cib.Op{Kind: cib.Patch, XML: string(cib.Print(cib.Diff(k.doc, without)))})
	}
	if len(set.Attr) > 1 { // the first attribute is the ID
		slices.SortFunc(set.Attr[1:], func(a, b cib.Attr) int { return strings.Compare(a.Key, b.Key) })
		root := tool.WithChildren(cib.NewElement("cib"), tool.WithChildren(cib.NewElement("status"), tool.WithChildren(cib.NewElement("tickets"), set)))
		ops = append(ops, cib.Op{Kind: cib.Modify, XML: string(cib.Print(root))})
	}
	return ops
}

// attributeName matches a valid XML attribute name.
var attributeName = lazyregexp.Of(`^[\pL_][\pL\pN_.-]*$`)

// attributes parses the requested changes. set is a ticket_state element with the ID and the attributes to set, and
// drop has the names given with -D. Each -S is paired with the adjacent -v, in either order.
func (k *ticketTool) attributes() (set *cib.Element, drop []string, err error) {
	set = cib.NewElement("ticket_state", "id", k.id)
	var name, value *string
	for _, w := range k.Options {
		switch w.Name {
		case "grant", "revoke":
			set.CreateAttr("granted", fmt.Sprint(w.Name == "grant"))
		case "standby", "activate":
			set.CreateAttr("standby", fmt.Sprint(w.Name == "standby"))
		case "set-attr":
			if name != nil {
				return nil, nil, console.Fail("Must supply attribute value with -v for -S %s", *name)
			}
			name = &w.Value
		case "attr-value":
			value = &w.Value
		case "delete-attr":
			drop = append(drop, w.Value)
		}
		if w.Name == "set-attr" || w.Name == "delete-attr" {
			if w.Value == "id" || !attributeName().MatchString(w.Value) {
				return nil, nil, console.Fail("'%s' is not a valid ticket attribute name; nothing was changed", w.Value)
			}
		}
		if name != nil && value != nil {
			set.CreateAttr(*name, *value)
			name, value = nil, nil
		}
	}
	switch {
	case name != nil:
		return nil, nil, console.Fail("Must supply attribute value with -v for -S %s", *name)
	case value != nil && k.HasOption("set-attr"):
		return nil, nil, console.Fail("Must supply attribute name with -S for -v %s", *value)
	}
	return set, drop, nil
}

// failChange prints the error of a failed ticket change and returns the exit status.
func (k *ticketTool) failChange(err error) int {
	switch {
	case errors.Is(err, cibacl.ErrDenied):
		return k.End(tool.ExitDenied, "Could not modify ticket: %s", console.ErrorReason(err))
	case errors.Is(err, context.DeadlineExceeded):
		return k.End(tool.ExitTimeout, "Could not modify ticket: the cluster did not respond within %v. To check the state of the ticket, run: crm_ticket -t %s -q",
			ticketTimeout, k.id)
	}
	return k.CIBError(err)
}

func (k *ticketTool) refuseGrant() int {
	k.AddError("This command cannot help you verify whether '%s' has been already granted elsewhere.\n"+
		"If you really want to grant '%s' to this site now, and you know what you are doing,\nplease specify --force.", k.id, k.id)
	return k.refuse()
}

func (k *ticketTool) refuseRevoke() int {
	k.AddError("Revoking '%[1]s' can trigger the specified 'loss-policy'(s) relating to '%[1]s'.\n\n"+
		"You can check that with:\ncrm_ticket --ticket %[1]s --constraints\n\n"+
		"Otherwise before revoking '%[1]s', you may want to make '%[1]s' standby with:\ncrm_ticket --ticket %[1]s --standby\n\n"+
		"If you really want to revoke '%[1]s' from this site now, and you know what you are doing,\nplease specify --force.", k.id)
	return k.refuse()
}

// refuse prints the buffered error messages, followed by the error that --force is required.
func (k *ticketTool) refuse() int {
	if k.HasOption("cleanup") {
		return k.End(tool.ExitDenied, "")
	}
	return k.End(tool.ExitUnsafe, "Ticket modification not allowed without --force")
}
