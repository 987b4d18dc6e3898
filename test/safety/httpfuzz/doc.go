// Package httpfuzz fuzzes the paths, cookies, forms and JSON bodies that gpcsd's HTTP handler parses.
// It calls the handler directly, with a fake cluster and a temporary root directory.
package httpfuzz
