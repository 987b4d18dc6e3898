package main

import (
	"slices"
	"testing"
	"time"
)

const help = `Options:
  -h, --help           Show help
  -n, --name=NAME      The name,
                       see --quiet
  --output-as=FORMAT   The format
  -q, --quiet          Print less
`

func TestPlan_CallsEachListedOption(t *testing.T) {
	p := parsePlan("base --name a\n--name=b; cat out\n--name c\nskip --output-as untestable\n")
	got, err := p.calls("tool", parseHelp(help))
	const after = "; rc=$?; cat out; exit $rc"
	want := []call{
		{optionCall, "tool --name=b" + after}, {optionCall, "tool '-n' b" + after}, {optionCallXML, "tool --output-as=xml --name=b" + after},
		{optionCall, "tool --quiet --name a"}, {optionCall, "tool '-q' --name a"}, {optionCallXML, "tool --output-as=xml --quiet --name a"},
		{furtherCall, "tool --name c"}, {furtherCall, "tool --output-as=xml --name c"},
	}
	if err != nil || !slices.Equal(got, want) {
		t.Errorf("calls() = %v, %v, want %v", got, err, want)
	}
	if _, err := parsePlan("").calls("tool", parseHelp(help)); err == nil {
		t.Error("calls() without a value for --name succeeded, want an error")
	}
}

func TestNormalize_MasksOnlyVersionsAndTheClock(t *testing.T) {
	now := time.Unix(1700000000, 0)
	const text, want = `api-version="2.38" at 22:13:20, before 21:00:00, epoch="7"`, `api-version="VERSION" at NOW, before 21:00:00, epoch="7"`
	if got := normalize(text, now, now); got != want {
		t.Errorf("normalize(%q) = %q, want %q", text, got, want)
	}
}

func TestTally_CountsCallsThatMatchAnyRelease(t *testing.T) {
	a, b, crash, timeout := result{Stdout: "a"}, result{Stdout: "b"}, result{Status: 139}, result{Status: -1}
	for _, c := range []struct {
		got   result
		want  []result
		count count
	}{
		{a, []result{b, a}, count{1, 1}},
		{a, []result{b, b}, count{1, 0}},
		{a, []result{crash, b}, count{1, 0}},
		{crash, []result{crash, crash}, count{0, 0}},
		{timeout, []result{timeout}, count{1, 0}},
	} {
		var got tally
		if got.add(outcome{got: c.got}, c.want...); got.options() != c.count {
			t.Errorf("add(%v, %v) counts %v, want %v", c.got, c.want, got.options(), c.count)
		}
	}
}
