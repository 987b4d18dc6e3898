package filediff

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"gpcs/internal/api"
)

// summary returns the summary of the root /r. A value is a digest, "left-out", "blank", or "/" and a mode for a directory.
func summary(entries map[string]string) []api.FileSummary {
	m := &api.FileManifest{Roots: []string{"/r"}}
	for _, name := range slices.Sorted(maps.Keys(entries)) {
		e := api.FileEntry{Path: "/r" + name, Kind: api.KindFile, Content: entries[name], Owner: "root", IsBlank: entries[name] == "blank"}
		if mode, isDirectory := strings.CutPrefix(e.Content, "/"); isDirectory {
			e.Kind, e.Content, e.Mode = api.KindDirectory, "", uint32(len(mode))
		} else if e.Content == "left-out" {
			e.Kind = api.KindLeftOut
		}
		m.Entries = append(m.Entries, e)
	}
	s := Summarize(m)
	s.Resource = "web"
	return []api.FileSummary{s}
}

func TestCompare_NamesFilesAndNodes(t *testing.T) {
	type entries = map[string]string
	large := func(last string) entries {
		e := entries{"": "/", "/big": "/", "/big/last": last}
		for i := range maxNodes {
			e[fmt.Sprint("/big/", i)] = "x"
		}
		return e
	}
	for _, c := range []struct {
		nodes []entries
		want  string
	}{
		{[]entries{{"": "/", "/a": "1"}, {"": "/", "/a": "1"}}, ""},
		{[]entries{{"": "/", "/a": "1"}, {"": "/", "/a": "2"}, {"": "/", "/a": "1"}}, "/r/a differs between n0, n2 and n1"},
		{[]entries{{"": "/", "/d": "/", "/d/a": "1", "/b": "1"}, {"": "/", "/d": "/x", "/b": "1"}},
			"the owner, mode or ACL of /r/d differs between n0 and n1; /r/d/a is missing on n1"},
		{[]entries{{"": "/"}, {}}, "/r is missing on n1"},
		{[]entries{{"": "/", "/m": "left-out"}, {"": "/", "/m": "/", "/m/a": "1"}}, ""},
		{[]entries{{"/a": "1", "/d/b": "1", "/c": "blank"}, {"/a": "1"}}, "/r/d/b is missing on n1"},
		{[]entries{{"/a": "1", "/b": "1"}, {"/a": "1", "/b": "blank"}}, "/r/b differs between n0 and n1"},
		{[]entries{{"/b": "1"}, {"/b": "blank"}}, "/r/b differs between n0 and n1"},
		{[]entries{{"/b": "1"}, {}}, "/r/b is missing on n1"},
		{[]entries{large("1"), large("1")}, ""},
		{[]entries{large("1"), large("2")}, "the content of /r/big differs between n0 and n1"},
	} {
		byNode, got := map[string][]api.FileSummary{}, ""
		for i, e := range c.nodes {
			byNode[fmt.Sprint("n", i)] = summary(e)
		}
		for _, d := range Compare(byNode, time.Time{}) {
			got += Describe(d, maxDetails)
		}
		if got != c.want {
			t.Errorf("Compare(%.200v) = %q, want %q", c.nodes, got, c.want)
		}
	}
}

func TestCompare_DifferenceLastsAfterGracePeriod(t *testing.T) {
	changed := time.Unix(1_790_000_000, 0)
	byNode := map[string][]api.FileSummary{"n0": summary(map[string]string{"": "1"}), "n1": summary(nil)}
	byNode["n0"][0].ChangedMS = changed.UnixMilli()
	for age, want := range map[time.Duration]bool{GracePeriod: false, GracePeriod + time.Second: true} {
		if got := Compare(byNode, changed.Add(age))[0].IsLasting; got != want {
			t.Errorf("IsLasting after %v = %v, want %v", age, got, want)
		}
	}
}

func TestCompare_GrantsCountOnlyIfAllNodesReadThem(t *testing.T) {
	node := func(acl string, hasGrants bool) []api.FileSummary {
		file := api.FileEntry{Path: "/r", Kind: api.KindFile, Content: "1", Owner: "root", ACL: acl}
		return []api.FileSummary{Summarize(&api.FileManifest{Roots: []string{"/r"}, Entries: []api.FileEntry{file}, HasGrants: hasGrants})}
	}
	const acl = "group::---,user:www-data:r--"
	for _, c := range []struct {
		acl       string
		hasGrants bool
		want      int
	}{{acl, true, 0}, {"", true, 1}, {"", false, 0}} {
		got := Compare(map[string][]api.FileSummary{"n0": node(acl, true), "n1": node(c.acl, c.hasGrants)}, time.Now())
		if len(got) != c.want {
			t.Errorf("Compare with the ACL %q and HasGrants=%v = %v, want %d differences", c.acl, c.hasGrants, got, c.want)
		}
	}
}
