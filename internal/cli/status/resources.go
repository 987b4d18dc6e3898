package status

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"gpcs/internal/admin/command/grammar"
	"gpcs/internal/cli/console"
	"gpcs/internal/status"
)

// ResourceStatus implements "status resources", "resource status" and "resource" without a subcommand.
func ResourceStatus(ctx context.Context, c *console.Call) error {
	return ListResources(ctx, c, "NO resources configured", func(r *status.Resource) bool { return r.Class != "stonith" })
}

// ListResources prints the status of the resources that satisfy ofKind, or the text none if there are no such
// resources. The arguments are "[<resource id | tag id>] [node=<node>]". If they include an ID, ofKind is ignored.
func ListResources(ctx context.Context, c *console.Call, none string, ofKind func(*status.Resource) bool) error {
	id, options, err := parseStatusArgs(c)
	if err != nil {
		return err
	}
	what := "cluster status"
	if id != "" {
		what = "status of '" + id + "'"
	}
	s, view, err := c.ReadView(ctx, console.Fail("unable to get %s from crm_mon\n%s\n%s", what, strings.Join(console.NotConnected, "\n"), console.StartHint))
	if err != nil {
		return err
	}
	show := status.Show{Sections: status.Resources, Inactive: !c.Has("--hide-inactive")}
	if node, ok := options["node"]; ok {
		show.OnlyNode = []string{node}
	}
	if id != "" {
		show.OnlyResource = console.ResourcesNamed(s.Doc, view, id)
		switch {
		case show.OnlyResource != nil:
		case show.OnlyNode == nil && show.Inactive:
			return console.Fail("resource or tag id '%s' not found", id)
		default:
			show.OnlyResource = []string{id}
		}
		ofKind = func(*status.Resource) bool { return true }
	}
	text := view.ResourceLines(show, ofKind)
	switch {
	case text != "":
	case id == "" && show.OnlyNode == nil && show.Inactive:
		text = none + "\n"
	default:
		text = "No active resources\n"
	}
	_, err = fmt.Fprint(c.Stdout, text)
	return err
}

// parseStatusArgs parses "[<id>] [node=<node>]". The two arguments may be in either order.
func parseStatusArgs(c *console.Call) (string, map[string]string, error) {
	args := slices.Clone(c.Args)
	if len(args) > 2 {
		return "", nil, console.ErrUsage
	}
	if len(args) == 2 && strings.Contains(args[0], "=") && !strings.Contains(args[1], "=") {
		args[0], args[1] = args[1], args[0]
	}
	id, options, err := grammar.ResourceAndOptions(args, "node")
	if node, given := options["node"]; given && node == "" {
		err = console.Fail("missing value of 'node' option")
	}
	return id, options, err
}
