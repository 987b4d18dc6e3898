package store

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"gpcs/internal/base/atomicfile"
	"gpcs/internal/history"
)

// recordFile returns the path of the file to which a day's records are appended, and how many bytes the file can take
// until it is full. That is the day's last file, or a new file if the last one is full or compressed.
func (b *Writer) recordFile(day string) (name string, room int64, err error) {
	files, err := b.files()
	if err != nil { // without the list, the name of an earlier file could be used again
		return "", 0, err
	}
	last, lastName := -1, ""
	for _, name := range files {
		if strings.HasPrefix(name, day) {
			lastName = filepath.Join(b.dir, name)
			_, _ = fmt.Sscanf(strings.TrimPrefix(name, day+"-"), "%d", &last)
		}
	}
	if info, err := os.Stat(lastName); err == nil && info.Size() < b.fileLimit() {
		return lastName, b.fileLimit() - info.Size(), nil
	}
	return filepath.Join(b.dir, fmt.Sprintf("%s-%d%s", day, last+1, recordSuffix)), b.fileLimit(), nil
}

// fileLimit returns the size at which a new record file is started. cleanUp removes whole files, so a file must be much
// smaller than the size limit. Otherwise the newest records would be removed together with the oldest.
func (b *Writer) fileLimit() int64 {
	const minFileBytes = 16 << 10
	return min(maxFileBytes, max(minFileBytes, cmp.Or(b.lastLimitBytes, b.limit.Bytes)/4))
}

