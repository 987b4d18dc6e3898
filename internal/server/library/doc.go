// Package library implements the named commands of pcsd's API v1 and v2, and the forms of pcs-web-ui. The native "do"
// and "plan" endpoints accept the same commands. Package command lists them. This package decodes a call,
// checks the caller's permission, limits concurrency and runs the request in a worker process. It does not handle HTTP.
package library
