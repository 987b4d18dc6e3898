package history

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"time"

	"gpcs/internal/admin/command"
	"gpcs/internal/admin/command/opt"
	"gpcs/internal/auth"
	"gpcs/internal/base/printable"
	"gpcs/internal/cli/console"
	"gpcs/internal/cli/subcommand"
	"gpcs/internal/history"
	"gpcs/internal/history/incident"
	"gpcs/internal/history/store"
)

func newHistory() *subcommand.Command {
	return subcommand.New(command.Descriptor{
		Name: "history",
		Usage: "[<event id>] [--since <time>] [--until <time>] [--node <node>] [--resource <resource " +
			"id>] [--user <user>] [--kind <kind>] [--full] [--follow] [--verify] [--output-format text|json]",
		Summary: "Show what happened in the cluster, why, and how long resources were down.",
		Details: "With an event ID, show that event and what it changed. A time is 09:14, 'yesterday 09:14', " +
			"'2026-11-23 08:04:50', a duration before now such as 30min, or an event ID.",
		Syntax: command.Options(
			opt.Since.WithHelp("Start at this time. The default is 24 hours ago."),
			opt.Until.WithHelp("End at this time."),
			opt.Node.WithHelp("Show only events that involve this node."),
			opt.Resource.WithHelp("Show only events that involve this resource, or the members of this group, clone, bundle or tag."),
			opt.User.WithHelp("Show only events that this user caused."),
			opt.Kind.WithHelp("Show only events of this kind, and in text output their related events: change, view, transition, action, "+
				"fencing, command, silence, tolerated or replication."),
			opt.Full.WithHelp("Print each event on its own line instead of grouping related events."),
			opt.Follow.WithHelp("Keep printing events as they happen."),
			opt.Verify.WithHelp("Check that no recorded change was altered or removed."),
			opt.TextOrJSON,
		),
		Examples:   []string{"--since 2h --resource db", "c41"},
		Permission: auth.Super,
		ReadOnly:   true,
		NotInPcs:   true,
	}, subcommand.AtMost(1, runHistory))
}

func runHistory(ctx context.Context, c *console.Call) error {
	format, err := c.OutputFormat()
	if err != nil {
		return err
	}
	kind, given := c.Value("--kind")
	if given && !slices.Contains(history.Kinds, history.Kind(kind)) {
		return console.Fail("'%s' is not a valid --kind value, use 'action', 'change', 'command', 'fencing', 'replication', "+
			"'silence', 'tolerated', 'transition', 'view'", kind)
	}
	CatchUp(ctx, c)
	if len(c.Args) == 1 {
		return showEvent(c, format, c.Args[0])
	}
	if c.Has("--verify") {
		return verify(c)
	}
	if c.Has("--follow") {
		return follow(ctx, c, format)
	}
	now := c.Clock()
	from, err := timeOption(c, "--since", now.AddDate(0, 0, -1))
	if err != nil {
		return err
	}
	to, err := timeOption(c, "--until", now)
	if err != nil {
		return err
	}
	if format == "json" {
		h, err := readRange(c, from.Add(-store.CauseLookback), to)
		if err != nil {
			return err
		}
		wanted := filter(c)
		h.Records = slices.DeleteFunc(h.Records, func(r history.Record) bool { return r.At < from.UnixMilli() || !wanted.Matches(&r) })
		return PrintJSON(c, h)
	}
	return printEventGroups(c, from, to)
}

// printEventGroups prints the event groups that began in a time range, followed by the gaps in the history.
func printEventGroups(c *console.Call, from, to time.Time) error {
	archive, err := openArchive(c)
	if err != nil {
		return err
	}
	now, q := c.Clock(), archive.Query(from.Add(-store.CauseLookback), to) // include earlier events that may be causes
	columns, wanted := console.Columns(c.Stdout), filter(c)
	wanted.SinceMS = from.UnixMilli()
	type event struct {
		atMS  int64
		lines []string
	}
	groups := store.RenderGroups(q, wanted, 0, func(_ *store.Excerpt, s *history.EventGroup) (event, bool) {
		switch {
		case s.Root.At < from.UnixMilli():
			return event{}, false
		case c.Has("--full"):
			return event{s.Root.At, s.DetailLines(now, columns)}, true
		}
		return event{s.Root.At, s.Lines(now, columns)}, true
	})
	for _, r := range q.Records(history.Incident) {
		if lines := r.ServiceIncidentLines(now, columns); lines != nil && wanted.Matches(&r) {
			groups = append(groups, event{r.At, lines})
		}
	}
	slices.SortStableFunc(groups, func(a, b event) int { return cmp.Compare(a.atMS, b.atMS) })
	gaps := q.Gaps()
	if err := queryError(q); err != nil {
		return err
	}
	for _, e := range groups {
		c.PrintLines(e.lines)
	}
	for _, g := range gaps {
		fmt.Fprintln(console.FitTerminal(c.Stdout), g.Line(now))
	}
	if len(groups)+len(gaps) == 0 {
		fmt.Fprintf(c.Stderr, "Nothing is recorded from %s to %s\n", from.Format(time.DateTime), to.Format(time.DateTime))
	}
	return nil
}

// filter builds a history filter from the command-line options.
func filter(c *console.Call) history.Filter {
	values := func(option string) []string {
		if v, given := c.Value(option); given {
			return []string{v}
		}
		return nil
	}
	resources := values("--resource")
	if resources != nil {
		resources = history.WithMembers(lastRecordedCIB(c), resources)
	}
	return history.Filter{Nodes: values("--node"), Resources: resources, Users: values("--user"), Kinds: values("--kind")}
}

// PrintJSON prints a value as one line of JSON.
func PrintJSON(c *console.Call, value any) error {
	text, err := json.Marshal(value)
	if err == nil {
		_, err = fmt.Fprintln(c.Stdout, string(text))
	}
	return err
}

// showEvent prints one event with its event group and the changes that it made.
func showEvent(c *console.Call, format, id string) error {
	q, h, err := lookup(c, id)
	if err != nil {
		return err
	}
	r, err := h.Find(id)
	if err != nil {
		return console.Fail("%v", err)
	}
	if format == "json" {
		return PrintJSON(c, r)
	}
	if r.Incident != nil && r.Incident.State != nil {
		c.PrintLines(incident.Lines(*r.Incident.State, c.Clock().Location()))
	}
	for _, s := range q.GroupOf(r).Groups {
		if s.Root.ID == r.ID || s.Has(func(other *history.Record) bool { return other.ID == r.ID }) {
			c.PrintLines(s.DetailLines(c.Clock(), console.Columns(c.Stdout)))
		}
	}
	c.PrintLines(r.Differences())
	return queryError(q)
}

// verify checks that each recorded change starts from the configuration that the previous change produced.
func verify(c *console.Call) error {
	h, err := readAll(c, history.Change)
	if err != nil {
		return err
	}
	verdict := "none is missing from the sequence"
	for i := range h.Records {
		if r := &h.Records[i]; r.IsRecovered() {
			verdict = "the recovered changes complete the sequence"
			fmt.Fprintf(c.Stderr, "Warning: %s is not an original record: %s\n", h.Name(r.ID), printable.Line(r.Text))
		}
	}
	problems := h.ChainErrors()
	for _, f := range problems {
		fmt.Fprintln(c.Stderr, "Error: "+f)
	}
	if len(problems) > 0 {
		return console.ExitError{Code: 1}
	}
	fmt.Fprintf(c.Stdout, "%d changes are recorded. None was altered, and %s\n", len(h.Records), verdict)
	return nil
}
