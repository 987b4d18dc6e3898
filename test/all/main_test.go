package main

import (
	"slices"
	"strings"
	"testing"
)

func TestReporter_PrintsFailuresAndSkips(t *testing.T) {
	var out strings.Builder
	r := &reporter{out: &out, output: map[[2]string][]string{}}
	r.readEvents(strings.NewReader(`{"Action":"start","Package":"p"}
{"Action":"output","Package":"p","Test":"TestGood","Output":"    a_test.go:3: all is well\n"}
{"Action":"pass","Package":"p","Test":"TestGood"}
{"Action":"output","Package":"p","Test":"TestBad","Output":"    a_test.go:5: broken\n"}
{"Action":"fail","Package":"p","Test":"TestBad"}
{"Action":"output","Package":"p","Test":"TestRoot","Output":"=== RUN   TestRoot\n"}
{"Action":"output","Package":"p","Test":"TestRoot","Output":"    a_test.go:7: NOT RUN: needs root\n"}
{"Action":"output","Package":"p","Test":"TestRoot","Output":"    a_test.go:9: logged by a cleanup\n"}
{"Action":"output","Package":"p","Test":"TestRoot","Output":"--- SKIP: TestRoot (0.00s)\n"}
{"Action":"skip","Package":"p","Test":"TestRoot"}
{"Action":"skip","Package":"p","Test":"FuzzWords/seed#1"}
{"Action":"output","Package":"p","Output":"FAIL\tp\t0.1s\n"}
{"Action":"fail","Package":"p"}
`))
	r.printSkipped(&out)
	const want = `    a_test.go:5: broken
FAIL	p	0.1s
NOT RUN: p TestRoot: needs root
`
	if out.String() != want {
		t.Errorf("got\n%swant\n%s", &out, want)
	}
}

func TestReporter_RepeatsStartOfLongFailure(t *testing.T) {
	var out strings.Builder
	lines := slices.Concat([]string{"=== RUN   TestBad\n", "the error\n"}, slices.Repeat([]string{"log\n"}, longOutput), []string{"--- FAIL\n"})
	(&reporter{out: &out}).printFailure(lines)
	want := "log\n    The output began with:\nthe error\n" + strings.Repeat("log\n", repeatedLines-1) + "--- FAIL\n"
	if !strings.HasSuffix(out.String(), want) {
		t.Errorf("got\n%swant the suffix\n%s", &out, want)
	}
}

func TestSummarize_PrintsOneLinePerPrerequisite(t *testing.T) {
	var out strings.Builder
	summarize(&out, `NOT RUN: gpcs/a TestA: this user may not lock memory: operation not permitted
NOT RUN: gpcs/b TestB: a sandbox needs root
NOT RUN: gpcs/c TestC/1: whole-node tests need root
NOT RUN: gpcs/c TestC/2: whole-node tests need root
NOT RUN: gpcs/c TestRemote: set GPCS_STACK_ROOT to a Debian root directory
NOT RUN: gpcs/root TestShell: zsh is not installed
`)
	const want = `NOT RUN: tests that need the real stack ('make test-full'): 1 in c
NOT RUN: tests that need root ('sudo make test'): 2 in c, 1 in a, 1 elsewhere
NOT RUN: tests that need optional programs or kernel features: 1 in root
`
	if out.String() != want {
		t.Errorf("summarize printed\n%swant\n%s", &out, want)
	}
}
