package corosync

import (
	"strings"
	"testing"

	"gpcs/internal/cli/console"
	"gpcs/internal/cli/tools/tool"
	"gpcs/internal/cluster/cpg"
	"gpcs/internal/cluster/libcorosync/service"
)

func TestCpgtool_PrintsGroups(t *testing.T) {
	state := twoLinkState()
	state.View.Members[0].Address = "10.0.0.1"
	groups := []service.GroupEntry{
		{Group: "dlm\x00", Process: cpg.Process{Node: 1, PID: 40}},
		{Group: "dlm\x00", Process: cpg.Process{Node: 9, PID: 41}},
	}
	for args, want := range map[string]string{
		"": "Group Name\t       PID\t   Node ID\ndlm\\x00\n" +
			"\t\t        40\t         1 (10.0.0.1)\n\t\t        41\t         9 (unknown)\n",
		"-d ,":    "GRP_NAME,PID,NODEID\ndlm\\x00,40,1\ndlm\\x00,41,9\n",
		"-d , -e": "GRP_NAME,PID,NODEID\ndlm\x00,40,1\ndlm\x00,41,9\n",
	} {
		var out strings.Builder
		call := &tool.Invocation{Call: &console.Call{Env: console.Env{Stdout: &out}}, Argv: strings.Fields(args)}
		if err := call.Parse(cpgtoolOptions); err != nil {
			t.Fatal(err)
		}
		if printGroups(call, groups, state); out.String() != want {
			t.Errorf("corosync-cpgtool %s printed %q, want %q", args, out.String(), want)
		}
	}
}
