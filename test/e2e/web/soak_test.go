package web

import (
	"errors"
	"flag"
	"fmt"
	"maps"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"gpcs/test/testutil/tier"

	"github.com/chromedp/chromedp"
	"github.com/google/go-cmp/cmp"
)

var (
	changes = flag.Int("changes", 12, "number of random changes and node failures in the soak test")
	seed    = flag.Uint64("seed", 1, "random seed of the soak test")
)

// After many random changes, a tab that stayed open shows the same content as a new tab, and its table agrees with
// "pcs status".
func TestSoak_OpenTabStaysCurrent(t *testing.T) {
	tier.Full(t)
	s := adminSession(t, "node1")
	sh(t, "node1", "for i in 1 2 3 4; do pcs resource create r$i ocf:heartbeat:Dummy; done")
	defer func() {
		sh(t, "node1", "for i in 1 2 3 4; do pcs resource delete r$i; done; pcs node unstandby --all; pcs node unmaintenance --all")
		awaitSettled(t)
	}()
	random := rand.New(rand.NewPCG(*seed, 0))
	pick := func(words ...string) string { return words[random.IntN(len(words))] }
	off, boot := "", func() {}
	for i := range *changes {
		r, node := pick("r1", "r2", "r3", "r4"), pick("node2", "node3")
		do := pick("disable", "enable", "standby", "unstandby", "move", "clear", "maintenance", "unmaintenance", "recreate", "fail", "power", "power", "daemon")
		t.Logf("%3d %s %s %s", i+1, do, r, node)
		switch do {
		case "disable", "enable", "clear":
			_, _ = fixture.Sh("node1", "pcs resource "+do+" "+r)
		case "standby", "unstandby", "maintenance", "unmaintenance":
			_, _ = fixture.Sh("node1", "pcs node "+do+" "+node)
		case "move":
			_, _ = fixture.Sh("node1", "pcs resource ban "+r+" "+node)
		case "recreate":
			_, _ = fixture.Sh("node1", "pcs resource delete "+r+"; pcs resource create "+r+" ocf:heartbeat:Dummy")
		case "fail":
			_, _ = fixture.Sh("node1", "crm_resource --fail -r "+r+" -N "+node)
		case "daemon":
			_, _ = fixture.Sh(node, "kill -9 $(pidof gpcsd)")
		case "power":
			if boot(); off != "" {
				off = ""
			} else {
				off = node
				boot = kill(t, node)
			}
		}
		time.Sleep(time.Duration(random.IntN(700)) * time.Millisecond) // random spacing between the changes, not a wait for an event
	}
	boot()
	awaitSettled(t)
	fresh := adminSession(t, "node1")
	s.must(s.await(func() error {
		now, err := statusOn("node1")
		if err != nil {
			return err
		}
		old, err := s.Matrix()
		if err == nil {
			err = now.compareMatrix(old)
		}
		if err != nil {
			return err
		}
		return errors.Join(err, compareTabs(s, fresh))
	}))
}

// compareTabs returns an error if two tabs show different text, ignoring times and event IDs.
func compareTabs(old, fresh session) error {
	const shown = `["header", "main"].map((part) => document.querySelector(part).innerText).join("\n")`
	left, err := query(old.Tab, chromedp.Evaluate[string](shown))
	opened, freshErr := query(fresh.Tab, chromedp.Evaluate[string](shown))
	if diff := cmp.Diff(strings.Split(normalize(opened), "\n"), strings.Split(normalize(left), "\n")); err == nil && freshErr == nil && diff != "" {
		return fmt.Errorf("the tab that stayed open differs from a new tab:\n%s", diff)
	}
	return errors.Join(err, freshErr)
}

// compareMatrix returns an error that describes the first difference between the overview table and s.
func (s status) compareMatrix(page map[string]map[string]string) error {
	want, failed := map[string]map[string]string{}, map[string]bool{}
	var add func(r resource, id string)
	add = func(r resource, id string) {
		if want[id] == nil {
			want[id] = map[string]string{}
		}
		failed[id] = failed[id] || r.Failed
		for _, node := range r.Nodes {
			if r.Kind == "primitive" {
				want[id][node] = map[string]string{"Promoted": "Promoted", "Unpromoted": "Unpromoted"}[r.Role]
			}
		}
		for _, child := range r.Children {
			if r.Kind == "group" {
				add(child, child.ID)
			}
			add(child, id)
		}
	}
	for _, r := range s.Resources {
		add(r, r.ID)
	}
	for id, nodes := range want {
		for _, node := range s.Nodes {
			is, active := nodes[node.Name]
			if is == "" && active {
				is = "Started"
			}
			shown := page[id][node.Name]
			if failed[id] && active && shown == "Failed" {
				continue // pcs status does not show on which of its active nodes the resource failed
			}
			if shows := slices.Contains([]string{"Started", "Promoted", "Unpromoted"}, shown); shows != active || active && shown != is {
				return fmt.Errorf("%s on %s: the UI shows %q, pcs status has %q", id, node.Name, shown, is)
			}
		}
	}
	if rows, resources := slices.Sorted(maps.Keys(page)), slices.Sorted(maps.Keys(want)); strings.Join(rows, " ") != strings.Join(resources, " ") {
		return fmt.Errorf("the UI lists %v, pcs status has %v", rows, resources)
	}
	return nil
}

// normalize replaces times and event IDs with placeholders.
func normalize(text string) string {
	for pattern, with := range map[string]string{`\d\d:\d\d:\d\d`: "TIME", `\d+ (s|min) ago`: "AGO", `\bc\d+\b`: "cN",
		`\bv\d+\b`: "vN", `\bt[0-9a-f]{4}\.[0-9.]+`: "tN"} {
		text = regexp.MustCompile(pattern).ReplaceAllString(text, with)
	}
	return text
}
