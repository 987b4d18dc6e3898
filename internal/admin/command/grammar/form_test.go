package grammar

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"gpcs/internal/cib/edit"
)

// Arguments belong to the innermost keyword with a matching name, unless Keyword.Outer passes them to the enclosing
// form.
func TestForm(t *testing.T) {
	for args, want := range map[string]string{
		"a=1 meta b=2":                       "[{a 1}] [{b 2}] []",
		"meta b=2 box x":                     "[] [{b 2}] [x]",
		"a=1 box x meta b=2 place top":       "[{a 1}] [{b 2}] [x top]",
		"box x place top box y":              "Error: one word", // a repeated "box" continues its innermost open keyword
		"box x meta a=1 meta a=2":            "Error: duplicate option 'a' with different values '1' and '2'",
		"once a once b":                      "Error: 'once' cannot be used more than once",
		"meta":                               "[] [] []",
		"a=1 box":                            "Error: one word",
		"meta a=1 once x meta b=1 box place": "Error: one word",
	} {
		var options, meta edit.Pairs
		var box, place, once string
		form := Form{
			{Name: "box", Then: Form{
				{Read: One(&box, "one word")},
				{Name: "place", Read: One(&place, "one word")},
				{Name: "meta", Outer: true},
			}},
			{Name: "once", Once: true, Read: One(&once, "one word")},
			{Takes: "options...", Read: Pairs(&options)},
			{Name: "meta", Takes: "meta options...", Read: Pairs(&meta)},
		}
		got := ""
		if err := form.Read(strings.Fields(args)); err != nil {
			got = "Error: " + err.Error()
		} else {
			got = fmt.Sprint(options, meta, strings.Fields(box+" "+place))
		}
		if got != want {
			t.Errorf("Read(%q) = %s, want %s", args, got, want)
		}
	}
}

func TestForm_Next(t *testing.T) {
	form := Form{
		{Takes: "options..."},
		{Name: "box", Takes: "box id", Once: true, Then: Form{{Name: "beside", Takes: "resource id"}}},
		{Name: "meta", Takes: "meta options..."},
	}
	for args, want := range map[string][]string{
		"":                {"<options>", "box", "meta"},
		"a=1":             {"<options>", "box", "meta"},
		"meta a=1":        {"<meta options>", "box", "meta"},
		"box":             {"<box id>"},
		"box b":           {"meta", "beside"},
		"box b beside":    {"<resource id>"},
		"box b beside r":  {"meta", "beside"},
		"box b meta x=1 ": {"<meta options>", "meta"},
	} {
		if got := form.Next(strings.Fields(args)); !slices.Equal(got, want) {
			t.Errorf("Next(%q) = %q, want %q", args, got, want)
		}
	}
}
