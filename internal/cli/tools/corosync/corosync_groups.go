package corosync

import (
	"context"
	"fmt"
	"strings"
	"unicode"

	"gpcs/internal/api"
	"gpcs/internal/api/client"
	"gpcs/internal/cli/tools/tool"
	"gpcs/internal/cluster/libcorosync/ipc"
	"gpcs/internal/cluster/libcorosync/service"
)

const cpgtoolOptions = `
delimiter|d=CHARACTER  Separate the fields with this character.
raw|e                  Do not escape unprintable characters in group names.
names|n                Print only the names of the groups.
`

// cpgtool implements corosync-cpgtool(8), which lists the process groups and their members.
func cpgtool(ctx context.Context, t *tool.Invocation) int {
	if err := t.Parse(cpgtoolOptions); err != nil {
		return t.UsageErrorWithStatus(tool.ExitError, err)
	}
	state, err := t.RunningState(ctx)
	if err != nil {
		fmt.Fprintln(t.Stderr, "Could not initialize corosync cpg API error 2")
		return tool.ExitError
	}
	c, err := ipc.Dial("cpg")
	if err != nil {
		return t.Errorf(tool.ExitError, "cannot connect to the CPG service: %v", err)
	}
	defer func() { _ = c.Close() }()
	list, err := service.List(c.Call, !t.HasOption("names"))
	if err != nil {
		return t.Errorf(tool.ExitError, "%v", err)
	}
	printGroups(t, list, state)
	return tool.ExitOK
}

func printGroups(t *tool.Invocation, list []service.GroupEntry, state api.State) {
	delimiter, hasDelimiter := t.Option("delimiter")
	switch {
	case t.HasOption("names"):
	case hasDelimiter:
		fmt.Fprintln(t.Stdout, strings.Join([]string{"GRP_NAME", "PID", "NODEID"}, delimiter))
	default:
		fmt.Fprintf(t.Stdout, "%s\t%10s\t%10s\n", "Group Name", "PID", "Node ID")
	}
	last := ""
	for _, l := range list {
		name := l.Group
		if !t.HasOption("raw") {
			name = escapeGroupName(name)
		}
		switch {
		case t.HasOption("names"):
			fmt.Fprintln(t.Stdout, name)
			continue
		case hasDelimiter:
			fmt.Fprintf(t.Stdout, "%s%s%d%s%d\n", name, delimiter, l.Process.PID, delimiter, l.Process.Node)
			continue
		case l.Group != last:
			fmt.Fprintln(t.Stdout, name)
		}
		last = l.Group
		address := "unknown"
		if m, known := tool.MemberOf(state, fmt.Sprint(l.Process.Node)); known {
			address = client.Address(m.Address).String()
		}
		fmt.Fprintf(t.Stdout, "\t\t%10d\t%10d (%s)\n", l.Process.PID, l.Process.Node, address)
	}
}

// escapeGroupName replaces each unprintable byte with \xNN and doubles backslashes.
func escapeGroupName(name string) string {
	var b strings.Builder
	for _, c := range []byte(name) {
		switch {
		case c == '\\':
			b.WriteString(`\\`)
		case c < unicode.MaxASCII && unicode.IsPrint(rune(c)):
			b.WriteByte(c)
		default:
			fmt.Fprintf(&b, "\\x%02X", c)
		}
	}
	return b.String()
}
