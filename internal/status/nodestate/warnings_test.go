package nodestate

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"gpcs/internal/api"
	"gpcs/internal/base/paths"
	"gpcs/internal/cib"
	"gpcs/internal/status"
	"gpcs/internal/status/finding"
)

// The node's own warnings are listed after the configuration warnings.
func TestWarnings_NodeWarningsFollowConfigurationWarnings(t *testing.T) {
	text, err := os.ReadFile("../testdata/many.xml")
	if err != nil {
		t.Fatal(err)
	}
	doc, err := cib.Parse(text)
	if err != nil {
		t.Fatal(err)
	}
	const warning = "the disk under /var/lib/pacemaker is full"
	view, err := status.New(doc, time.Unix(1700000000, 0))
	if err != nil {
		t.Fatal(err)
	}
	got := finding.Warnings(Warnings(paths.Root(t.TempDir()), api.State{Warnings: []string{warning}}, doc, view))
	if len(got) != 3 || got[0] != "No stonith devices and stonith-enabled is not false" || got[2] != warning {
		t.Errorf("Warnings = %q, want two configuration warnings followed by the node's warning", got)
	}
}

// Prerequisites for remote nodes are checked only if remote nodes are configured.
func TestRemotePrerequisiteWarnings(t *testing.T) {
	parse := func(resources string) *cib.Document {
		doc, err := cib.Parse([]byte("<cib><configuration><resources>" + resources + "</resources></configuration></cib>"))
		if err != nil {
			t.Fatal(err)
		}
		return doc
	}
	const far = `<primitive id="far" class="ocf" provider="pacemaker" type="remote"/>`
	for _, c := range []struct {
		name, resources, file string
		want                  string
	}{
		{"no remote node", `<primitive id="web" class="ocf" provider="heartbeat" type="nginx"/>`, "", ""},
		{"no key", far, "", "This node has no key"},
		{"a key", far, "/etc/pacemaker/authkey", ""},
		{"certificates", far, "/etc/default/pacemaker", ""},
	} {
		root := paths.Root(t.TempDir())
		if c.file != "" {
			if err := os.MkdirAll(filepath.Dir(root.Join(c.file)), 0o755); err != nil {
				t.Fatal(err)
			}
			if err := os.WriteFile(root.Join(c.file), []byte("PCMK_ca_file=/ca.pem"), 0o644); err != nil {
				t.Fatal(err)
			}
		}
		if got := strings.Join(finding.Warnings(remotePrerequisiteWarnings(root, parse(c.resources))), "\n"); !strings.HasPrefix(got, c.want) ||
			(got == "") != (c.want == "") {
			t.Errorf("%s: warnings = %q, want the prefix %q", c.name, got, c.want)
		}
	}
}

// A node that is blocked by wait_for_all warns about it and names the missing nodes.
func TestWaitForAllWarnings_NamesMissingNodes(t *testing.T) {
	state := api.State{View: api.View{Members: []api.Member{{ID: 1, Name: "n1", Online: true}, {ID: 2, Name: "n2", Online: true},
		{ID: 3, Name: "n3", Seen: true}}}}
	if got := waitForAllWarnings(state); got != nil {
		t.Errorf("without wait_for_all: warnings = %+v, want none", got)
	}
	state.Quorum.WaitsForAll = true
	want := []string{"No resources are started until all nodes have been seen once since the cluster started (wait_for_all); missing: 'n3'.\n" +
		"Start the missing nodes. If they are running, run 'pcs doctor' to find out why they cannot join"}
	if got := finding.Warnings(waitForAllWarnings(state)); !slices.Equal(got, want) {
		t.Errorf("warnings = %q, want %q", got, want)
	}
	for i := range state.View.Members {
		state.View.Members[i].Online = false
	}
	if got := waitForAllWarnings(state); got != nil {
		t.Errorf("before the first view: warnings = %+v, want none", got)
	}
}

func TestOwnWarnings_KeepCodesAndSubjects(t *testing.T) {
	var state api.State
	state.Warn(api.Finding{Code: api.CodeLinkDown, Nodes: []string{"n2"}, Text: "n2 is unreachable"}, api.Finding{Text: "the disk is full"})
	got := OwnWarnings(state)
	if !slices.Equal(finding.Warnings(got), state.Warnings) || got[0].Code != finding.LinkDown || got[0].Node() != "n2" || got[1].Code != finding.NodeWarning {
		t.Errorf("OwnWarnings() = %+v, want the daemon's texts, and only the first as link-down on n2", got)
	}
}
