package server

import (
	"encoding/binary"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"strings"
)

// This file finds out what a data directory contains, without starting its server.

// OIDs that are the same in all supported versions. Until a table is rewritten, its OID is also the name of its file.
const (
	lastCatalogOID = 9999
	firstUserOID   = 16384

	largeObjectsOID = 2995 // pg_largeobject_metadata; users can choose the OIDs in it
	statisticsOID   = 2840 // the TOAST table of pg_statistic, in which ANALYZE uses up OIDs
)

// hasNoUserObjects reports whether the files show no database, role, table, function or other object that was added
// after initdb. It does not see changes after the last checkpoint. Anything unreadable counts as an object.
func (d *Data) hasNoUserObjects(c Control) bool {
	if c.number("Latest checkpoint's TimeLineID") != 1 {
		return false
	}
	isUsed := false
	for _, top := range []string{"global", "base"} {
		err := fs.WalkDir(os.DirFS(d.inData(top)), ".", func(name string, e fs.DirEntry, err error) error {
			if err != nil {
				return err
			}
			oid, notNumeric := strconv.ParseUint(e.Name(), 10, 32)
			switch {
			case notNumeric != nil:
			case oid >= firstUserOID:
				isUsed = true
			case oid == largeObjectsOID:
				isUsed = isUsed || fileSize(d.inData(top, name)) > 0
			case !e.IsDir() && oid <= lastCatalogOID && oid != statisticsOID:
				isUsed = isUsed || hasUserRows(d.inData(top, name), int(c.number("Database block size")))
			}
			if isUsed {
				return fs.SkipAll
			}
			return nil
		})
		if err != nil || isUsed {
			return false
		}
	}
	return true
}

// hasUserRows reports whether a system catalog has a live or deleted row about a user's object. The first column of
// every catalog is an OID. The offsets come from the chapter "Database Page Layout" in PostgreSQL's manual.
func hasUserRows(name string, pageSize int) bool {
	const (
		lowerAt, specialAt, itemsAt = 12, 16, 24 // in a page
		headerSizeAt                = 22         // in a row
		itemSize, oidSize           = 4, 4
	)
	file, err := os.Open(name)
	if err != nil {
		return true
	}
	defer file.Close()
	order, page := binary.NativeEndian, make([]byte, max(pageSize, itemsAt))
	for {
		if _, err := io.ReadFull(file, page); err != nil {
			return err != io.EOF
		}
		lower, special := int(order.Uint16(page[lowerAt:])), int(order.Uint16(page[specialAt:]))
		if lower > pageSize || special > pageSize {
			return true
		}
		if special != 0 && special != pageSize { // the file is an index
			return false
		}
		for item := itemsAt; item+itemSize <= lower; item += itemSize {
			at, size := rowExtent(order.Uint32(page[item:]))
			if size == 0 {
				continue
			}
			if size <= headerSizeAt || at+size > pageSize {
				return true
			}
			header := int(page[at+headerSizeAt])
			if header+oidSize > size || order.Uint32(page[at+header:]) >= firstUserOID {
				return true
			}
		}
	}
}

// rowExtent decodes an item identifier. The order of its bit fields depends on the byte order.
func rowExtent(item uint32) (offset, size int) {
	low, high := int(item&0x7FFF), int(item>>17)
	if binary.NativeEndian.Uint16([]byte{1, 0}) == 1 {
		return low, high
	}
	return high, low
}

// Sizes returns the size of all databases, and the size of their unlogged tables.
func (d *Data) Sizes() (totalBytes, unloggedBytes int64) {
	for _, pattern := range []string{"base/*/*", "pg_tblspc/*/*/*/*"} {
		names, _ := fs.Glob(os.DirFS(d.DataDir), pattern) // the patterns are valid
		for _, name := range names {
			size := fileSize(d.inData(name))
			totalBytes += size
			// Only an unlogged relation has an initialization fork, and only a table's fork is empty.
			fork, err := os.Stat(d.inData(strings.TrimSuffix(name, filepath.Ext(name)) + "_init"))
			if err == nil && fork.Size() == 0 {
				unloggedBytes += size
			}
		}
	}
	return totalBytes, unloggedBytes
}
