package remedy

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/override"
	"gpcs/internal/cib/value"
)

// Applier makes the change of a step in doc, with the code of the real command. It is fix.ApplyStep, which this
// package cannot import.
type Applier func(doc *cib.Document, step Step, now time.Time) error

// Trial tries remedies on copies of one CIB.
type Trial struct {
	doc      *cib.Document
	apply    Applier
	now      time.Time
	settings map[setting]string // of doc; nil until first use
}

// NewTrial returns a Trial for doc, which it does not modify. If apply is nil, all steps are rejected.
func NewTrial(doc *cib.Document, apply Applier, now time.Time) *Trial {
	return &Trial{doc: doc, apply: apply, now: now}
}

// Try returns a copy of the CIB after the steps. It returns an error if a command would fail, would change more than
// it promises, or would remove a protection.
func (t *Trial) Try(steps []Step) (*cib.Document, error) {
	if t.apply == nil {
		return nil, errors.New("commands cannot be tried here")
	}
	after := t.doc.Copy()
	for _, step := range steps {
		if err := t.apply(after, step, t.now); err != nil {
			return nil, err
		}
	}
	if t.settings == nil {
		t.settings = readSettings(t.doc)
	}
	changes := compareSettings(t.settings, readSettings(after))
	for _, c := range changes {
		if !slices.ContainsFunc(steps, func(s Step) bool { return s.promises(c) }) {
			return nil, fmt.Errorf("the command also changes %s of %s %s", c.name, c.kind, c.object)
		}
		if t.weakens(c) {
			return nil, fmt.Errorf("changing %s of %s %s weakens fencing, quorum or a ticket", c.name, c.kind, c.object)
		}
	}
	if len(changes) > 0 {
		if condition := override.Hold(t.doc, after, t.now); condition != "" {
			return nil, fmt.Errorf("the command is not safe yet: %s", condition)
		}
	}
	return after, nil
}

// drbdFencePrefix begins the ID of the constraint with which DRBD keeps a node with outdated data from being promoted.
const drbdFencePrefix = "drbd-fence-by-handler"

// weakens reports whether a change reduces the protection against running a resource twice.
func (t *Trial) weakens(c change) bool {
	switch {
	case c.kind == "rsc_ticket" || c.kind == "fencing-level" || strings.HasPrefix(c.object, drbdFencePrefix):
		return true
	case c.kind == "crm_config":
		return weakensProperty(c)
	case c.kind == "rsc_location" && c.name == "rsc" && c.removed && !strings.HasPrefix(c.object, "cli-"):
		return t.isFenceDevice(c.before) // the constraint decides which nodes may use the device
	case c.name == "target-role" && strings.EqualFold(c.after, "Stopped"):
		return c.kind == "rsc_defaults" || t.isFenceDevice(c.object)
	}
	return slices.Contains([]string{"on-fail", "requires", "provides", "multiple-active"}, c.name) && c.place != "instance_attributes"
}

func weakensProperty(c change) bool {
	switch strings.Replace(c.name, "stonith-", "fencing-", 1) {
	case "fencing-enabled", "startup-fencing":
		return !value.BoolOr(c.after, true)
	case "no-quorum-policy":
		return !strings.EqualFold(c.before, "ignore")
	case "fencing-watchdog-timeout", "fencing-action", "fence-remote-without-quorum", "have-watchdog":
		return true
	}
	return false
}

func (t *Trial) isFenceDevice(id string) bool {
	return slices.ContainsFunc(cib.PrimitiveIDs(t.doc, id), func(member string) bool {
		return cib.IsFenceDevice(cib.FindResource(t.doc, member))
	})
}
