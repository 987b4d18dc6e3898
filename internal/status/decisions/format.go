package decisions

import (
	"fmt"
	"strings"

	"gpcs/internal/api"
	"gpcs/internal/base/printable"
)

// Short summarizes in one sentence why the resource would stay stopped.
func (c *Chain) Short() string {
	if len(c.Causes) == 0 {
		return c.Resource + " would stay stopped."
	}
	var parts []string
	for _, cause := range c.Causes {
		parts = append(parts, cause.Sentence())
	}
	return fmt.Sprintf("%s would stay stopped: %s.", c.Resource, strings.Join(parts, "; "))
}

// Lines formats the chain as text. Underlying causes are indented below the cause that they explain.
func (c *Chain) Lines() []string {
	out := []string{c.Resource + " " + c.State}
	for _, p := range c.Plans {
		out = append(out, "  next: "+p)
	}
	for _, cause := range c.Causes {
		text := cause.Text
		if cause.Where != "" {
			text = "on " + cause.Where + ": " + text
		}
		out = append(out, "  * "+text)
		if undo := cause.Undo.String(); undo != "" {
			out = append(out, "    to change that: "+undo)
		}
		for _, from := range cause.From {
			for _, line := range from.Lines() {
				out = append(out, "    "+line)
			}
		}
	}
	for _, line := range c.Details {
		out = append(out, "  "+line)
	}
	return printable.Lines(out)
}

// Wire returns the chain in the form that the REST API and JSON output use.
func (c *Chain) Wire() *api.Chain {
	out := &api.Chain{Resource: c.Resource, On: c.On, State: c.State, Plans: c.Plans}
	for _, cause := range c.Causes {
		link := api.Cause{Where: cause.Where, Text: cause.Text, Undo: cause.Undo.String(),
			Kind: string(cause.Kind), Subject: cause.Subject, Action: cause.Undo.Action()}
		for _, from := range cause.From {
			link.From = append(link.From, from.Wire())
		}
		out.Causes = append(out.Causes, link)
	}
	return out
}
