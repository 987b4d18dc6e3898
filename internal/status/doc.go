// Package status formats the status of a cluster as text, XML or JSON. All formats are produced from one View, which is
// built from the CIB and from the local node's information about its peers. The package provides the output of crm_mon,
// the pcs status commands and the read-only options of corosync-quorumtool.
//
// The package is pure: the current time is an argument, and there is no network access. Package cib/model derives the
// state of resources from their operation history, and package status only formats it. Package status/decisions explains
// why resources are in that state.
package status
