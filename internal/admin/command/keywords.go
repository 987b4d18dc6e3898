package command

import (
	"context"
	"slices"
	"strings"

	"gpcs/internal/admin/command/grammar"
)

// Keyword is an argument of the form NAME=VALUE.
type Keyword struct {
	Name  string
	Field *string
}

// KeywordArgs returns the term for the remaining arguments, which must be among keywords. Each of them is optional.
func KeywordArgs(keywords ...Keyword) Term {
	return Irregular(0, func(_ context.Context, in *Input) error {
		if at := slices.IndexFunc(in.Args, func(arg string) bool { return !strings.Contains(arg, "=") }); at >= 0 {
			var forms []string
			for _, k := range keywords {
				forms = append(forms, k.Name+"="+in.Args[at])
			}
			return grammar.Fail("'%s' is not a valid argument. Did you mean %s?", in.Args[at], strings.Join(forms, " or "))
		}
		pairs, err := grammar.ParsePairs(in.Args)
		for _, p := range pairs {
			at := slices.IndexFunc(keywords, func(k Keyword) bool { return k.Name == p.Name })
			if at < 0 || p.Value == "" {
				return grammar.Fail("'%s=%s' is not a valid argument. See the command's help", p.Name, p.Value)
			}
			*keywords[at].Field = p.Value
		}
		return err
	}, func(l Line) Line {
		for _, k := range keywords {
			l = l.Pair(k.Name, *k.Field)
		}
		return l
	})
}
