package clicorpus

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"gpcs/internal/agent/ocf"
	"gpcs/internal/base/paths"
	"gpcs/internal/cib"
	"gpcs/internal/cli"
	"gpcs/internal/cli/console"
	"gpcs/test/testutil/recordings"
)

var (
	update = flag.Bool("update", false, "regenerate expected.txt")
	show   = flag.String("show", "", "print the differing calls of this suite")
)

// suiteStartEnv passes the start time of the test to the tools, in nanoseconds since the Unix epoch. The tools shift
// their clock so that this moment equals the time of the recording.
const suiteStartEnv = "SUITE_BEGUN"

// TestMain acts as a Pacemaker tool or an OCF agent if the test binary is invoked under that name.
func TestMain(m *testing.M) {
	ctx := context.Background()
	if typ, ok := ocf.TypeFromPath(os.Args[0]); ok {
		none := func(context.Context, string, ...string) (string, int) { return "", 1 }
		os.Exit(ocf.Main(ctx, ocf.Call{Type: typ, Root: paths.FromEnv(), Stdout: os.Stdout, Stderr: os.Stderr}, os.Args[1:], none))
	}
	env := console.Env{Stdin: os.Stdin, Stdout: os.Stdout, Stderr: os.Stderr, Root: paths.FromEnv()}
	if begun, err := strconv.ParseInt(os.Getenv(suiteStartEnv), 10, 64); err == nil {
		env.Time = recordings.RecordedAt.Add(time.Since(time.Unix(0, begun)))
	}
	if status, ok := cli.RunTool(ctx, env, filepath.Base(os.Args[0]), os.Args[1:]); ok {
		os.Exit(status)
	}
	os.Exit(m.Run())
}

// harness is the environment in which the calls run.
type harness struct {
	t                  *testing.T
	inputs, bin, dir   string
	self               string // path of the test binary
	begun              time.Time
	shadow, file, root string
	source             string   // the original input file; the file field names a copy of it
	group              string   // suite and context of the current group
	first              string   // the group's first command; repeating it in another format starts a new group
	after              []string // the group's last recorded CIB
}

// TestRecordedCalls replays all recorded calls. Each call must reach at least the grade listed in expected.txt.
func TestRecordedCalls(t *testing.T) {
	if testing.Short() {
		t.Skip("NOT RUN: replaying all recorded calls takes too long for -short")
	}
	calls, inputs := load(t)
	b := &harness{t: t, inputs: inputs, bin: t.TempDir(), begun: time.Now()}
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	b.self = self
	for _, name := range append(paths.Tools(), paths.Daemons()...) {
		if err := os.Symlink(self, filepath.Join(b.bin, name)); err != nil {
			t.Fatal(err)
		}
	}
	expected, grades := readExpected(t), map[string]string{}
	counts := map[string][3]int{}
	for _, v := range calls {
		id := fmt.Sprintf("%s %d", v.Suite, v.N)
		grade, why := b.replay(v)
		if *show == v.Suite && grade != "all" {
			t.Logf("%s: %s\n%s", id, v.Command, why)
		}
		if want := expected[id]; rank(grade) < rank(want) {
			t.Errorf("%s: %s\n%s", id, v.Command, why)
		}
		n := counts[v.Suite]
		n[2]++
		if grade != "" {
			grades[id] = grade
			n[1]++
		}
		if grade == "all" {
			n[0]++
		}
		counts[v.Suite] = n
	}
	report(t, counts)
	if *update {
		writeExpected(t, grades)
	}
}

func rank(grade string) int { return map[string]int{"status": 1, "all": 2}[grade] }

func report(t *testing.T, counts map[string][3]int) {
	var sum [3]int
	suites := slices.Sorted(maps.Keys(counts))
	for _, s := range suites {
		n := counts[s]
		t.Logf("%-14s %3d identical, %3d with the same exit status, of %3d", s, n[0], n[1], n[2])
		for i := range sum {
			sum[i] += n[i]
		}
	}
	t.Logf("%-14s %3d identical, %3d with the same exit status, of %3d", "all", sum[0], sum[1], sum[2])
}

