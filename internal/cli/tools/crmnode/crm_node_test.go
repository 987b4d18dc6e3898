package crmnode

import (
	"strings"
	"testing"

	"gpcs/internal/api"
	"gpcs/internal/cli/console"
	"gpcs/internal/cli/tools/tool"
)

func TestListMembers_PartitionHasNoTrailingSpace(t *testing.T) {
	var out strings.Builder
	a := &tool.Buffered{Invocation: &tool.Invocation{Call: &console.Call{Env: console.Env{Stdout: &out}}}}
	listMembers(a, []api.Member{{Name: "a", Online: true}, {Name: "b"}, {Name: "c", Online: true}}, true)
	if want := "a c\n"; out.String() != want {
		t.Errorf("crm_node --partition printed %q, want %q", out.String(), want)
	}
}
