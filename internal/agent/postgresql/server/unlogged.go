package server

import (
	"bytes"
	"io/fs"
	"os"
	"slices"
	"strings"
)

// This file has what a primary needs to start again without a recovery, which would empty its unlogged tables.

// HasUnloggedData reports whether a recovery would change an unlogged table or sequence of the stopped server. A
// recovery replaces each of them with its initialization fork.
func (d *Data) HasUnloggedData() bool {
	isChanged := func(fork string) bool {
		fork, main := d.inData(fork), d.inData(strings.TrimSuffix(fork, "_init"))
		if fileSize(main) != fileSize(fork) {
			return true
		}
		initial, _ := os.ReadFile(fork) // it has a few pages; an unreadable file counts as empty
		current, _ := os.ReadFile(main)
		return !bytes.Equal(initial, current)
	}
	return slices.ContainsFunc([]string{"base/*/*_init", "pg_tblspc/*/*/*/*_init"}, func(pattern string) bool {
		forks, _ := fs.Glob(os.DirFS(d.DataDir), pattern) // the patterns are valid
		return slices.ContainsFunc(forks, isChanged)
	})
}
