package doctor

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"gpcs/internal/api"
	"gpcs/internal/cib"
)

func TestCheckFiles_ReportsWhatIsNotCompared(t *testing.T) {
	differs := api.FileDifference{Resource: "web", Nodes: []string{"n1", "n2", "n3"}, Count: 1, Details: []string{"/a is missing on n3"}}
	hangs := api.FileDifference{Resource: "web", Problems: []api.FileProblem{{Node: "n3", Reason: "hung"}}}
	for name, c := range map[string]struct {
		// fresh has the digest that each node has just computed. It is "!" for a failure, and "-" for no response.
		fresh      string
		background api.FileDifference
		want       string
	}{
		"equal":                        {"a a a", api.FileDifference{}, ""},
		"one failure":                  {"a a !", api.FileDifference{}, "note [n3] [n3: failed]"},
		"nothing to compare":           {"! - -", api.FileDifference{}, ""},
		"repeated failure":             {"a a !", hangs, "warning [n3] [n3: hung]"},
		"failure without a response":   {"a a -", hangs, "warning [n3] [n3: hung]"},
		"failure has ended":            {"a a a", hangs, ""},
		"difference has been resolved": {"a a a", differs, ""},
		"failure hides no difference":  {"a a !", differs, "warning [n1 n2 n3] [/a is missing on n3]; note [n3] [n3: failed]"},
		"difference among the others":  {"a b !", hangs, "warning [n1 n2] [/a differs between n1 and n2]; warning [n3] [n3: hung]"},
	} {
		var nodes []Node
		for i, digest := range strings.Fields(c.fresh) {
			n := Node{Name: fmt.Sprint("n", i+1), Facts: &api.NodeFacts{}}
			n.Facts.State.FileDifferences = []api.FileDifference{c.background}
			if digest == "!" {
				n.Readiness.Files = []api.FileSummary{{Resource: "web", Problem: "failed"}}
			} else if digest != "-" {
				n.Readiness.Files = []api.FileSummary{{Resource: "web", Roots: []api.FileNode{{Name: "/a", Digest: digest}}}}
			}
			nodes = append(nodes, n)
		}
		var got []string
		for _, f := range CheckFiles(nodes, time.Time{}) {
			got = append(got, fmt.Sprint(f.Severity, " ", f.Nodes, f.Evidence))
		}
		if got := strings.Join(got, "; "); got != c.want {
			t.Errorf("%s: CheckFiles = %q, want %q", name, got, c.want)
		}
	}
}

func TestWithoutAcceptedFiles_KeepsProblemsUntilAccepted(t *testing.T) {
	doc, err := cib.Parse([]byte(`<cib><configuration><crm_config><cluster_property_set id="` + AcceptedSetID + `">
<nvpair id="a" name="gpcs-accepted:file-differs:app" value="too large"/></cluster_property_set></crm_config></configuration></cib>`))
	if err != nil {
		t.Fatal(err)
	}
	problems := []api.FileProblem{{Node: "n1", Reason: "too large"}}
	got := WithoutAcceptedFiles(doc, []api.FileDifference{{Resource: "app", Problems: problems}, {Resource: "web", Problems: problems}})
	if len(got) != 1 || got[0].Resource != "web" {
		t.Errorf("WithoutAcceptedFiles = %+v, want only web", got)
	}
}
