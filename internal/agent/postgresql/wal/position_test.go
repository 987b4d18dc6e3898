package wal

import (
	"maps"
	"testing"
)

func TestAncestorHistories(t *testing.T) {
	const second, fifth = "1\t0/10\tfirst\n", "1\t0/10\tfirst\n\n2\t0/20\tsecond\n"
	want := map[uint32]string{2: second, 5: fifth}
	if got := AncestorHistories(fifth + "\n5\t0/30\tthird\n"); !maps.Equal(got, want) {
		t.Errorf("AncestorHistories() = %v, want %v", got, want)
	}
}
