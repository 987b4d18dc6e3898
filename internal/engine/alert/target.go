package alert

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"gpcs/internal/base/version"
	"gpcs/internal/cib"
	"gpcs/internal/cib/option"
	"gpcs/internal/cib/redact"
	"gpcs/internal/cib/value"
)

// Defaults of an alert's meta attributes.
const (
	defaultTimeout = 30 * time.Second
	defaultFormat  = "%H:%M:%S.%06N"
)

// Target is an alert agent paired with one of its recipients. Recipient is empty if the alert has no recipients.
type Target struct {
	Alert       string // ID of the alert element
	Path        string
	Recipient   string
	RecipientID string
	Timeout     time.Duration
	Format      string // format of CRM_alert_timestamp
	Options     []Var  // instance attributes, passed to the agent without a prefix
	kinds       []Kind
	names       []string // node attributes to report; empty means all
}

// Targets returns the enabled alert targets in doc. It evaluates rules at the time now. As in Pacemaker, the recipients
// of an alert are listed in reverse order.
func Targets(doc *cib.Document, now time.Time) []Target {
	var list []Target
	for _, a := range cib.ReadAlerts(doc) {
		t := Target{Alert: a.ID, Path: a.Path, Timeout: defaultTimeout, Format: defaultFormat}
		t.kinds, t.names = selectedKinds(a), a.Attributes
		on := t.applySettings(doc, a.XML, now, true)
		if len(a.Recipients) == 0 && on {
			list = append(list, t)
		}
		for _, r := range slices.Backward(a.Recipients) {
			one := t
			one.Recipient, one.RecipientID, one.Options = r.Value, r.ID, slices.Clone(t.Options)
			if one.applySettings(doc, r.XML, now, on) {
				list = append(list, one)
			}
		}
	}
	return list
}

// selectedKinds returns the event kinds that an alert selects. An alert receives attribute events only if it selects
// them explicitly.
func selectedKinds(a cib.Alert) (kinds []Kind) {
	kindByTag := map[string]Kind{"select_nodes": Node, "select_fencing": Fencing, "select_resources": Resource, "select_attributes": Attribute}
	for _, tag := range a.Selectors {
		if kind, ok := kindByTag[tag]; ok {
			kinds = append(kinds, kind)
		}
	}
	if kinds == nil {
		kinds = []Kind{Node, Fencing, Resource}
	}
	return kinds
}

// applySettings applies the meta and instance attributes of an alert or recipient element to t, and reports whether the
// element is enabled. on is the default if the element has no "enabled" meta attribute.
func (t *Target) applySettings(doc *cib.Document, e *cib.Element, now time.Time, on bool) bool {
	read := option.NewReader(doc)
	holds := read.At(now.Unix())
	meta := read.Values(e, cib.MetaAttributes, holds)
	if ms, ok := value.Milliseconds(meta.Get("timeout")); ok && ms > 0 {
		t.Timeout = time.Duration(ms) * time.Millisecond
	}
	if f := meta.Get("timestamp-format"); f != "" {
		t.Format = f
	}
	if v := meta.Get("enabled"); v != "" {
		on = value.True(v)
	}
	for _, a := range read.Values(e, cib.InstanceAttributes, holds) {
		t.Options = slices.DeleteFunc(t.Options, func(v Var) bool { return v.Name == a.Name })
		t.Options = append(t.Options, Var{a.Name, a.Value})
	}
	return on
}

// Secrets returns the secrets in the target's recipient and options.
func (t Target) Secrets() *redact.Secrets {
	secrets := &redact.Secrets{}
	secrets.LearnRecipient(t.Recipient)
	for _, o := range t.Options {
		secrets.LearnParameter(o.Name, o.Value)
	}
	return secrets
}

// Wants reports whether the target is an agent that has selected the event.
func (t Target) Wants(e Event) bool {
	if t.IsBuiltin() || !slices.Contains(t.kinds, e.Kind) {
		return false
	}
	return e.Kind != Attribute || len(t.names) == 0 || slices.Contains(t.names, e.Attribute)
}

// Env returns the environment of the target's agent for an event that occurred at the given time. sequence is the
// number of alerts that this node has sent. The CRM_ variables come last, so an instance attribute cannot override
// them.
func (t Target) Env(e Event, at time.Time, sequence int) []string {
	vars := append([]Var{
		{"kind", string(e.Kind)}, {"version", version.Pacemaker}, {"recipient", t.Recipient},
		{"node_sequence", strconv.Itoa(sequence)},
		{"timestamp", Format(t.Format, at)},
		{"timestamp_epoch", strconv.FormatInt(at.Unix(), 10)},
		{"timestamp_usec", pad(at.Nanosecond()/1000, 6)},
	}, e.Vars...)
	var env []string
	for _, o := range t.Options {
		if validEnvName(o.Name) {
			env = append(env, o.Name+"="+stripNUL(o.Value))
		}
	}
	return append(env, Environ(vars...)...)
}

// Environ returns NAME=VALUE strings for vars, each with the prefix CRM_alert_ and with the legacy prefix CRM_notify_.
func Environ(vars ...Var) (env []string) {
	for _, prefix := range []string{"CRM_notify_", "CRM_alert_"} {
		for _, v := range vars {
			env = append(env, prefix+v.Name+"="+stripNUL(v.Value))
		}
	}
	return env
}

// validEnvName reports whether name can be used as the name of an environment variable.
func validEnvName(name string) bool {
	return name != "" && !strings.ContainsAny(name, "=\x00")
}

// stripNUL removes NUL bytes, which an environment variable cannot contain.
func stripNUL(value string) string { return strings.ReplaceAll(value, "\x00", "") }
