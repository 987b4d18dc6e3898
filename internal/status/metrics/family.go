package metrics

import (
	"math"
	"slices"
	"strconv"
	"strings"
)

// Family is a metric with its samples.
type Family struct {
	Name, Help string
	Kind       string // "gauge", "counter", "untyped"
	Samples    []Sample
}

// Sample is one value of a metric. Labels holds alternating label names and values.
type Sample struct {
	Labels []string
	Value  float64
}

func (f *Family) add(value float64, labels ...string) *Family {
	f.Samples = append(f.Samples, Sample{labels, value})
	return f
}

// flag adds a sample with the value 1 for true and 0 for false.
func (f *Family) flag(is bool, labels ...string) *Family { return f.add(boolValue(is), labels...) }

func boolValue(is bool) float64 {
	if is {
		return 1
	}
	return 0
}

func gauge(name, help string) *Family { return &Family{Name: name, Help: help, Kind: "gauge"} }

func counter(name, help string) *Family { return &Family{Name: name, Help: help, Kind: "counter"} }

// Print returns the families in the Prometheus text format, version 0.0.4, sorted by name. It omits families without
// samples. If several samples have the same labels, only the first is printed.
func Print(families []*Family) []byte {
	list := slices.Clone(families)
	slices.SortStableFunc(list, func(a, b *Family) int { return strings.Compare(a.Name, b.Name) })
	var b strings.Builder
	for _, f := range list {
		if len(f.Samples) == 0 {
			continue
		}
		b.WriteString("# HELP " + f.Name + " " + escape(f.Help, false) + "\n# TYPE " + f.Name + " " + f.Kind + "\n")
		seen := map[string]bool{}
		for _, s := range f.Samples {
			labels := printLabels(s.Labels)
			if seen[labels] {
				continue
			}
			seen[labels] = true
			b.WriteString(f.Name + labels + " " + number(s.Value) + "\n")
		}
	}
	return []byte(b.String())
}

func printLabels(pairs []string) string {
	if len(pairs) == 0 {
		return ""
	}
	var parts []string
	for i := 0; i+1 < len(pairs); i += 2 {
		parts = append(parts, pairs[i]+`="`+escape(pairs[i+1], true)+`"`)
	}
	slices.Sort(parts)
	return "{" + strings.Join(parts, ",") + "}"
}

func escape(s string, label bool) string {
	s = strings.ToValidUTF8(s, "?")
	s = strings.NewReplacer(`\`, `\\`, "\n", `\n`).Replace(s)
	if label {
		s = strings.ReplaceAll(s, `"`, `\"`)
	}
	return s
}

func number(v float64) string {
	switch {
	case math.IsInf(v, 1):
		return "+Inf"
	case math.IsInf(v, -1):
		return "-Inf"
	}
	return strconv.FormatFloat(v, 'g', -1, 64)
}
