package pcscorpus

import (
	"gpcs/test/testutil/recordings"
	"maps"
	"math/rand/v2"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// TestComparePCS_Variants compares gpcs and the original pcs on small variations of recorded calls. It uses only calls on
// which both already agree, because an older installed pcs is a more reliable reference for those.
func TestComparePCS_Variants(t *testing.T) {
	real := startReal(t)
	c := loadCorpus(t)
	var cases []recordings.PCSCall
	for _, v := range c.vectors {
		if (slices.Contains(v.Argv, "-f") || slices.Contains(v.Argv, "--corosync_conf")) && len(v.Files) > 0 &&
			!slices.Contains(v.Argv, "--debug") && regexp.MustCompile(*only).MatchString(v.Command) {
			cases = append(cases, v)
		}
	}
	args := argsByCommand(cases)
	baselineMatches := map[string]bool{}
	equal, total := 0, 0
	for n := range *calls {
		r := rand.New(rand.NewPCG(*seed, uint64(n)))
		v := cases[r.IntN(len(cases))]
		matches, known := baselineMatches[v.ID]
		if !known {
			matches = c.compareVariant(t, real, v, v.Argv) == ""
			baselineMatches[v.ID] = matches
		}
		if !matches {
			continue
		}
		argv := variant(r, v, c, args)
		total++
		if why := c.compareVariant(t, real, v, argv); why != "" {
			t.Logf("%s %q\n%s", v.ID, argv, why)
			continue
		}
		equal++
	}
	t.Logf("%d of %d variants match", equal, total)
}

// compareVariant runs argv with both programs on the input files of a recorded call, and returns the differences.
func (c *corpus) compareVariant(t *testing.T, real *realPCS, v recordings.PCSCall, argv []string) string {
	t.Helper()
	file := "cib.xml"
	if _, isCIB := v.Files[file]; !isCIB {
		file = slices.Sorted(maps.Keys(v.Files))[0]
	}
	theirs, ours := runBoth(t, real, file, func() (string, []string) { return createWorkDir(t, c, v, argv, real.sameRelease) })
	why, _ := real.differ(c.blobs[v.Files[file]], theirs, ours, 0)
	return why
}

// argsByCommand returns the distinct arguments of the recorded calls of each command.
func argsByCommand(cases []recordings.PCSCall) map[string][]string {
	args := map[string][]string{}
	for _, v := range cases {
		for _, w := range v.Argv {
			if !strings.Contains(w, "{W}") && w != "-f" && w != "--corosync_conf" && !slices.Contains(args[v.Command], w) {
				args[v.Command] = append(args[v.Command], w)
			}
		}
	}
	return args
}

// variant changes one or two of the arguments that follow the subcommand in a recorded call.
func variant(r *rand.Rand, v recordings.PCSCall, c *corpus, args map[string][]string) []string {
	head, rest := cutFiles(v.Argv)
	var ids []string
	for name, sha := range v.Files {
		if filepath.Ext(name) == ".xml" {
			ids = append(ids, poolsOf(c.blobs[sha])["any"]...)
		}
	}
	slices.Sort(ids)
	pick := func(list []string) string {
		if len(list) == 0 {
			return "x"
		}
		return list[r.IntN(len(list))]
	}
	least := min(len(strings.Fields(v.Command)), len(rest))
	for range 1 + r.IntN(2) {
		rest = slices.Clone(rest)
		if len(rest) == least {
			rest = append(rest, pick(args[v.Command]))
			continue
		}
		i, j := least+r.IntN(len(rest)-least), least+r.IntN(len(rest)-least)
		switch r.IntN(10) {
		case 0:
			rest = slices.Delete(rest, i, i+1)
		case 1:
			rest = slices.Insert(rest, j, rest[i])
		case 2:
			rest[i], rest[j] = rest[j], rest[i]
		case 3, 4, 5:
			rest[i] = pick(args[v.Command])
		case 6:
			rest[i] = pick(ids)
		case 7:
			rest = append(rest, pick(args[v.Command]))
		case 8:
			rest = append(rest, strayOptions[r.IntN(len(strayOptions))])
		case 9:
			if before, _, ok := strings.Cut(rest[i], "="); ok {
				rest[i] = before + "=" + []string{"", "x", "1", "true", "INFINITY", "10s"}[r.IntN(6)]
			}
		}
	}
	return append(head, rest...)
}
