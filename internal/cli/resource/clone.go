package resource

import (
	"context"
	"strings"

	"gpcs/internal/admin"
	"gpcs/internal/agentmeta"
	"gpcs/internal/cib"
	"gpcs/internal/cli/opt"
	"gpcs/internal/cli/verb"
	"gpcs/internal/console"
	"gpcs/internal/report"
)

func newClone() *verb.Command {
	return cloneVerb("clone", "Run a resource or a group on several nodes at once.", false)
}

func cloneVerb(name, summary string, promotable bool) *verb.Command {
	return verb.New(verb.Spec{
		Use:     name + " <resource id | group id> [<clone id>] [meta <clone meta options>] [--wait[=n]]",
		Summary: summary,
		Details: "The clone ID defaults to the resource ID followed by '-clone'.",
		Options: opt.List{
			opt.Force.WithHelp("Allow meta attributes that the agent does not support."),
			opt.File, opt.Wait,
		},
		Examples:   []string{"db meta clone-max=2"},
		Permission: verb.Write,
		Plan:       verb.PlanCIB,
		Form:       func(*console.Call) verb.Form { return cloneForm(new(admin.Clone), new(bool)) },
		FormAt:     1,
		Run:        verb.AtLeast(1, func(ctx context.Context, c *console.Call) error { return makeClone(ctx, c, promotable) }),
	})
}

func makeClone(ctx context.Context, c *console.Call, promotable bool) error {
	clone := admin.Clone{Promotable: promotable}
	bare := false // meta attributes stand without their keyword
	wrong := cloneForm(&clone, &bare).Read(c.Args[1:])
	wait, err := c.ResourceWait()
	if err != nil {
		return err
	}
	var asked report.List
	agents := func(name agentmeta.Name) agentmeta.Agent {
		agent, reports := AgentMetadata(ctx, c, name, true)
		asked = append(asked, reports...)
		return agent
	}
	return c.EditCIBAndWait(ctx, wait, c.Args[:1], func(doc *cib.Document) report.List {
		if out := admin.Cloneable(doc, c.Args[0]); out.Failed() {
			return out
		}
		asked = nil
		if bare {
			asked = append(asked, report.NewDeprecation("DEPRECATED_SYNTAX", "configuring meta attributes without specifying the 'meta' "+
				"keyword is deprecated and will be removed in a future release"))
		}
		if wrong != nil {
			return append(asked, console.Stop(wrong)...)
		}
		out := admin.CloneResource(doc, c.Args[0], clone, agents, c.Has("--force"))
		if asked.Failed() {
			return asked.Alone()
		}
		return append(asked, out...)
	})
}

// cloneForm is what may follow the resource that is cloned.
func cloneForm(clone *admin.Clone, bare *bool) verb.Form {
	return verb.Form{
		{Name: "op", Read: func(*verb.Said) error {
			return console.Fail("op settings must be changed on base resource, not the clone")
		}},
		{Read: func(s *verb.Said) (err error) {
			var options []string
			clone.ID, options = cloneID(s.Words)
			*bare = len(options) > 0
			if meta := s.After("meta"); meta != nil {
				options = append(options, meta.Words...)
			}
			clone.Meta, err = verb.ParsePairs(options)
			return err
		}},
		{Name: "meta", Takes: "meta options..."},
	}
}

// cloneID splits off the id that may stand before a clone's options.
func cloneID(words []string) (string, []string) {
	if len(words) > 0 && !strings.Contains(words[0], "=") {
		return words[0], words[1:]
	}
	return "", words
}