// replay runs one call and grades how well it matches the recording: "all", "status" (only the exit status) or "".
func (b *harness) replay(v recordings.ToolCall) (grade, why string) {
	command := strings.Join(strings.Fields(strings.ReplaceAll(v.Command, "--output-as=xml", "")), " ")
	again := command == b.first && v.Suite == "crm_shadow" && strings.Contains(string(v.Context), "cib_gen")
	if group := v.Suite + string(v.Context); group != b.group || again || startsNewGroup(b.after, v.After) && !strings.Contains(v.Command, "-Q") {
		b.group, b.after, b.first = group, nil, command
		b.begin(v)
	}
	if len(v.After) > 0 {
		b.after = v.After
	}
	env := map[string]any{}
	for k, value := range v.Env {
		env[k] = value
	}
	input := b.stdin(v.Stdin)
	if lines := texts(v.Before); len(lines) > 0 {
		input = b.asNextVersion(strings.Join(lines, "\n"))
	} else {
		for _, line := range texts(v.Setup) {
			b.run(line, "", env)
		}
		b.runSetupFunction(v.Setup)
	}
	code, out := b.run(v.Command, input, env)
	after := b.currentCIB()
	for _, line := range texts(v.Teardown) {
		b.run(line, "", env)
	}
	if code != v.RC {
		return "", fmt.Sprintf("exit status %d, recorded %d\n%s", code, v.RC, out)
	}
	if got, want := b.normalize(out), b.normalize(strings.Join(v.Output, "\n")); !sameText(got, want) {
		return "status", fmt.Sprintf("--- ours\n%s\n--- recorded\n%s", got, want)
	}
	if v.After != nil {
		want, err := cib.ParseElement([]byte(strings.Join(v.After, "\n")))
		if err == nil && after != nil && !sameTree(after, want) {
			return "status", fmt.Sprintf("--- our CIB\n%s\n--- recorded\n%s", cib.Print(after), cib.Print(want))
		}
	}
	return "all", ""
}

// startsNewGroup reports whether a call starts a new group of calls although its context is unchanged. That is the case
// if its resulting CIB has a lower version than that of the previous call.
func startsNewGroup(before, after []string) bool {
	if len(before) == 0 || len(after) == 0 {
		return false
	}
	number := func(line, name string) int {
		_, rest, _ := strings.Cut(line, " "+name+`="`)
		digits, _, _ := strings.Cut(rest, `"`)
		n, err := strconv.Atoi(digits)
		if err != nil {
			return 0
		}
		return n
	}
	for _, name := range []string{"admin_epoch", "epoch"} {
		if a, b := number(before[0], name), number(after[0], name); a != b {
			return b < a
		}
	}
	return false
}

// begin sets up the initial state for a group of calls.
func (b *harness) begin(v recordings.ToolCall) {
	var c recordings.ToolContext
	read := v.Context != nil && json.Unmarshal(v.Context, &c) == nil
	if !read || c.Shadow == nil || c.Shadow.Create || b.shadow == "" {
		b.newDir() // skipped if the group reuses the previous group's shadow CIB
	}
	b.file, b.shadow, b.source = "", "", ""
	if !read {
		return
	}
	b.prepare(c)
}

func (b *harness) newDir() {
	b.dir = b.t.TempDir()
	b.root = filepath.Join(b.dir, "root")
	agents := paths.Root(b.root).OCFDir(paths.OCFProvider)
	for _, dir := range []string{agents, filepath.Join(b.root, "run", "resource-agents")} {
		if err := os.MkdirAll(dir, 0o755); err != nil {
			b.t.Fatal(err)
		}
	}
	for _, name := range paths.OCFAgents() {
		if err := os.Symlink(b.self, filepath.Join(agents, name)); err != nil {
			b.t.Fatal(err)
		}
	}
}

// prepare creates the CIB file or shadow CIB of a context and runs its setup commands.
func (b *harness) prepare(c recordings.ToolContext) {
	if c.Gen != nil {
		b.file = filepath.Join(b.dir, "cib.xml")
		text := c.Gen.Args[0]
		if c.Gen.Function == "copy_existing_cib" {
			b.source = text
			data, err := os.ReadFile(b.expandInputDir(text))
			if err != nil {
				b.t.Fatal(err)
			}
			text = string(data)
		}
		write(b.t, b.file, text)
	}
	if c.Shadow != nil {
		b.shadow = "cts-cli"
		if c.Shadow.Create {
			line := "crm_shadow --batch --force --create-empty " + b.shadow
			if c.Shadow.Validate != nil {
				line += " --validate-with=" + *c.Shadow.Validate
			}
			b.run(line, "", nil)
		}
	}
	for _, line := range texts(c.Setup) {
		b.run(line, "", nil)
	}
	b.runSetupFunction(c.Setup)
}

