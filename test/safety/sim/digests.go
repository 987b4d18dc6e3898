package main

import (
	"bufio"
	"crypto/sha256"
	"fmt"
	"io"
	"sync"

	"gpcs/test/safety/simulator"
)

// printDigests runs count histories in parallel, and prints a line for each with its kind, its seed and the digest of its
// trace. The order of the lines does not depend on the number of workers.
func printDigests(out io.Writer, next func() simulator.Options, count uint64, workers int) {
	lines := make([]string, count)
	var group sync.WaitGroup
	busy := make(chan struct{}, workers)
	for i := range lines {
		opt := next()
		busy <- struct{}{}
		group.Go(func() {
			lines[i] = fmt.Sprintf("%s %d %x", opt.Kind(), opt.Seed, traceDigest(opt))
			<-busy
		})
	}
	group.Wait()
	for _, line := range lines {
		fmt.Fprintln(out, line)
	}
}

// traceDigest returns the SHA-256 digest of the verbose trace of a history.
func traceDigest(opt simulator.Options) []byte {
	hash := sha256.New()
	trace := bufio.NewWriter(hash)
	opt.Trace, opt.Verbose = trace, true
	_, _ = simulator.Run(opt) // a violation is part of the trace
	_ = trace.Flush()         // a hash never fails
	return hash.Sum(nil)
}
