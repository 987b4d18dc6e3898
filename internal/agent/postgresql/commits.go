package postgresql

import (
	"fmt"
	"slices"
	"strings"
)

// This file judges the settings with which a server acknowledges a commit that a failover can lose.

// Setting is a value of fsync or synchronous_commit, with the place where it applies. It applies to the whole server if
// all of the last three fields are empty.
type Setting struct {
	Name, Value                  string
	Database, Role, Subscription string
}

// IsUnsafe reports whether a commit is acknowledged before it is on the disks of the primary and of a standby.
func (s Setting) IsUnsafe() bool {
	value := strings.ToLower(s.Value)
	if s.Name == "fsync" { // PostgreSQL accepts any unique prefix of a Boolean
		isOffFalseOrNo := strings.HasPrefix(value, "of") || strings.HasPrefix(value, "f") ||
			strings.HasPrefix(value, "n")
		return isOffFalseOrNo || value == "0"
	}
	return !slices.Contains([]string{"on", "true", "yes", "1", "remote_apply"}, value)
}

func (s Setting) String() string {
	text := s.Name + "=" + s.Value
	if s.Subscription != "" {
		text += fmt.Sprintf(" for the subscription %q", s.Subscription)
	}
	if s.Role != "" {
		text += fmt.Sprintf(" for the role %q", s.Role)
	}
	if s.Database != "" {
		text += fmt.Sprintf(" in the database %q", s.Database)
	}
	return text
}

// Settings lists the values of one server.
type Settings []Setting

// Unsafe returns the settings with which an acknowledged commit can be lost. With the mode Never, the administrator has
// accepted that.
func (all Settings) Unsafe(mode Mode) Settings {
	return slices.DeleteFunc(slices.Clone(all), func(s Setting) bool { return mode == Never || !s.IsUnsafe() })
}

// Warning returns a note for the status that names the settings, or "" if there are none.
func (all Settings) Warning() string {
	const limit = 5 // a note is short
	if len(all) == 0 {
		return ""
	}
	var texts []string
	for _, s := range all[:min(len(all), limit)] {
		texts = append(texts, s.String())
	}
	if len(all) > limit {
		texts = append(texts, fmt.Sprintf("%d more such settings", len(all)-limit))
	}
	return "acknowledged commits can be lost with " + strings.Join(texts, " and ")
}
