// Package filelimit records the limit on open files with which this process was started.
//
// Package syscall raises the soft limit when it is initialized, and does not export the original value. Children must
// get the original, because some programs fail with a high limit. This package imports nothing and its path sorts
// before "syscall", so the language initializes it first.
package filelimit

import _ "unsafe" // for go:linkname

// Limit has the layout of struct rlimit64.
type Limit struct{ Soft, Hard uint64 }

// Original is RLIMIT_NOFILE at the start of the process. It is zero if the limit could not be read.
var Original Limit

func init() {
	const rlimitNofile = 7
	_ = prlimit(0, rlimitNofile, nil, &Original)
}

// Package syscall keeps this function available to other packages; golang.org/x/sys/unix uses it in the same way.
//
//go:linkname prlimit syscall.prlimit
func prlimit(pid, resource int, limit, old *Limit) error
