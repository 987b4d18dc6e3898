// Package reference generates the pages in docs/reference from the tables in the code. The introductions, and the
// descriptions that the code does not contain, are in templates/. To regenerate the pages, run:
//
//	go test ./test/checks/docs/reference -update
package reference
