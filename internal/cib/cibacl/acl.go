// Package cibacl evaluates the access control lists in a CIB: what a user may read and change. Package cib/txn applies
// them to requests. The package does no I/O.
package cibacl

import (
	"cmp"
	"errors"
	"slices"
	"strings"
	"unicode"

	"gpcs/internal/cib"
)

// ErrDenied is returned if the ACLs do not allow a user to read or change the CIB.
var ErrDenied = errors.New("permission denied by the access control lists of the cluster")

// Caller identifies a user and the user's groups for ACL checks.
type Caller struct {
	User   string   `json:"user"`
	Groups []string `json:"groups,omitempty"`
}

// Author returns the user's name for update-user. It replaces the bytes and characters that XML cannot hold.
func (c Caller) Author() string {
	return strings.Map(func(r rune) rune {
		if !unicode.IsGraphic(r) {
			return unicode.ReplacementChar
		}
		return r
	}, c.User)
}

// access is a user's level of access to one element. Write access includes read access. If several permissions select
// the same element, the highest value applies, so a denial overrides the others.
type access uint8

const (
	accessUnset access = iota
	mayRead
	mayWrite
	denied
)

// accessRule assigns an access level to the elements that the XPath expression path selects.
type accessRule struct {
	path  string
	level access
}

// accessRules returns the ACL rules that apply to a user and the user's groups. These are the permissions of all their
// roles, plus those that a CIB from Pacemaker 1.1.11 or older assigns directly to an acl_user.
func accessRules(d *cib.Document, c Caller) []accessRule {
	acls := d.Find("acls")
	if acls == nil {
		return nil
	}
	var rules []accessRule
	for _, holder := range acls.ChildElements() {
		if !c.matches(holder) {
			continue
		}
		for _, e := range holder.ChildElements() {
			if e.Tag != "role" && e.Tag != "role_ref" {
				rules = appendRule(rules, e)
				continue
			}
			for _, role := range acls.SelectElements("acl_role") {
				if role.SelectAttrValue("id", "") != e.SelectAttrValue("id", "") {
					continue
				}
				for _, p := range role.ChildElements() {
					rules = appendRule(rules, p)
				}
			}
		}
	}
	return rules
}

// matches reports whether an acl_target, acl_group or acl_user element applies to the caller.
func (c Caller) matches(e *cib.Element) bool {
	name := e.SelectAttrValue("name", e.SelectAttrValue("id", ""))
	switch e.Tag {
	case "acl_target", "acl_user":
		return name == c.User
	case "acl_group":
		return slices.Contains(c.Groups, name)
	}
	return false
}

func appendRule(rules []accessRule, e *cib.Element) []accessRule {
	level := map[string]access{"read": mayRead, "write": mayWrite, "deny": denied}[e.SelectAttrValue("kind", e.Tag)]
	if level == accessUnset {
		return rules
	}
	return append(rules, accessRule{path: rulePath(e), level: level})
}

// rulePath returns an XPath expression for the elements that a permission selects by xpath, reference or object-type.
func rulePath(e *cib.Element) string {
	first := func(names ...string) string {
		for _, n := range names {
			if v := e.SelectAttrValue(n, ""); v != "" {
				return v
			}
		}
		return ""
	}
	path := first("xpath")
	if path == "" {
		path = "//" + cmp.Or(first("object-type", "tag"), "*")
		if id := first("reference", "ref"); id != "" {
			path += "[@id=" + xpathLiteral(id) + "]"
		}
		if a := first("attribute"); a != "" {
			path += "[@" + a + "]"
		}
	}
	return path
}

// xpathLiteral returns s as an XPath 1.0 string literal. XPath 1.0 has no escapes, so if s contains both kinds of
// quotes, the double quotes are dropped and the literal does not match s.
func xpathLiteral(s string) string {
	if !strings.Contains(s, "'") {
		return "'" + s + "'"
	}
	return `"` + strings.ReplaceAll(s, `"`, "") + `"`
}

// evaluateRules returns the access level of each element of d that a rule selects. A deny rule with an invalid path
// denies access to everything, because the elements that it should protect are unknown.
func evaluateRules(d *cib.Document, rules []accessRule) map[*cib.Element]access {
	out := map[*cib.Element]access{}
	for _, r := range rules {
		found, err := d.XPath(r.path)
		if err != nil && r.level == denied {
			return map[*cib.Element]access{d.Root(): denied}
		}
		for _, e := range found {
			out[e] = max(out[e], r.level)
		}
	}
	return out
}
