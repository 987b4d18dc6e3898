package constraint

import (
	"context"
	"fmt"
	"slices"

	"gpcs/internal/admin/constraint"
	"gpcs/internal/admin/edit"
	"gpcs/internal/cib"
	"gpcs/internal/cli/opt"
	"gpcs/internal/cli/verb"
	"gpcs/internal/console"
	"gpcs/internal/report"
)

func newOrder() *verb.Command {
	show := showConstraints("order")
	cmd := verb.New(verb.Spec{
		Use:     "order [<action>] <resource id> then [<action>] <resource id> [<options>]",
		Summary: "Manage order constraints, which make one action wait for another.",
		Details: "An action is start (the default), stop, promote or demote. The options include kind, " +
			"symmetrical and id. Without arguments, show the order constraints.",
		Options:    showOrCreateOptions,
		Examples:   []string{"vip then web", "promote db-clone then start web kind=Optional"},
		Permission: verb.Write,
		Plan:       verb.PlanCIB,
		Run:        orderOrShow(show),
	})
	verb.Add(cmd,
		verb.New(verb.Spec{
			Use:        "config",
			Summary:    "Show order constraints.",
			Options:    showOptions,
			Examples:   []string{"--full"},
			Permission: verb.Read,
			Plan:       verb.PlanCIB,
			Default:    true,
			Run:        verb.WithoutArgs(show),
		}),
		setVerb("Create an order constraint from resource sets.", "disk1 disk2 sequential=false set db",
			constraint.AddOrderSet),
		newOrderDelete(),
		verb.New(verb.Spec{
			Use:        "show",
			ReplacedBy: "constraint order config",
			Options:    showOptions,
			Permission: verb.Read,
			Plan:       verb.PlanCIB,
			Run:        show,
		}),
	)
	return cmd
}

func newOrderDelete() *verb.Command {
	return verb.New(verb.Spec{
		Use:        "delete <resource id>...",
		Synonym:    "remove",
		Summary:    "Remove resources from all order constraints.",
		Options:    opt.List{opt.File},
		Examples:   []string{"web"},
		Permission: verb.Write,
		Plan:       verb.PlanCIB,
		Run:        verb.AtLeast(1, deleteOrders),
	})
}

// orderOrShow adds a constraint, or shows all where no words are given.
func orderOrShow(show verb.Handler) verb.Handler {
	return func(ctx context.Context, c *console.Call) error {
		if len(c.Args) == 0 {
			return showOnly(ctx, c, show)
		}
		if err := verb.CheckOptions(c, createOptions.Names()); err != nil {
			return err
		}
		firstID, thenID, options, err := parseOrder(c.Args)
		if err != nil && thenID == "" {
			return err
		}
		return c.EditCIB(ctx, func(doc *cib.Document) report.List {
			if out := constraint.Orderable(doc, firstID, thenID, c.Has("--force")); err != nil && !out.Failed() {
				return console.Stop(err)
			}
			return constraint.AddOrder(doc, firstID, thenID, options, c.Has("--force"))
		})
	}
}

// parseOrder reads "[action] a then [action] b [name=value]...". Options that
// cannot be read are an error that comes with the two ids. The options
// returned hold the actions, "start" where none was given.
func parseOrder(words []string) (firstID, thenID string, options edit.Pairs, err error) {
	if len(words) < 3 {
		return "", "", nil, console.ErrUsage
	}
	firstAction, rest := cutAction(words)
	if len(rest) < 3 || rest[1] != "then" {
		return "", "", nil, console.ErrUsage
	}
	first := rest[0]
	thenAction, rest := cutAction(rest[2:])
	if len(rest) == 0 {
		return "", "", nil, console.ErrUsage
	}
	if slices.Contains(rest[1:], "then") {
		return "", "", nil, onlyTwo("then", "order")
	}
	if options, err = verb.ParseFilled(symmetryWords(rest[1:])); err != nil {
		return first, rest[0], nil, err
	}
	return first, rest[0], append(options, edit.Pair{Name: "first-action", Value: firstAction}, edit.Pair{Name: "then-action", Value: thenAction}), nil
}

// cutAction takes the action that may stand before a resource.
func cutAction(words []string) (action string, rest []string) {
	if slices.Contains(constraint.OrderActions, words[0]) {
		return words[0], words[1:]
	}
	return "start", words
}

// symmetryWords writes the options that may stand as a word alone in full.
func symmetryWords(words []string) []string {
	words = slices.Clone(words)
	for i, w := range words {
		switch w {
		case "symmetrical":
			words[i] = "symmetrical=true"
		case "nonsymmetrical":
			words[i] = "symmetrical=false"
		}
	}
	return words
}

// onlyTwo refuses a constraint of two resources that names a third one.
func onlyTwo(word, kind string) error {
	return console.UsageError{
		Message: fmt.Sprintf("Multiple '%s's cannot be specified.", word),
		Hint: fmt.Sprintf("Use the 'pcs constraint %s set' command if you want to create a constraint for more than two resources.",
			kind),
	}
}

func deleteOrders(ctx context.Context, c *console.Call) error {
	return c.EditCIB(ctx, func(doc *cib.Document) report.List { return constraint.DeleteOrders(doc, c.Args) })
}
