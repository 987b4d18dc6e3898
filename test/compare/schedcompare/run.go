package main

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"runtime/debug"
	"slices"
	"strings"
	"time"

	"gpcs/internal/base/paths"
	"gpcs/internal/cib"
	"gpcs/internal/cli"
	"gpcs/internal/cli/console"
)

// hangTimeout is the time after which a run of gpcs is reported as a hang.
const hangTimeout = 60 * time.Second

// A toolRunner runs a Pacemaker tool with dir as its scratch directory. It returns the standard output, and whether
// the tool succeeded. After a failure of gpcs, the text describes the failure.
type toolRunner func(dir, tool string, args ...string) (string, bool)

// output holds the output and files of one stack's tools for an input.
type output struct {
	OK      bool
	Summary string // output of crm_simulate, including the scores
	Graph   string
	Before  string // the CIB after the injected events
	After   string // the CIB after the transition
	Status  string // output of crm_mon
}

// simulate runs crm_simulate on a CIB, and crm_mon on statusCIB. If statusCIB is empty, crm_mon reads the CIB that
// crm_simulate has scheduled.
func simulate(run toolRunner, text []byte, args []string, statusCIB string) (out output) {
	dir, err := os.MkdirTemp("", "schedcompare")
	check(err)
	defer func() { _ = os.RemoveAll(dir) }()
	file := func(name string) string { return filepath.Join(dir, name+".xml") }
	read := func(name string) string {
		data, _ := os.ReadFile(file(name)) // a missing file shows up as a difference
		return string(data)
	}
	check(os.WriteFile(file("input"), text, 0o600))
	options := []string{"-x", file("input"), "-S", "-s", "-G", file("graph"), "-I", file("before"), "-O", file("after")}
	if out.Summary, out.OK = run(dir, "crm_simulate", slices.Concat(options, args)...); !out.OK {
		return out
	}
	out.Graph, out.Before, out.After = read("graph"), withoutImplicit(read("before")), withoutImplicit(read("after"))
	if statusCIB == "" {
		statusCIB = out.Before
	}
	// Pacemaker's crm_mon ignores the execution date. It takes half as long if it does not validate the CIB again.
	statusCIB = schemaName.ReplaceAllString(executionDate.ReplaceAllString(statusCIB, ""), ` validate-with="none"`)
	check(os.WriteFile(file("status"), []byte(statusCIB), 0o600))
	out.Status, _ = run(dir, "crm_mon", "--xml-file", file("status"), "--output-as=xml", "--exclude=all", "--include=nodes,resources,failures")
	return out
}

// withoutImplicit removes the implicit connections of guest nodes, which Pacemaker's crm_simulate writes into the CIBs
// that it saves. No cluster stores them.
func withoutImplicit(text string) string {
	if !strings.Contains(text, "internal_rsc") {
		return text
	}
	doc, err := cib.ParseElement([]byte(text))
	check(err)
	for _, pair := range doc.FindElements("configuration/resources/primitive/meta_attributes/nvpair[@name='internal_rsc']") {
		connection := pair.Parent().Parent()
		connection.Parent().RemoveChild(connection)
	}
	return string(cib.Print(doc))
}

var (
	executionDate = regexp.MustCompile(` execution-date="[^"]*"`)
	schemaName    = regexp.MustCompile(` validate-with="pacemaker-4[^"]*"`)
)

// check panics on a file system error. The disk is probably full, so no comparison can continue.
func check(err error) {
	if err != nil {
		panic(err)
	}
}

// runGPCS is a toolRunner that runs gpcs in this process. A panic or a hang counts as a failure.
func runGPCS(dir, tool string, args ...string) (string, bool) {
	type result struct {
		text string
		ok   bool
	}
	done := make(chan result, 1)
	go func() {
		defer func() {
			if r := recover(); r != nil {
				done <- result{text: fmt.Sprintf("panic: %v\n%s", r, debug.Stack())}
			}
		}()
		var stdout, stderr bytes.Buffer
		env := console.Env{Stdin: strings.NewReader(""), Stdout: &stdout, Stderr: &stderr, Root: paths.Root(dir)}
		if status, _ := cli.RunTool(context.Background(), env, tool, args); status != 0 {
			done <- result{text: fmt.Sprintf("exit status %d: %s", status, stderr.String())}
			return
		}
		done <- result{stdout.String(), true}
	}()
	select {
	case r := <-done:
		return r.text, r.ok
	case <-time.After(hangTimeout):
		return "hangs", false
	}
}
