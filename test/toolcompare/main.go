package main

import (
	"embed"
	"encoding/base64"
	"errors"
	"flag"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
)

//go:embed testdata
var testdata embed.FS

var (
	gpcsFlag    = flag.String("gpcs", "bin/gpcs", "the gpcs binary")
	runFlag     = flag.String("run", "", "compare only the calls that match this regular expression")
	minFlag     = flag.Float64("min", 97, "the minimum percentage of identical option calls")
	verboseFlag = flag.Bool("v", false, "print how the calls differ")
	cacheFlag   = flag.String("cache", "", "keep the results of the real tools in this directory, and reuse them")
)

func main() {
	flag.Parse()
	status, err := run()
	if err != nil {
		fmt.Fprintln(os.Stderr, "toolcompare:", err)
		status = 1
	}
	os.Exit(status)
}

func run() (status int, err error) {
	stackRoot, scratch := os.Getenv("GPCS_STACK_ROOT"), os.Getenv(scratchEnv)
	if stackRoot == "" {
		return 1, errors.New("set GPCS_STACK_ROOT to a directory that holds a system with Pacemaker 3.0")
	}
	if scratch == "" {
		return rerunInNamespaces()
	}
	selected, err := regexp.Compile(*runFlag)
	if err != nil {
		return 1, err
	}
	if err := enterOverlay(scratch, stackRoot, *gpcsFlag, *cacheFlag); err != nil {
		return 1, err
	}
	return 0, compareAll(selected)
}

// readTestdata returns the files in testdata that have this extension, by name.
func readTestdata(extension string) (map[string]string, error) {
	names, err := fs.Glob(testdata, "testdata/*"+extension)
	files := map[string]string{}
	for _, name := range names {
		data, readErr := testdata.ReadFile(name)
		files[path.Base(name)], err = string(data), errors.Join(err, readErr)
	}
	return files, err
}

// newRunner returns a runner whose cib.xml describes a running cluster.
func newRunner() (runner, error) {
	files, err := readTestdata(".xml")
	if err != nil {
		return runner{}, err
	}
	r := runner{files}
	res, err := r.runReal(statusScript)
	if err != nil || res.Status != 0 {
		return r, errors.Join(err, fmt.Errorf("simulate the status of %s: %s", cibFile, res))
	}
	cib, err := base64.StdEncoding.DecodeString(res.Stdout)
	files[cibFile] = string(cib)
	return r, err
}

// count is the number of calls in a group, and how many of them had the same result.
type count struct {
	calls, identical int
	newerXML         int // calls that differ only by newerAttributes; they are not identical
}

func (c count) plus(other count) count {
	return count{c.calls + other.calls, c.identical + other.identical, c.newerXML + other.newerXML}
}

func (c count) percent() float64 { return 100 * float64(c.identical) / float64(max(c.calls, 1)) }

func (c count) String() string {
	return fmt.Sprintf("%4d/%-4d %5.1f%%", c.identical, c.calls, c.percent())
}

// tally counts calls by kind.
type tally [kinds]count

func (t tally) options() count { return t[optionCall].plus(t[optionCallXML]) }

const rowFormat = "%-14s %18v %18v %18v %18v %18v\n"

func (t tally) row(name string) string {
	return fmt.Sprintf(rowFormat, name, t[optionCall], t[optionCallXML], t.options(), t[furtherCall], t.options().plus(t[furtherCall]))
}

func compareAll(selected *regexp.Regexp) error {
	r, err := newRunner()
	if err != nil {
		return err
	}
	plans, err := readTestdata(".txt")
	if err != nil {
		return err
	}
	var total tally
	table := fmt.Sprintf(rowFormat, "identical", "options as text", "options as XML", "options", "further calls", "all")
	for _, name := range slices.Sorted(maps.Keys(plans)) {
		tool := strings.TrimSuffix(name, ".txt")
		t, err := r.compareTool(tool, parsePlan(plans[name]), selected)
		if err != nil {
			return err
		}
		table += t.row(tool)
		for k := range total {
			total[k] = total[k].plus(t[k])
		}
	}
	fmt.Print("\n", table, total.row("all"))
	lenient := total
	for k := range lenient {
		lenient[k].identical += lenient[k].newerXML
	}
	fmt.Print("\nWithout the XML attributes that Pacemaker 3.0.2 added:\n", lenient.row("all"))
	if total.options().percent() < *minFlag {
		return fmt.Errorf("fewer than %g%% of the option calls are identical", *minFlag)
	}
	return nil
}

// listCalls returns the calls for the options that the real tool lists.
func (r runner) listCalls(tool string, p plan) ([]call, error) {
	// The tools that are shell scripts only have --help.
	help, err := r.runReal(tool + " --help-all 2>/dev/null || " + tool + " --help")
	if err != nil {
		return nil, err
	}
	options := parseHelp(help.Stdout)
	if len(options) == 0 {
		return nil, fmt.Errorf("the real %s lists no options: %s", tool, help)
	}
	return p.calls(tool, options)
}

// compareTool runs the selected calls of a tool, and prints those that differ or are left out.
func (r runner) compareTool(tool string, p plan, selected *regexp.Regexp) (tally, error) {
	var t tally
	calls, err := r.listCalls(tool, p)
	if err != nil {
		return t, err
	}
	for _, name := range slices.Sorted(maps.Keys(p.skipped)) {
		fmt.Printf("skipped: %s %s (%s)\n", tool, name, p.skipped[name])
	}
	for _, c := range calls {
		if !selected.MatchString(c.command) {
			continue
		}
		want, wantErr := r.runReal(c.command)
		got, gotErr := r.run(gpcsPath, c.command)
		switch {
		case wantErr != nil || gotErr != nil:
			return t, errors.Join(wantErr, gotErr)
		case want.crashed():
			fmt.Printf("skipped: %s (the real tool crashes)\n", c.command)
			continue
		case got == want:
			t[c.kind].identical++
		case got.as300() == want:
			t[c.kind].newerXML++
			fmt.Printf("differs by the attributes of 3.0.2: %s\n", c.command)
		default:
			fmt.Printf("differs: %s (%s)\n", c.command, [...]string{"option", "option as XML", "further call"}[c.kind])
			if *verboseFlag {
				diff, err := runner{map[string]string{"pacemaker": want.String(), "gpcs": got.String()}}.run(realPath, "diff -u pacemaker gpcs")
				if err != nil {
					return t, err
				}
				fmt.Print(diff.Stdout)
			}
		}
		t[c.kind].calls++
	}
	return t, nil
}
