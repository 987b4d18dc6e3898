// Package value parses the values of CIB attributes as Pacemaker does: booleans, numbers, scores, time intervals,
// dates, durations and periods. It does no I/O.
//
// pcs accepts fewer formats from users. Those checks are in packages cib/edit and admin. Package cib/strict parses
// gpcs's own settings. Score arithmetic is in cib/model.
package value
