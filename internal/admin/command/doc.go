// Package command is the registry and the framework of the commands that the CLI and the APIs share.
//
// Each operation has one request type and one method that runs it. A [Descriptor] next to the type declares the
// command's syntax, help and API parameters. The CLI parses its arguments into the request. gpcsd decodes JSON or a
// form into the same request and sends it to a worker process as a [Job]. An operation reaches the cluster only through
// [Env], so the same code changes a running cluster, edits a CIB file or computes a preview.
//
// The commands are in one package per subject, such as resourcecmd and clustercmd. Those packages import this one, and
// package all links them into a program. Only the requests that apply to other requests are declared here: a [Batch],
// and the confirmation of a change.
//
// Packages such as admin/resource and admin/constraint implement the individual CIB edits. The commands add the steps
// around an edit. This package has the steps that several subjects share, such as reading agent metadata, predicting
// the effect of an edit and waiting for the cluster.
package command
