package tcp

import "testing"

// The holder of a virtual IP lists its connections once a second. Without connections, the cost is the kernel's walk
// through its hash table.
func BenchmarkList_Idle(b *testing.B) {
	for b.Loop() {
		if _, _, err := List(ownAddress(0)); err != nil {
			b.Fatal(err)
		}
	}
}