// appendToFile appends data to a file. If the write fails, it truncates the file to its previous size.
func (b *Writer) appendToFile(name string, data []byte) error {
	if err := b.makeDir(""); err != nil {
		return err
	}
	f, err := os.OpenFile(name, os.O_RDWR|os.O_CREATE|os.O_APPEND, 0o600)
	if err != nil {
		return err
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil {
		return err
	}
	if last := make([]byte, 1); info.Size() > 0 {
		if _, err := f.ReadAt(last, info.Size()-1); err == nil && last[0] != '\n' {
			data = append([]byte{'\n'}, data...) // a crash left an incomplete line
		}
	}
	if _, err := f.Write(data); err != nil {
		return errors.Join(err, f.Truncate(info.Size()))
	}
	b.markDirty(name)
	return nil
}

// makeDir creates the history directory or one of its subdirectories. Only the owner has access, because the saved CIBs
// contain secrets.
func (b *Writer) makeDir(name string) error {
	if err := os.MkdirAll(filepath.Dir(b.dir), 0o755); err != nil {
		return err
	}
	return os.MkdirAll(filepath.Join(b.dir, name), 0o700)
}

// writeCIBs writes the CIBs of the entries. It ignores errors, so a CIB that cannot be written is simply missing from
// Snapshots.
func (b *Writer) writeCIBs(list ...entry) {
	if b.diskNearlyFull() {
		return
	}
	var batch []encodedCIB
	for _, e := range list {
		p := encodedCIB{Snapshot: e.snapshot()}
		switch {
		case e.imported:
			p.text = e.doc.Bytes()
			b.writeCIBFile(p)
		case p.key() != b.lastKey:
			b.lastKey, p.text = p.key(), e.doc.Bytes()
			batch = append(batch, p)
		}
	}
	b.writeCIBFile(batch...)
}

// writeCIBFile writes CIBs to one file. It uses a bundle if there is more than one CIB.
func (b *Writer) writeCIBFile(list ...encodedCIB) {
	if len(list) == 0 || b.makeDir(cibDir) != nil {
		return
	}
	name, data := list[0].fileName(), []byte(nil)
	if len(list) > 1 {
		name, data = b.encodeBundle(list)
	} else {
		var text bytes.Buffer
		b.compress(&text, list[0].text)
		data = text.Bytes()
	}
	name = filepath.Join(b.dir, cibDir, name)
	if err := os.WriteFile(name+".new", data, 0o600); err != nil || os.Rename(name+".new", name) != nil {
		_ = os.Remove(name + ".new")
	}
	b.markDirty(name)
	b.written += max(int64(len(data)), diskBlock)
}

// cleanUp compresses all record files except today's last one, and removes the files that exceed the size or age limit.
func (b *Writer) cleanUp(now time.Time) {
	b.written = 0
	files, _ := b.files()
	if len(b.unchecked) == 0 {
		b.unchecked = files
	}
	today := dayOf(now.UnixMilli())
	for i, name := range files {
		full := filepath.Join(b.dir, name)
		finished := !strings.HasPrefix(name, today) || slices.ContainsFunc(files[i+1:], func(n string) bool { return strings.HasPrefix(n, today) })
		if !finished {
			continue
		}
		if data, err := os.ReadFile(full); err == nil {
			compressFile(full, data)
		}
	}
	kept, used := b.storedFiles(), int64(0)
	for _, k := range kept {
		used += k.Bytes
	}
	limit := b.effectiveLimit(used)
	b.lastLimitBytes = limit.Bytes
	if b.thinRecords(kept, history.ExcessBytes(kept, limit)) {
		kept = b.storedFiles()
	}
	for _, k := range history.FilesToDrop(kept, limit, now) {
		_ = os.Remove(filepath.Join(b.dir, k.Name)) // the next cleanUp retries
	}
}

// compressFile replaces an uncompressed record file with a compressed and indexed one.
func compressFile(name string, data []byte) {
	if atomicfile.Write(name+gzipSuffix, compressIndexed(data), 0o600) == nil {
		_ = os.Remove(name) // if this fails, both files exist, which is harmless
	}
}

// indexBudget is how much of each second the writer may spend on indexing the files of older releases.
const indexBudget = 400 * time.Millisecond

// addIndexes rewrites files that were compressed without an index, newest first. It examines each file in b.unchecked
// once, and returns when indexBudget is used up.
func (b *Writer) addIndexes() {
	var reader indexReader
	for start := time.Now(); len(b.unchecked) > 0 && time.Since(start) < indexBudget && !b.diskNearlyFull(); {
		last := len(b.unchecked) - 1
		name := filepath.Join(b.dir, b.unchecked[last]+gzipSuffix)
		b.unchecked = b.unchecked[:last]
		if _, err := reader.read(name); !errors.Is(err, errNoIndex) {
			continue
		}
		before, statErr := os.Stat(name)
		text, err := readCompressed(name)
		if statErr != nil || err != nil || len(text) >= maxTextBytes {
			continue // a damaged file stays as it is
		}
		data := compressIndexed(text)
		// Do not overwrite a file that was replaced or removed in the meantime.
		if now, err := os.Stat(name); err == nil && os.SameFile(before, now) && atomicfile.Write(name, data, 0o600) == nil {
			b.written += max(0, int64(len(data))-before.Size())
		}
	}
}

// storedFiles lists all files of the store with their sizes and dates.
func (b *Writer) storedFiles() []history.StoredFile {
	var list []history.StoredFile
	for _, dir := range []string{"", cibDir} {
		entries, _ := os.ReadDir(filepath.Join(b.dir, dir))
		for _, e := range entries {
			info, err := e.Info()
			if err != nil || e.IsDir() || e.Name() == openMarker {
				continue
			}
			k := history.StoredFile{Name: filepath.Join(dir, e.Name()), Bytes: info.Size(), Document: dir != "", Day: info.ModTime()}
			stem, _, _ := strings.Cut(e.Name(), "_")
			if k.Document {
				k.Bytes = max(k.Bytes, diskBlock)
			}
			if ms, err := strconv.ParseInt(stem, 10, 64); err == nil && dir != "" {
				k.Day = time.UnixMilli(ms)
			} else if day, err := time.Parse(DayFormat, e.Name()[:min(len(DayFormat), len(e.Name()))]); err == nil {
				k.Day = day
			}
			list = append(list, k)
		}
	}
	markStatusSnapshots(list)
	return list
}
