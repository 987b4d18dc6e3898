package pcscorpus

import (
	"bufio"
	"bytes"
	"context"
	_ "embed"
	"encoding/json"
	"flag"
	"fmt"
	"io"
	"maps"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"gpcs/internal/base/paths"
	"gpcs/internal/cli"
	"gpcs/internal/cli/console"
)

var (
	only   = flag.String("only", "", "test only the commands that match this regular expression")
	python = flag.String("python", "/usr/bin/python3", "command line that runs the original pcs's Python interpreter; may begin with chroot")
)

//go:embed testdata/real.py
var realServer string

// realPCS is the installed pcs, loaded once and forked for each call.
type realPCS struct {
	in          io.Writer
	out         *bufio.Reader
	streams     string
	sameRelease bool // true if the installed pcs is the release that gpcs is compatible with
}

func startReal(t *testing.T) *realPCS {
	t.Helper()
	if *originalPCS == "" {
		t.Skip("NOT RUN: needs the original pcs; run 'make compare-cli'")
	}
	args := append(strings.Fields(*python), "-Es", "-c", realServer)
	cmd := exec.Command(args[0], args[1:]...)
	cmd.Stderr = os.Stderr
	cmd.Env = append(os.Environ(), "LC_ALL=C", "COLUMNS=80")
	in, err := cmd.StdinPipe()
	if err != nil {
		t.Fatal(err)
	}
	out, err := cmd.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := cmd.Start(); err != nil {
		t.Skip("NOT RUN: cannot run the real pcs: " + err.Error())
	}
	t.Cleanup(func() { in.Close(); _ = cmd.Wait() })
	r := &realPCS{in: in, out: bufio.NewReader(out), streams: t.TempDir()}
	release, err := r.out.ReadString('\n')
	if err != nil {
		t.Skip("NOT RUN: the real pcs does not load: " + err.Error())
	}
	r.sameRelease = strings.HasPrefix(release, "0.12.")
	return r
}

// callResult holds a call's exit status, output and resulting CIB.
type callResult struct {
	status         int
	out, errs, cib string
}

func (r *realPCS) call(t *testing.T, dir string, argv []string) callResult {
	t.Helper()
	for _, name := range []string{"out", "err"} {
		write(t, filepath.Join(r.streams, name), "", 0o600)
	}
	line, err := json.Marshal(map[string]any{"dir": dir, "streams": r.streams, "argv": argv})
	if err != nil {
		t.Fatal(err)
	}
	if _, err := r.in.Write(append(line, '\n')); err != nil {
		t.Fatal(err)
	}
	answer, err := r.out.ReadString('\n')
	if err != nil {
		t.Fatalf("the real pcs exited during %q: %v", argv, err)
	}
	var s callResult
	if _, err := fmt.Sscan(answer, &s.status); err != nil {
		t.Fatal(err)
	}
	s.out, s.errs = slurp(t, filepath.Join(r.streams, "out")), slurp(t, filepath.Join(r.streams, "err"))
	return s
}

func slurp(t *testing.T, name string) string {
	t.Helper()
	data, err := os.ReadFile(name)
	if err != nil {
		t.Fatal(err)
	}
	return string(data)
}

func runGPCS(argv []string) callResult { return runGPCSBelow("", argv) }

// runGPCSBelow is like runGPCS, but root replaces the host's root directory.
func runGPCSBelow(root paths.Root, argv []string) callResult {
	var out, errs bytes.Buffer
	status := cli.Main(context.Background(), console.Env{Stdin: strings.NewReader(""), Stdout: &out, Stderr: &errs, Root: root}, argv)
	return callResult{status: status, out: out.String(), errs: errs.String()}
}

// TestComparePCS_Grammar generates calls from forms.txt and compares the exit status, standard output, standard error and
// resulting CIB of gpcs and the original pcs.
func TestComparePCS_Grammar(t *testing.T) {
	real := startReal(t)
	cibs, confs := readFiles(t, "testdata/*.xml"), readFiles(t, "testdata/*.conf")
	forms := selectForms(t, parseForms(formsText))
	equal, total := map[string]int{}, map[string]int{}
	statuses := 0
	for n := range *calls {
		g := &generator{Rand: rand.New(rand.NewPCG(*seed, uint64(n)))}
		f := forms[n%len(forms)]
		from := cibs
		if f.conf {
			from = confs
		}
		text := from[min(g.IntN(5), len(from)-1)]
		g.pools = poolsOf(text)
		argv := g.perturb(f.args(g))
		total[f.command]++
		why, status := compareCall(t, real, f, text, argv)
		if status {
			statuses++
		}
		if why != "" {
			t.Logf("%s: %q\n%s", f.command, argv, why)
			continue
		}
		equal[f.command]++
	}
	sum := 0
	for _, verb := range slices.Sorted(maps.Keys(total)) {
		sum += equal[verb]
		t.Logf("%-30s %4d of %4d", verb, equal[verb], total[verb])
	}
	t.Logf("%d of %d calls match, %d exit statuses are equal", sum, *calls, statuses)
	if 100*statuses < minEqualStatusPercent**calls {
		t.Errorf("fewer than %d %% of the exit statuses are equal", minEqualStatusPercent)
	}
}

