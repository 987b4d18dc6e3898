package cib

import (
	"errors"
	"strconv"
	"strings"
	"testing"
)

func TestDescribeInvalidText(t *testing.T) {
	for text, want := range map[string]string{
		"": "", "grün": "", "a\tb\nc\r": "", "\ufffd": "", "\U0001f600": "",
		"gr\xfcn": "0xfc", "a\x01b": "U+0001", "a\x1b[A": "U+001B", "a\x00": "U+0000", "\uffff": "U+FFFF",
	} {
		got := DescribeInvalidText(text)
		if want == "" && got != "" || !strings.Contains(got, want) {
			t.Errorf("%q: %q, want %q", text, got, want)
		}
	}
}

// withOptions returns a CIB with a resource r that has options with the given values.
func withOptions(t *testing.T, values ...string) *Document {
	t.Helper()
	doc := New("pacemaker-3.9", "3.16.1")
	set := NewElement("instance_attributes", "id", "r-i")
	for i, v := range values {
		n := strconv.Itoa(i)
		set.AddChild(NewElement("nvpair", "id", "r-"+n, "name", "o"+n, "value", v))
	}
	r := NewElement("primitive", "id", "r", "class", "ocf", "provider", "heartbeat", "type", "Dummy")
	r.AddChild(set)
	doc.Section("resources").AddChild(r)
	return doc
}

func TestCheckChange(t *testing.T) {
	long := strings.Repeat("x", 131000)
	many := strings.Split(strings.Repeat(long+" ", 17), " ")
	for name, c := range map[string]struct {
		before, after []string
		want          string
	}{
		"short":            {nil, []string{"a"}, ""},
		"just fits":        {nil, []string{long}, ""},
		"too long":         {nil, []string{"a", long + long}, "option 'o1' of primitive 'r' has 262002 bytes"},
		"was there before": {[]string{long + long}, []string{long + long, "b"}, ""},
		"grew":             {[]string{long + long}, []string{long + long + "x"}, "131072"},
		"total too large":  {nil, many, "the option list of primitive 'r' has"},
		"Latin-1 byte":     {nil, []string{"gr\xfcn"}, "the value of 'o0'"},
	} {
		err := CheckChange(withOptions(t, c.before...), withOptions(t, c.after...))
		if c.want == "" && err != nil || c.want != "" && (err == nil || !strings.Contains(err.Error(), c.want)) {
			t.Errorf("%s: %v, want %q", name, err, c.want)
		}
	}
}

func TestApply_RejectsOversizedOptions(t *testing.T) {
	doc := New("pacemaker-3.9", "3.16.1")
	with := withOptions(t, strings.Repeat("x", 200000))
	for name, op := range map[string]Op{
		"modify":  {Kind: Modify, XML: string(Print(with.Section("resources")))},
		"replace": {Kind: Replace, XML: string(Print(with.Section("resources")))},
		"patch":   {Kind: Patch, XML: string(Print(Diff(doc, with)))},
		"no XML":  {Kind: Modify, XML: "<nodes"},
	} {
		if _, err := ApplyBatch(doc, Batch{Ops: []Op{op}}, ""); !errors.Is(err, ErrInvalid) {
			t.Errorf("%s: ApplyBatch() = %v, want ErrInvalid", name, err)
		}
	}
	if next, err := ApplyBatch(with, Batch{Ops: []Op{{Kind: Modify,
		XML: `<crm_config><cluster_property_set id="s"/></crm_config>`}}}, ""); err != nil || next == with {
		t.Errorf("an existing oversized option blocks other changes: %v", err)
	}
}
