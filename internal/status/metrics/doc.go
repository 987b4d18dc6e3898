// Package metrics converts a node's view of its cluster to the Prometheus text format. It replaces ha_cluster_exporter
// and exports the same metric names and labels, so that existing dashboards and alerts keep working. Metrics that are
// specific to gpcs have the prefix gpcs_. docs/reference/metrics.md lists all metrics.
//
// The package is pure. Package server collects the input and serves the text.
package metrics