// minEqualStatusPercent is the percentage of exit statuses that must be equal. It is below 100 because pcs 0.11 and pcs
// 0.12, which gpcs follows, accept different input.
const minEqualStatusPercent = 90

func selectForms(t *testing.T, forms []form) []form {
	t.Helper()
	var list []form
	for _, f := range forms {
		if regexp.MustCompile(*only).MatchString(f.command) {
			list = append(list, f)
		}
	}
	if len(list) == 0 {
		t.Fatalf("no form matches %q", *only)
	}
	return list
}

// compareCall runs a call with both programs. It returns a description of the differences and whether the exit statuses
// are equal.
func compareCall(t *testing.T, real *realPCS, f form, text string, argv []string) (string, bool) {
	t.Helper()
	option, name := "-f", "cib.xml"
	if f.conf {
		option, name = "--corosync_conf", "corosync.conf"
	}
	theirs, ours := runBoth(t, real, name, func() (string, []string) {
		dir := t.TempDir()
		file := filepath.Join(dir, name)
		write(t, file, text, 0o644)
		return dir, append([]string{option, file}, argv...)
	})
	return real.differ(text, theirs, ours, f.mute)
}

// readFiles returns the contents of the files that match pattern.
func readFiles(t *testing.T, pattern string) []string {
	t.Helper()
	names, err := filepath.Glob(pattern)
	if err != nil {
		t.Fatal(err)
	}
	var texts []string
	for _, name := range names {
		texts = append(texts, slurp(t, name))
	}
	return texts
}

// runBoth runs a call with both programs, each in a new directory from setUp. file names the file that the call
// modifies.
func runBoth(t *testing.T, real *realPCS, file string, setUp func() (dir string, args []string)) (theirs, ours callResult) {
	t.Helper()
	for i, s := range []*callResult{&theirs, &ours} {
		dir, args := setUp()
		if i == 0 {
			*s = real.call(t, dir, args)
		} else {
			*s = runGPCS(args)
		}
		s.cib = filesIn(t, dir)[file]
		s.out = strings.ReplaceAll(s.out, dir, "{W}")
		s.errs = strings.ReplaceAll(s.errs, dir, "{W}")
	}
	return theirs, ours
}

// differ describes the differences between two results, and reports whether their exit statuses are equal. text is the
// file's content before the call.
func (r *realPCS) differ(text string, theirs, ours callResult, mute int) (string, bool) {
	var why []string
	if theirs.status != ours.status {
		why = append(why, fmt.Sprintf("  exit status %d, ours %d", theirs.status, ours.status))
	}
	if r.sameRelease {
		mute = 0
	}
	if a, b := r.normalize(theirs.errs), r.normalize(ours.errs); a != b && mute < 2 {
		why = append(why, "  stderr:\n"+bothTexts(a, b))
	}
	if a, b := r.normalize(theirs.out), r.normalize(ours.out); a != b && mute < 1 {
		why = append(why, "  stdout:\n"+bothTexts(a, b))
	}
	if !fileOK(ours.cib, theirs.cib) {
		why = append(why, "  CIB:\n"+bothTexts(changes(text, theirs.cib), changes(text, ours.cib)))
	}
	return strings.Join(why, "\n"), theirs.status == ours.status
}

func bothTexts(theirs, ours string) string {
	return indent("    real| ", theirs) + indent("    ours| ", ours)
}

func indent(with, text string) string {
	var b strings.Builder
	lines := strings.Split(strings.TrimRight(text, "\n"), "\n")
	for i, line := range lines {
		if i == 30 {
			fmt.Fprintf(&b, "%s... and %d more lines\n", with, len(lines)-i)
			break
		}
		b.WriteString(with + line + "\n")
	}
	return b.String()
}

// element matches the separators between elements in the output of canonical.
var element = regexp.MustCompile(`(?:>|</>)+`)

// changes lists the XML elements that were added or removed between before and after. For other files, it returns
// after.
func changes(before, after string) string {
	old := map[string]int{}
	if !strings.HasPrefix(strings.TrimSpace(before), "<") {
		return after
	}
	plain, err := canonical(before)
	if err != nil {
		return err.Error()
	}
	for _, e := range element.Split(plain, -1) {
		old[e]++
	}
	if plain, err = canonical(after); err != nil {
		return err.Error()
	}
	var b strings.Builder
	for _, e := range element.Split(plain, -1) {
		if old[e]--; old[e] < 0 {
			b.WriteString("+ " + e + "\n")
		}
	}
	for _, e := range element.Split(mustCanonical(before), -1) {
		if old[e] > 0 {
			old[e]--
			b.WriteString("- " + e + "\n")
		}
	}
	return b.String()
}

func mustCanonical(text string) string {
	plain, _ := canonical(text) // the text has already been parsed successfully
	return plain
}
