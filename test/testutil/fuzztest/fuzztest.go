// Package fuzztest provides checks that are shared by fuzz targets.
package fuzztest

import (
	"runtime/metrics"
	"testing"
)

// A parser may allocate a fixed amount, plus an amount for each byte of its input. The fixed amount covers
// one-time initialization, and the Go runtime's allocation statistics, which count small objects a whole span at a time.
const (
	fixedAllowance   = 4 << 20
	allowancePerByte = 1 << 10
)

// LimitAllocation runs parse, and fails the test if it allocates far more memory than an input of inputSize
// bytes justifies. It detects a parser that trusts a length field, or whose memory use is quadratic.
// The count covers the whole process, so no other test may run in parallel.
func LimitAllocation(t testing.TB, inputSize int, parse func()) {
	t.Helper()
	before := allocatedBytes()
	parse()
	if used, limit := allocatedBytes()-before, uint64(fixedAllowance+allowancePerByte*inputSize); used > limit {
		t.Fatalf("allocated %d bytes for an input of %d bytes, want at most %d", used, inputSize, limit)
	}
}

func allocatedBytes() uint64 {
	sample := []metrics.Sample{{Name: "/gc/heap/allocs:bytes"}}
	metrics.Read(sample)
	return sample[0].Value.Uint64()
}
