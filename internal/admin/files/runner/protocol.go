// Package runner starts the worker processes that access the files of resources for gpcsd. A disk that hangs then blocks only a worker,
// and the files of a database are accessed as its user.
package runner

import (
	"gpcs/internal/admin/files"
	"gpcs/internal/api"
)

// WorkerFlag is the only argument of gpcs as a worker. The worker reads a Job from its standard input, and prints a Result.
const WorkerFlag = "--files-worker"

// Progress is the byte that a worker writes to its standard error while it works on a request. See StallTimeout.
const Progress = "\x00"

// Job is either a request for the only set, or the order to summarize all sets.
type Job struct {
	Sets    []files.Set
	Request *api.FileRequest
	// Stamps has, by resource, the stamp of the summary that the caller already has.
	Stamps map[string]string
}

// Result is the outcome of a Job.
type Result struct {
	Error     string
	Response  api.FileResponse
	Summaries []Summary // in the order of Job.Sets
}

// Summary is the summary of one set.
type Summary struct {
	api.FileSummary
	// Stamp changes with the files. If IsUnchanged is true, it equals the stamp in Job.Stamps, and FileSummary is empty.
	Stamp       string
	IsUnchanged bool
}
