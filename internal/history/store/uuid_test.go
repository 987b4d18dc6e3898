package store

import (
	"fmt"
	"os"
	"testing"
	"time"

	"gpcs/internal/base/paths"
	"gpcs/internal/cib"
	"gpcs/internal/history"
)

func TestUnusedUUID_SkipsPrefixOfEarlierDC(t *testing.T) {
	root := paths.Root(t.TempDir())
	r := history.Record{ID: "t5b1e.1", At: 1795420800000, Kind: history.Transition}
	if err := os.MkdirAll(Dir(root), 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(Dir(root)+"/2026-11-23.jsonl", r.Line(), 0o600); err != nil {
		t.Fatal(err)
	}
	candidates := []string{"5b1effff-0", "77aa0000-0", "88bb0000-0"}
	next := func() string { uuid := candidates[0]; candidates = candidates[1:]; return uuid }
	if got := OpenArchive(root).UnusedUUID(next, time.Minute); got != "77aa0000-0" {
		t.Errorf("UnusedUUID = %q, want 77aa0000-0", got)
	}
}

func TestUUIDsOfNode_NodesNeverShareTransitionIDs(t *testing.T) {
	const nodes = 32
	owners := map[string]int{}
	for node := range nodes {
		next := 0 // every node gets the same sequence of UUIDs
		pick := UUIDsOfNode(func() string { next++; return fmt.Sprintf("%04x0000-0", next) }, node, nodes)
		for range 10 {
			id := cib.TransitionID(pick(), 1)
			if other, used := owners[id]; used {
				t.Fatalf("nodes %d and %d both have the ID %s", other, node, id)
			}
			owners[id] = node
		}
	}
}
