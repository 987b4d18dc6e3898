package crmcib

import (
	"context"
	"fmt"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/rule"
	"gpcs/internal/cib/rule/syntax"
	"gpcs/internal/cib/value"
	"gpcs/internal/cli/tools/tool"
)

const crmRuleOptions = `
check|c         Check whether the rules are in effect.
xml-text|X=XML  Use this text as the CIB. With '-', read standard input.
date|d=DATE     Evaluate the rules at this time instead of now.
rule|r=ID       The rule to check. This option can be repeated.
`

// crmRule implements crm_rule(8), which checks whether rules in the CIB are in effect.
func crmRule(ctx context.Context, t *tool.Invocation) int {
	a, code, done := t.Start(crmRuleOptions)
	switch {
	case done:
		return code
	case !a.HasOption("check"):
		return a.End(tool.ExitUsage, "No mode operation given")
	case !a.HasOption("rule"):
		return a.End(tool.ExitUsage, "--check requires use of --rule=")
	}
	now := t.Clock()
	if text, ok := a.Option("date"); ok {
		if now, ok = value.Date(text, now); !ok {
			return a.End(tool.ExitDataError, "Invalid date specified: '%s'", text)
		}
	}
	doc, code := ruleCIB(ctx, a)
	if doc == nil {
		return code
	}
	for _, w := range a.Options {
		if w.Name != "rule" {
			continue
		}
		if rc := checkRule(a, doc, w.Value, now); rc != tool.ExitOK {
			code = rc
		}
	}
	return a.End(code, "")
}

// ruleCIB returns the CIB in which to look up rules. On failure, it prints the error and returns nil and the exit
// status.
func ruleCIB(ctx context.Context, a *tool.Buffered) (*cib.Document, int) {
	text, given := a.Option("xml-text")
	if !given {
		doc, err := a.LoadCIB(ctx)
		if err != nil {
			return nil, a.CIBError(err)
		}
		return doc, tool.ExitOK
	}
	from := "input string: " + text
	if text == "-" {
		from = "input from STDIN"
		data, err := a.ReadInput("-")
		if err != nil {
			return nil, a.End(tool.ExitNoInput, "Couldn't read %s: %v", from, err)
		}
		text = string(data)
	}
	doc, err := cib.Parse([]byte(text))
	if err != nil {
		return nil, a.End(tool.ExitDataError, "Couldn't parse %s", from)
	}
	return doc, tool.ExitOK
}

func checkRule(a *tool.Buffered, doc *cib.Document, id string, now time.Time) int {
	check := syntax.Evaluate(doc, id, now)
	code := tool.ExitOK
	switch check.Effect {
	case rule.Unknown:
		if code = tool.ExitUnimplemented; check.Missing {
			code = tool.ExitNoSuch
		}
		a.AddError("Could not determine whether rule %s is in effect: %s", id, check.Why)
	case rule.Expired:
		code = tool.ExitExpired
		a.Put(nil, "Rule %s is expired\n", id)
	case rule.NotYet:
		code = tool.ExitNotYet
		a.Put(nil, "Rule %s has not yet taken effect\n", id)
	default:
		verdict := "is still in effect"
		if check.Spec {
			verdict = "satisfies conditions"
		}
		a.Put(nil, "Rule %s %s\n", id, verdict)
	}
	if a.XML {
		a.Put(cib.NewElement("rule-check", "rule-id", id, "rc", fmt.Sprint(code)), "")
	}
	return code
}
