// Package viewmodel builds the cluster_status response from which pcs-web-ui renders a cluster. The inputs are the CIB,
// this node's view of the membership, and the service status that each node reports.
//
// pcs-web-ui rejects a response in which a field is missing or has the wrong type. Every field without omitempty is
// therefore always present, and no list is null. The values of secret parameters are replaced with redact.Mark.
//
// The package does no I/O. It replaces the part of pcsd that supplies data to pcs-web-ui.
package viewmodel
