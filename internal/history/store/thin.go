package store

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strings"

	"gpcs/internal/history"
)

// thinRecords removes repeated failures from the compressed record files, oldest first, until it has freed the given number of
// bytes. It reports whether it has changed a file. A file that needs no thinning is read only once.
func (b *Writer) thinRecords(files []history.StoredFile, bytes int64) (hasChanged bool) {
	for _, f := range files {
		if bytes <= 0 || f.Document || !strings.HasSuffix(f.Name, gzipSuffix) || b.examined[f.Name] {
			continue
		}
		b.examined[f.Name] = true
		name := filepath.Join(b.dir, f.Name)
		text, err := readCompressed(name)
		if err != nil || len(text) >= maxTextBytes {
			continue
		}
		records, gaps := parse(text)
		kept, gap := history.WithoutRepeatedFailures(records)
		if gap.Lost == 0 {
			continue
		}
		text = nil
		for _, g := range append(gaps, gap) {
			line, _ := json.Marshal(gapLine{&g}) // numbers and strings can always be encoded
			text = append(append(text, line...), '\n')
		}
		for i := range kept {
			text = append(text, kept[i].Line()...)
		}
		compressFile(strings.TrimSuffix(name, gzipSuffix), text)
		if info, err := os.Stat(name); err == nil {
			bytes, hasChanged = bytes-f.Bytes+info.Size(), true
		}
	}
	return hasChanged
}

// markStatusSnapshots sets StatusOnly for each file whose only CIB has the configuration of the file before it. The last CIB
// before a change is not marked, because an undo needs it. The files must be in the order of their names.
func markStatusSnapshots(files []history.StoredFile) {
	previous, previousIndex := "", 0
	for i, f := range files {
		if !f.Document {
			continue
		}
		configuration := ""
		if parts := strings.Split(filepath.Base(f.Name), "_"); len(parts) == 3 && !strings.HasSuffix(f.Name, bundleSuffix) {
			configuration = parts[1][:strings.LastIndexByte(parts[1], '.')+1] + parts[2]
			// The CIB that a change has produced may sort after a status update of the same millisecond.
			files[i].StatusOnly = configuration == previous && !strings.HasSuffix(parts[1], ".0")
		}
		if configuration != previous {
			files[previousIndex].StatusOnly = false
		}
		previous, previousIndex = configuration, i
	}
}
