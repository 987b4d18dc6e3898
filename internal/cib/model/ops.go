package model

import (
	"cmp"
	"strconv"

	"gpcs/internal/cib"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/cib/option"
	"gpcs/internal/cib/rule"
	"gpcs/internal/cib/value"
)

// ConfiguredOp is an op element together with its parsed name, interval and enabled flag.
type ConfiguredOp struct {
	*cib.Element
	Name       string
	IntervalMS int64
	Enabled    bool
}

// Role returns the role to which the operation is restricted, or RoleUnknown.
func (op ConfiguredOp) Role() Role { return ParseRole(cib.Value(op.Element, "role")) }

// TimeoutMS returns the timeout that the op element itself sets. ok is false if it is missing or invalid.
func (op ConfiguredOp) TimeoutMS() (ms int64, ok bool) {
	return value.Milliseconds(cib.Value(op.Element, "timeout"))
}

// IsDeepMonitor reports whether the operation is a monitor with an OCF_CHECK_LEVEL above 0.
func (op ConfiguredOp) IsDeepMonitor() bool {
	level := op.FindElement("instance_attributes/nvpair[@name='OCF_CHECK_LEVEL']")
	return op.Name == "monitor" && level != nil && cib.Value(level, "value") != "0"
}

// IntervalText returns the interval as it is written, or "0s" if there is none.
func (op ConfiguredOp) IntervalText() string { return cmp.Or(cib.Value(op.Element, "interval"), "0s") }

// Ops returns the operations configured for r. The result is cached.
func (c *Cluster) Ops(r *Resource) []ConfiguredOp {
	if r.ops == nil {
		r.ops = []ConfiguredOp{}
		if list := r.XML.SelectElement("operations"); list != nil {
			list = c.read.Deref(list)
			r.ops = make([]ConfiguredOp, 0, len(list.Child))
			for _, t := range list.Child {
				if op, ok := t.(*cib.Element); ok && op.Tag == "op" {
					op = c.read.Deref(op)
					r.ops = append(r.ops, ConfiguredOp{op, cib.Value(op, "name"), OpInterval(op), OpEnabled(op)})
				}
			}
		}
	}
	return r.ops
}

// OpInterval returns the interval of an op element in milliseconds.
func OpInterval(op *cib.Element) int64 { return max(0, parseMS(cib.Value(op, "interval"))) }

// OpEnabled reports whether an op element is enabled.
func OpEnabled(op *cib.Element) bool { return value.BoolOr(cib.Value(op, "enabled"), true) }

// FindOp returns the op element for an operation, or nil if there is none. Disabled operations match only if disabled
// is true. migrate_to and migrate_from fall back to an op named "migrate".
func (c *Cluster) FindOp(r *Resource, task string, interval int64, disabled bool) *cib.Element {
	for _, op := range c.Ops(r) {
		if op.Name == task && op.IntervalMS == interval && (disabled || op.Enabled) {
			return op.Element
		}
	}
	if task == ophistory.MigrateTo || task == ophistory.MigrateFrom {
		return c.FindOp(r, "migrate", 0, disabled)
	}
	return nil
}

// FastestMonitor returns the enabled recurring monitor with the shortest interval, or nil.
func (c *Cluster) FastestMonitor(r *Resource) *cib.Element {
	var best ConfiguredOp
	for _, op := range c.Ops(r) {
		if op.Name == ophistory.Monitor && op.Enabled && op.IntervalMS > 0 && (best.Element == nil || op.IntervalMS < best.IntervalMS) {
			best = op
		}
	}
	return best.Element
}

// OpMeta returns the meta-attributes of an operation. Values from the op element take precedence over op_defaults.
// Durations are converted to milliseconds.
func (c *Cluster) OpMeta(r *Resource, n *Node, task string, interval int64, op *cib.Element) option.Values {
	v := make(option.Values, 0, 4)
	env := &ruleEnv{agent: ruleResource(r), op: &rule.Operation{Name: task, IntervalMS: interval}}
	if op != nil {
		for _, a := range op.Attr {
			if a.Space == "" && a.Key != "id" && (a.Key != "interval" || interval > 0) {
				v.SetDefault(a.Key, a.Value)
			}
		}
		c.addSets(&v, op, "meta_attributes", env)
	}
	if task == ophistory.Monitor && interval == 0 {
		c.probeTimeout(&v, r, env)
	}
	c.addSets(&v, c.doc.Find("op_defaults"), "meta_attributes", env)
	v.Remove("id")
	if interval > 0 {
		v.Set("interval", strconv.FormatInt(interval, 10))
	} else {
		v.Remove("interval")
	}
	if r.IsFenceDevice && (task == ophistory.Start || task == ophistory.Monitor && interval == 0) {
		if t, ok := c.Params(r, n).Lookup("pcmk_monitor_timeout"); ok {
			v.Set("timeout", t)
		}
	}
	v.Set("timeout", strconv.FormatInt(v.Timeout().Milliseconds(), 10))
	c.startDelay(&v, interval)
	return v
}

// probeTimeout gives a probe the timeout of the most frequent monitor, unless the probe has its own timeout.
func (c *Cluster) probeTimeout(v *option.Values, r *Resource, env *ruleEnv) {
	if _, ok := v.Lookup("timeout"); ok {
		return
	}
	m := c.FastestMonitor(r)
	if m == nil {
		return
	}
	var monitorMeta option.Values
	if t := m.SelectAttr("timeout"); t != nil {
		monitorMeta.SetDefault("timeout", t.Value)
	}
	c.addSets(&monitorMeta, m, "meta_attributes", env)
	if t, ok := monitorMeta.Lookup("timeout"); ok {
		v.Set("timeout", t)
	}
}

// startDelay converts start-delay in v to milliseconds. If only interval-origin is set, it sets start-delay to the time
// until the next multiple of the interval after the origin.
func (c *Cluster) startDelay(v *option.Values, interval int64) {
	if s, ok := v.Lookup("start-delay"); ok {
		v.Set("start-delay", strconv.FormatInt(max(0, parseMS(s)), 10))
		return
	}
	s, ok := v.Lookup("interval-origin")
	if !ok || interval == 0 {
		return
	}
	origin, ok := value.Date(s, rule.LocalTime(c.Now))
	if !ok {
		return
	}
	step := interval / 1000
	delay := (origin.Unix() - c.Now) % max(1, step)
	if delay < 0 {
		delay += step
	}
	v.Set("start-delay", strconv.FormatInt(delay*1000, 10))
}

// OpParams returns the instance attributes of an op element, with rules evaluated for n.
func (c *Cluster) OpParams(n *Node, op *cib.Element) option.Values {
	var v option.Values
	c.addSets(&v, op, "instance_attributes", &ruleEnv{node: n})
	return v
}
