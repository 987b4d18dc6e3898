package files

import (
	"cmp"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"

	"gpcs/internal/api"
	"gpcs/internal/base/printable"
)

// Changes returns what makes the files in target equal to those in source, with each directory before its content. It omits the roots
// that only one manifest has, and the paths that either leaves out.
func Changes(source, target *api.FileManifest) (changes []api.FileChange) {
	roots := slices.DeleteFunc(slices.Clone(source.Roots), func(root string) bool { return !slices.Contains(target.Roots, root) })
	byPath, leftOut, holdsLeftOut := map[string]api.FileChange{}, map[string]bool{}, map[string]bool{}
	for _, m := range []*api.FileManifest{source, target} {
		for i := range m.Entries {
			e := &m.Entries[i]
			c := byPath[e.Path]
			if c.Path = e.Path; m == source {
				c.New = e
			} else {
				c.Old = e
			}
			if byPath[e.Path] = c; e.Kind == api.KindLeftOut {
				leftOut[e.Path] = true
				for dir := path.Dir(e.Path); dir != "/" && dir != "."; dir = path.Dir(dir) {
					holdsLeftOut[dir] = true
				}
			}
		}
	}
	identity := (*api.FileEntry).IdentityWithoutGrants
	if source.HasGrants && target.HasGrants {
		identity = (*api.FileEntry).Identity
	}
	maps.DeleteFunc(byPath, func(_ string, c api.FileChange) bool { return c.Old != nil && c.New != nil && *c.Old == *c.New }) // saves time
	for _, name := range slices.Sorted(maps.Keys(byPath)) {
		c := byPath[name]
		isMissingBlank := c.Old == nil && c.New.IsBlank // another file may include it
		if identity(c.Old) == identity(c.New) && !isMissingBlank || !AnyContains(roots, name) || isBelowAny(leftOut, name) ||
			c.New == nil && holdsLeftOut[name] {
			continue
		}
		c.IsNewer = c.Old != nil && c.New != nil && !c.Old.IsBlank && c.Old.Content != c.New.Content && c.Old.ModifiedMS > c.New.ModifiedMS
		if c.Old != nil && c.New != nil && c.New.Owner == "" && c.Old.Kind == c.New.Kind && c.Old.ACL == c.New.ACL {
			c.New = new(*c.New) // the modes are not compared, so the plan does not show a stricter mode on the target
			c.New.Mode &= c.Old.Mode | 0o700
		}
		changes = append(changes, c)
	}
	return changes
}

func isBelowAny(dirs map[string]bool, name string) bool {
	for ; len(dirs) > 0 && name != "/" && name != "."; name = path.Dir(name) {
		if dirs[name] {
			return true
		}
	}
	return false
}

// NeedsConsent reports whether a change deletes something, replaces a newer file, or removes an ACL entry or a capability.
func NeedsConsent(c api.FileChange) bool { return c.New == nil || c.IsNewer || removedGrants(c) != "" }

// ReplacesDirectory reports whether a change turns a directory into something else, or the reverse. gpcs refuses such a change, because
// it cannot be made in one step.
func ReplacesDirectory(c api.FileChange) bool {
	return c.Old != nil && c.New != nil && (c.Old.Kind == api.KindDirectory) != (c.New.Kind == api.KindDirectory)
}

// Samples returns the changes that a target must check before a transfer: each change of a root, the first for each owner, group and ACL,
// and the first for each directory in which the service's user writes. The others need nothing more from the target.
func Samples(roots []string, changes []api.FileChange) (samples []api.FileChange) {
	type need struct {
		owner, group, dir string
		grants            api.FileGrants
	}
	seen := map[need]bool{}
	for _, c := range changes {
		var n need
		if cmp.Or(c.New, c.Old).Owner == "" {
			n.dir = path.Dir(c.Path)
		} else if c.New != nil {
			n.owner, n.group = c.New.Owner, c.New.Group
		}
		if c.New != nil {
			n.grants = c.New.FileGrants
		}
		if !ReplacesDirectory(c) && (!seen[n] || slices.Contains(roots, c.Path)) {
			seen[n], samples = true, append(samples, c)
		}
	}
	return samples
}

// Describe returns an imperative phrase for a change.
func Describe(c api.FileChange) string {
	removal := removedGrants(c)
	if removal != "" {
		removal = " and remove " + removal
	}
	switch {
	case c.Old == nil:
		return "add " + c.Path
	case c.New == nil:
		return "delete " + c.Path
	case c.IsNewer:
		return "replace the newer " + c.Path + removal
	case c.Old.Kind == c.New.Kind && c.Old.Content == c.New.Content:
		return fmt.Sprintf("change %s from %s to %s", c.Path, Attributes(c.Old), Attributes(c.New))
	}
	return "replace " + c.Path + removal
}

// DescribeLeftOut returns a clause for an entry of the kind api.KindLeftOut.
func DescribeLeftOut(e api.FileEntry) string { return e.Path + " is left out, because " + e.Content }

// Attributes returns the owner, group, mode, ACLs and capabilities of an entry.
func Attributes(e *api.FileEntry) string {
	text := strings.TrimPrefix(fmt.Sprintf("%s:%s %04o", e.Owner, e.Group, e.Mode), ": ")
	if grants := describeGrants(listGrants(e.FileGrants)); grants != "" {
		text += " with " + grants
	}
	return text
}

// DescribeAll returns one phrase for several changes. It names those that need consent first.
func DescribeAll(changes []api.FileChange) string {
	const maxNamed = 10
	var phrases []string
	for _, needsConsent := range []bool{true, false} {
		for _, c := range changes {
			if NeedsConsent(c) == needsConsent && len(phrases) < maxNamed {
				phrases = append(phrases, printable.Line(Describe(c)))
			}
		}
	}
	if rest := len(changes) - len(phrases); rest > 0 {
		phrases = append(phrases, fmt.Sprintf("and %d more", rest))
	}
	return strings.Join(phrases, ", ")
}

// DataSize returns the total size of the new files.
func DataSize(changes []api.FileChange) (size int64) {
	for _, c := range changes {
		size += c.DataSize()
	}
	return size
}
