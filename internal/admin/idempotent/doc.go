// Package idempotent implements --if-not-exists: it decides whether a CIB already has what a command would create.
package idempotent
