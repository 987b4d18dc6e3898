// Package strict parses the values of gpcs's own settings: durations, counts, booleans and choices. The CLI, the YAML
// file, the APIs and the code that uses a setting all call it, so that a value means the same everywhere. A value is
// either used as written or refused. The package does no I/O.
//
// Settings that Pacemaker defines keep Pacemaker's more lenient parser, which is in package cib/value.
package strict
