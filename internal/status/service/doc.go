// Package service answers two questions about each service: whether it is up, and whether it would survive the loss of a node.
// "pcs why", "pcs status", the web UI, the metrics, the report and the alerts all show this one verdict.
//
// The package does no I/O. Package clienttest runs the tests whose results it considers. It has no counterpart in the ClusterLabs stack.
package service
