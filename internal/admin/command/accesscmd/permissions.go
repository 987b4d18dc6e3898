package accesscmd

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"unicode"

	"gpcs/internal/admin/command"
	"gpcs/internal/admin/command/param"
	"gpcs/internal/auth"
	"gpcs/internal/base/report"
	"gpcs/internal/cib"
	"gpcs/internal/cib/cibacl"
	"gpcs/internal/cib/option"
)

// maxHolderName is the maximum length of a user or group name in bytes. It equals Linux's LOGIN_NAME_MAX.
const maxHolderName = 256

// codeLockout is the report code for a change that would revoke the caller's own access.
const codeLockout = "OWN_ACCESS_WOULD_BE_LOST"

// SetPermission replaces the pcsd permissions of one user or group. An empty Allow removes the entry.
type SetPermission struct{ auth.Permission }

// Validate returns an error if the entry is invalid.
func (r SetPermission) Validate() error {
	if problem := r.Problem(nil); problem != "" {
		return command.Errorf("INVALID_PERMISSION", nil, "%s. Specify 'user' or 'group', a name, and any of %s", problem,
			strings.Join(auth.GrantableLevels(), ", "))
	}
	if len(r.Name) > maxHolderName || len(r.Allow) > len(auth.GrantableLevels()) || r.Name != strings.TrimSpace(r.Name) ||
		strings.ContainsFunc(r.Name, unicode.IsControl) {
		return command.Errorf("INVALID_PERMISSION", nil, "the name must have at most %d bytes, without control characters or surrounding "+
			"spaces, and each permission may be listed only once", maxHolderName)
	}
	return nil
}

// Run implements Change. gpcsd repeats the checks when it saves the change.
func (r SetPermission) Run(ctx context.Context, env command.Env) error {
	if err := r.Validate(); err != nil {
		return err
	}
	current, err := env.Permissions(ctx)
	if err != nil {
		return err
	}
	caller := auth.User{Name: current.User, Groups: current.Groups}
	after := auth.WithPermission(current.Entries, r.Permission)
	if err := auth.CheckFullUnchanged(caller, current.Entries, after); err != nil {
		return command.Errorf("NOT_AUTHORIZED", nil, "%v", err)
	}
	env.Report(permissionLockout(caller, current.Entries, after)...)
	var old auth.Permission
	if i := slices.IndexFunc(current.Entries, r.SameHolder); i >= 0 {
		old = current.Entries[i]
	}
	return env.SetPermission(ctx, r.Permission,
		fmt.Sprintf("set the permissions of %s %s to: %s (were: %s)", r.Type, r.Name, r.Levels(), old.Levels()))
}

// AffectsResources implements NodeChange.
func (SetPermission) AffectsResources() bool { return false }

// Args returns the arguments of the equivalent pcs command.
func (r SetPermission) Args() []string {
	return slices.Concat([]string{"pcsd", "permissions", command.Choose(len(r.Allow) == 0, "remove", "set"), r.Type, r.Name}, r.Allow)
}

var _ = command.DeclareVariants(command.Plain, func(r *SetPermission) []command.Descriptor {
	return []command.Descriptor{{
		Name:    "pcsd permissions set",
		Usage:   "user|group <name> (read|write|grant|full)...",
		Summary: "Replace the pcsd permissions of a user or group on all nodes.",
		Details: "'write' includes 'read'. 'grant' allows changing permissions and ACLs. 'full' includes the other three. " +
			"Only a user who has 'full' can grant or revoke it.",
		Examples:   []string{"user anna read write", "group operators read"},
		Permission: auth.Grant, Plan: command.PlanNodes,
		Syntax: command.Syntax{command.Arg(&r.Type), command.Arg(&r.Name), command.Args(1, &r.Allow)},
		Print:  func() command.Line { return command.NewLine(r.Args()...) },
		API: []command.API{command.NewAPI("permissions.set", auth.Grant,
			param.ID("type", &r.Type).Choices("user", "group"), param.ID("name", &r.Name),
			param.List("allow", &r.Allow).Label("Permissions").Choices(auth.GrantableLevels()...))},
	}, {
		Name:       "pcsd permissions remove",
		Usage:      "user|group <name>",
		Summary:    "Remove the pcsd permissions of a user or group on all nodes.",
		Details:    "A user still has the permissions that are granted to the user's groups.",
		Examples:   []string{"user anna"},
		Permission: auth.Grant, Plan: command.PlanNodes,
		Via:    []string{"permissions.set"},
		Syntax: command.Syntax{command.Arg(&r.Type), command.Arg(&r.Name)},
	}}
})

// permissionLockout returns a warning if the caller has pcsd permissions in before but not in after.
func permissionLockout(caller auth.User, before, after []auth.Permission) report.List {
	lost := slices.DeleteFunc(auth.GrantableLevels(), func(level string) bool {
		return !auth.Grants(before, caller, auth.Level(level)) || auth.Grants(after, caller, auth.Level(level))
	})
	if len(lost) == 0 {
		return nil
	}
	text := fmt.Sprintf("You (%s) lose these permissions: %s.", caller.Name, strings.Join(lost, ", "))
	if slices.Contains(lost, string(auth.Grant)) || slices.Contains(lost, string(auth.Full)) {
		text += " You cannot undo this yourself. root and hacluster always keep their access."
	}
	return report.List{report.NewWarning(codeLockout, text)}
}

// ACLLockout returns a warning if a change takes away the caller's right to edit or disable the ACLs.
// before and after are the parts of the CIB that the caller can read.
func ACLLockout(caller cibacl.Caller, before, after *cib.Document) report.List {
	// Every CIB has crm_config. If the section is missing, ACLs hide it, so they are enabled.
	hidden := before.Find("crm_config") == nil
	controlsACLs := func(doc *cib.Document) bool {
		return !hidden && option.Restricted(doc, &caller) == nil ||
			cibacl.SectionWritable(doc, caller, "acls") || cibacl.SectionWritable(doc, caller, "crm_config")
	}
	if controlsACLs(after) || !controlsACLs(before) {
		return nil
	}
	effect := "change or disable the ACLs"
	if _, err := cibacl.Readable(after, &caller); err != nil {
		effect = "see or change anything in the cluster"
	}
	return report.List{report.NewWarning(codeLockout, fmt.Sprintf("This change locks you out: %s will no longer be able to %s. "+
		"To avoid that, keep a role with write access to /cib. root and hacluster always keep their access.", caller.User, effect))}
}
