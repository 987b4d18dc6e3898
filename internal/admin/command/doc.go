// Package command is the typed command layer that the CLI and the APIs share.
//
// Each operation has one request type and one method that runs it. A [Descriptor] next to the type declares the
// command's syntax, help and API parameters. The CLI parses its arguments into the request. gpcsd decodes JSON or a
// form into the same request and sends it to a worker process as a [Job]. An operation reaches the cluster only through
// [Env], so the same code changes a running cluster, edits a CIB file or computes a preview.
//
// Packages such as admin/resource and admin/constraint implement the individual CIB edits. This package adds the steps
// around an edit: reading agent metadata, waiting for the cluster, and operations that write several times or involve
// several nodes.
package command
