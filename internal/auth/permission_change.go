package auth

import (
	"errors"
	"slices"
	"strings"
)

// GrantableLevels returns the levels that a Permission can allow.
func GrantableLevels() []string {
	return []string{string(Read), string(Write), string(Grant), string(Full)}
}

// ErrNeedsFull means that a user without the full permission tried to grant or revoke it.
var ErrNeedsFull = errors.New("only hacluster and users with the full permission can grant or revoke the full permission")

// Problem returns pcsd's error message if p is invalid or duplicates one of others, and "" otherwise.
func (p Permission) Problem(others []Permission) string {
	for _, level := range p.Allow {
		if !slices.Contains(GrantableLevels(), level) {
			return "Unknown permission '" + level + "'"
		}
	}
	switch {
	case p.Name == "":
		return "Missing user name"
	case p.Type != "user" && p.Type != "group":
		return "Unknown user type '" + p.Type + "'"
	case slices.ContainsFunc(others, p.SameHolder):
		return "Duplicate permissions for " + p.Type + " " + p.Name
	}
	return ""
}

// SameHolder reports whether p and other apply to the same user or group.
func (p Permission) SameHolder(other Permission) bool {
	return p.Type == other.Type && p.Name == other.Name
}

// Levels returns the allowed levels as text, from the lowest to the highest.
func (p Permission) Levels() string {
	levels := slices.DeleteFunc(GrantableLevels(), func(level string) bool { return !slices.Contains(p.Allow, level) })
	if len(levels) == 0 {
		return "none"
	}
	return strings.Join(levels, ", ")
}

// WithPermission returns a copy of list in which p replaces the entry of its user or group. If p allows nothing, the
// entry is removed.
func WithPermission(list []Permission, p Permission) []Permission {
	out := slices.DeleteFunc(append([]Permission{}, list...), p.SameHolder)
	if len(p.Allow) > 0 {
		p.Allow = slices.Compact(slices.Sorted(slices.Values(p.Allow)))
		out = append(out, p)
	}
	return out
}

// CheckFullUnchanged returns ErrNeedsFull if the change from before to after grants or revokes the full permission,
// and u does not have that permission in before. Users therefore cannot escalate their own access to full.
func CheckFullUnchanged(u User, before, after []Permission) error {
	if !Grants(before, u, Full) && !slices.Equal(holdersOfFull(before), holdersOfFull(after)) {
		return ErrNeedsFull
	}
	return nil
}

func holdersOfFull(list []Permission) []string {
	var names []string
	for _, p := range list {
		if slices.Contains(p.Allow, string(Full)) {
			names = append(names, p.Type+" "+p.Name)
		}
	}
	slices.Sort(names)
	return names
}
