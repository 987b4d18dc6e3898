package main

import (
	"io"
	"slices"
	"strings"
	"testing"
)

func TestReporter_PrintsFailuresAndSkips(t *testing.T) {
	var out strings.Builder
	r := newReporter(&out)
	r.readEvents(strings.NewReader(`{"Action":"start","Package":"p"}
{"Action":"output","Package":"p","Test":"TestGood","Output":"    a_test.go:3: all is well\n"}
{"Action":"output","Package":"p","Test":"TestGood","Output":"        > [!exec:script] skip 'NOT RUN: a line of a script'\n"}
{"Action":"pass","Package":"p","Test":"TestGood"}
{"Action":"output","Package":"p","Test":"TestBad","Output":"    a_test.go:5: broken\n"}
{"Action":"fail","Package":"p","Test":"TestBad"}
{"Action":"output","Package":"p","Test":"TestRoot","Output":"=== RUN   TestRoot\n"}
{"Action":"output","Package":"p","Test":"TestRoot","Output":"    a_test.go:7: NOT RUN: needs root\n"}
{"Action":"output","Package":"p","Test":"TestRoot","Output":"    a_test.go:9: logged by a cleanup\n"}
{"Action":"output","Package":"p","Test":"TestRoot","Output":"--- SKIP: TestRoot (0.00s)\n"}
{"Action":"skip","Package":"p","Test":"TestRoot"}
{"Action":"output","Package":"p","Test":"TestPartly","Output":"    a_test.go:11: NOT RUN: the part that needs promtool\n"}
{"Action":"pass","Package":"p","Test":"TestPartly"}
{"Action":"skip","Package":"p","Test":"FuzzWords/seed#1"}
{"Action":"output","Package":"p","Output":"FAIL\tp\t0.1s\n"}
{"Action":"fail","Package":"p"}
`))
	out.WriteString(listSkipped(r.results))
	const want = `    a_test.go:5: broken
FAIL	p	0.1s
NOT RUN: p TestRoot: needs root
NOT RUN: p TestPartly/part: the part that needs promtool
`
	if out.String() != want {
		t.Errorf("got\n%swant\n%s", &out, want)
	}
}

func TestReporter_RepeatsErrorsOfLongFailure(t *testing.T) {
	var out strings.Builder
	r := newReporter(&out)
	emit := func(kind, text string, count int) {
		for range count {
			r.handleEvent(event{Action: "output", Package: "p", Test: "TestBad", OutputType: kind, Output: text})
		}
	}
	emit("", "progress\n", repeatedLines)
	emit("error", "the error\n", 1)
	emit("error-continue", "detail\n", repeatedLines)
	emit("", "log\n", longOutput)
	emit("frame", "--- FAIL\n", 1)
	r.handleEvent(event{Action: "fail", Package: "p", Test: "TestBad"})
	want := "log\nthe error\n" + strings.Repeat("detail\n", repeatedLines-1) + "--- FAIL\n"
	if !strings.HasSuffix(out.String(), want) {
		t.Errorf("got\n%swant the suffix\n%s", &out, want)
	}
}

func TestReporter_RecordsEachOutcomeOnce(t *testing.T) {
	r := newReporter(io.Discard)
	for _, e := range []event{
		{Action: "pass", Package: "a/p", Test: "TestTable/one"},
		{Action: "fail", Package: "a/p", Test: "TestTable/two/x"},
		{Action: "fail", Package: "a/p", Test: "TestTable/two"},
		{Action: "fail", Package: "a/p", Test: "TestTable"},
		{Action: "output", Package: "a/p", Test: "TestShells/zsh", Output: "NOT RUN: zsh: not installed\n"},
		{Action: "skip", Package: "a/p", Test: "TestShells/zsh"},
		{Action: "pass", Package: "a/p", Test: "TestShells"},
		{Action: "pass", Package: "a/p", Test: "TestCleanup/step"},
		{Action: "fail", Package: "a/p", Test: "TestCleanup"},
		{Action: "skip", Package: "a/p", Test: "TestOtherTier"},
		{Action: "fail", Package: "a/p"},
		{Action: "fail", Package: "a/broken"},
		{Action: "pass", Package: "a/empty"},
	} {
		r.handleEvent(e)
	}
	const want = `PASS: a/p TestTable/one
FAIL: a/p TestTable/two/x
NOT RUN: a/p TestShells/zsh: zsh: not installed
PASS: a/p TestCleanup/step
FAIL: a/p TestCleanup
FAIL: a/broken
`
	if got := formatResults(r.results); got != want {
		t.Errorf("the results are\n%swant\n%s", got, want)
	}
	if got := parseResults(want); !slices.Equal(got, r.results) {
		t.Errorf("parseResults() = %q, want %q", got, r.results)
	}
}
