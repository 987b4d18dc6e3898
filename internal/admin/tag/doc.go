// Package tag edits and prints tags, which are named sets of resources.
package tag
