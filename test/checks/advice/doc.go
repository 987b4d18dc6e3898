// Package advice judges "pcs doctor" and "pcs why" from the outside. Its tests run the printed command lines through a
// shell and the CLI, and compare plain XML and the scheduler's results, so they share none of the assumptions of the
// code that proposes and tries the fixes.
package advice