// runSetupFunction emulates a setup function of the recorded test suite.
func (b *harness) runSetupFunction(raw json.RawMessage) {
	var setup struct{ Function string }
	if json.Unmarshal(raw, &setup) == nil && setup.Function == "delete_shadow_resource_defaults" {
		b.run("cibadmin --delete --xml-text '<rsc_defaults/>'", "", nil)
	}
}

func (b *harness) shadowFile() string { return filepath.Join(b.dir, "shadow."+b.shadow) }

// currentCIB returns the group's CIB, or nil if there is none.
func (b *harness) currentCIB() *cib.Element {
	name := b.file
	if b.shadow != "" {
		name = b.shadowFile()
	}
	data, err := os.ReadFile(name)
	if err != nil {
		return nil
	}
	doc, err := cib.Parse(data)
	if err != nil {
		return nil
	}
	return doc.Root()
}

// asNextVersion adapts a recorded CIB so that it can replace the group's CIB. It copies the root attributes that the
// recording omits and increments the epoch.
func (b *harness) asNextVersion(text string) string {
	doc, err := cib.Parse([]byte(text))
	now := b.currentCIB()
	if err != nil || now == nil {
		return text
	}
	for _, a := range now.Attr {
		if doc.Root().SelectAttr(a.Key) == nil {
			doc.Root().CreateAttr(a.Key, a.Value)
		}
	}
	epoch, _ := strconv.Atoi(now.SelectAttrValue("epoch", "0"))
	doc.Root().CreateAttr("epoch", strconv.Itoa(epoch+1))
	doc.Root().CreateAttr("admin_epoch", now.SelectAttrValue("admin_epoch", "0"))
	return string(doc.Bytes())
}

func (b *harness) stdin(raw json.RawMessage) string {
	var from struct{ Path string }
	if json.Unmarshal(raw, &from) == nil && from.Path != "" {
		data, err := os.ReadFile(b.expandInputDir(from.Path))
		if err != nil {
			b.t.Fatal(err)
		}
		return string(data)
	}
	return strings.Join(texts(raw), "\n")
}

func (b *harness) expandInputDir(text string) string {
	return strings.ReplaceAll(text, "CTS_CLI_DATA", b.inputs)
}

// run runs a shell command line. It returns the exit status, and the standard error followed by the standard output.
func (b *harness) run(line, stdin string, extra map[string]any) (int, string) {
	cmd := exec.Command("/bin/sh", "-c", b.expandInputDir(line))
	env := map[string]string{
		suiteStartEnv: strconv.FormatInt(b.begun.UnixNano(), 10),
		"PATH":        b.bin + ":/usr/bin:/bin", "GPCS_ROOT": b.root, "CIB_shadow_dir": b.dir, "TZ": "UTC", "SHELL": "/bin/sh",
	}
	if b.file != "" {
		env["CIB_file"] = b.file
	}
	if b.shadow != "" {
		env["CIB_shadow"] = b.shadow
	}
	for k, value := range extra {
		if s, ok := value.(string); ok {
			if env[k] = b.expandInputDir(s); b.source != "" && s == b.source {
				env[k] = b.file // use the copy, because calls may modify it
			}
		} else {
			delete(env, k)
		}
	}
	cmd.Env = []string{}
	for k, value := range env {
		cmd.Env = append(cmd.Env, k+"="+value)
	}
	var out, errs bytes.Buffer
	cmd.Stdin, cmd.Stdout, cmd.Stderr = strings.NewReader(stdin), &out, &errs
	err := cmd.Run()
	var exit *exec.ExitError
	if err != nil && !errors.As(err, &exit) {
		b.t.Fatal(err)
	}
	return cmd.ProcessState.ExitCode(), errs.String() + out.String()
}
