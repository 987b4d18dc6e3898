package cib

import (
	"fmt"
	"runtime"
	"testing"
	"weak"
)

// A Document must not keep its predecessors from being garbage collected.
func TestApply_EarlierDocumentsAreReleased(t *testing.T) {
	doc := New("pacemaker-3.9", "3.16.1")
	var earlier []weak.Pointer[Element]
	for n := range 20 {
		earlier = append(earlier, weak.Make(doc.Root()))
		next, err := ApplyBatch(doc, Batch{Ops: []Op{ModifyStatus(NewElement("node_state", "id", "1", fmt.Sprintf("attribute%d", n), "1"))}}, "")
		if err != nil {
			t.Fatal(err)
		}
		doc = next
	}
	checkCollected(t, earlier)
	runtime.KeepAlive(doc)
}

// checkCollected checks that the root elements of earlier Documents have been garbage collected.
func checkCollected(t *testing.T, earlier []weak.Pointer[Element]) {
	t.Helper()
	runtime.GC()
	alive := 0
	for _, e := range earlier {
		if e.Value() != nil {
			alive++
		}
	}
	if alive > 1 { // the most recent Document may still be referenced from the stack
		t.Errorf("%d of %d earlier documents were not garbage collected", alive, len(earlier))
	}
}
