package advice

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"gpcs/internal/admin/fix"
	"gpcs/internal/api"
	"gpcs/internal/base/paths"
	"gpcs/internal/cib"
	"gpcs/internal/cib/model"
	"gpcs/internal/cli"
	"gpcs/internal/cli/console"
	"gpcs/internal/conf"
	"gpcs/internal/status/doctor"
	"gpcs/internal/status/finding"
	"gpcs/test/testutil/recordings"
)

var now = recordings.RecordedAt

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

// doctorInput returns the input of the doctor for a running cluster with this CIB and one vote for each node.
func doctorInput(doc *cib.Document, quorumDevice bool) doctor.Cluster {
	c := must(model.Unpack(doc, now.Unix()))
	setup, state := conf.Setup{Name: "test"}, &api.State{Running: true, View: api.View{Quorate: c.Quorate}}
	for _, n := range c.Nodes {
		if n.Kind != model.Member {
			continue
		}
		setup.Nodes = append(setup.Nodes, conf.NewNode{Name: n.Name, Addrs: []string{n.Name}})
		state.View.Members = append(state.View.Members, api.Member{ID: uint32(len(setup.Nodes)), Name: n.Name, Online: n.Online, Votes: 1})
		if state.Quorum.Expected++; n.Online {
			state.Quorum.Total++
		}
	}
	corosync := setup.Create()
	if quorumDevice {
		corosync.AddDevice(conf.DeviceChange{Model: "net"})
		state.Quorum.Expected++
		state.Quorum.Total++
	}
	if state.Quorum.Needed = state.Quorum.Expected/2 + 1; state.Quorum.Expected == 2 {
		state.Quorum.Needed = 1
	}
	return doctor.Cluster{CIB: doc, Corosync: corosync, State: state, Now: now}
}

// examine returns the doctor's findings about the CIB, with the fixes that it offers.
func examine(in doctor.Cluster) []finding.Finding {
	findings, fixer := slices.AppendSeq(doctor.CheckConfiguration(in), doctor.CheckFailover(in)), doctor.NewFixer(in, fix.ApplyStep)
	for i, f := range findings {
		findings[i] = fixer.Offer(f)
	}
	return doctor.NewReport(in, findings).Findings
}

// splitCommands returns the arguments of each pcs command in a script, as a shell reads them.
func splitCommands(t *testing.T, script string) (commands [][]string) {
	t.Helper()
	out, err := exec.Command("sh", "-euc", `pcs() { printf '%s\0' "$@"; printf '\1'; }`+"\n"+script).Output()
	if err != nil {
		t.Fatalf("a shell cannot run %q: %v", script, err)
	}
	for command := range strings.SplitSeq(strings.TrimSuffix(string(out), "\x00\x01"), "\x00\x01") {
		commands = append(commands, strings.Split(command, "\x00"))
	}
	return commands
}

// workspace runs pcs commands on a CIB file.
type workspace struct {
	root paths.Root
	file string
}

func newWorkspace(t *testing.T, doc *cib.Document) workspace {
	t.Helper()
	w := workspace{paths.Root(t.TempDir()), filepath.Join(t.TempDir(), "cib.xml")}
	w.write(t, doc)
	return w
}

func (w workspace) write(t *testing.T, doc *cib.Document) {
	t.Helper()
	if err := os.WriteFile(w.file, doc.Bytes(), 0o600); err != nil {
		t.Fatal(err)
	}
}

func (w workspace) read() *cib.Document { return must(cib.Parse(must(os.ReadFile(w.file)))) }

func (w workspace) pcs(t *testing.T, args ...string) (output string, ok bool) {
	t.Helper()
	var out strings.Builder
	env := console.Env{Stdin: strings.NewReader(""), Stdout: &out, Stderr: &out, Root: w.root, Time: time.Unix(now.Unix(), 0)}
	status := cli.Main(t.Context(), env, append([]string{"-f", w.file}, args...))
	return out.String(), status == 0
}
