package filesync

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"gpcs/internal/api"
)

func TestBatches_CoverAllDataWithinRequestLimit(t *testing.T) {
	const requestLimit = 4 << 20
	var changes []api.FileChange
	for i, size := range append([]int64{0, api.MaxFileChunk, 1, 3*api.MaxFileChunk + 5}, make([]int64, 3000)...) {
		name := fmt.Sprint("/", i, strings.Repeat("<", i%2000)) // JSON escapes that character
		e := &api.FileEntry{Path: name, Kind: api.KindFile, Size: size + int64(i), Content: "digest"}
		changes = append(changes, api.FileChange{Path: name, Old: e, New: e})
	}
	count, read := 0, map[string]int64{}
	for b := range batches(changes) {
		var size int64
		for _, p := range b.pieces {
			if p.Offset != read[p.Path] {
				t.Fatalf("a piece of %.10s begins at %d, want %d", p.Path, p.Offset, read[p.Path])
			}
			read[p.Path], size = p.Offset+p.Length, size+p.Length
		}
		request, err := json.Marshal(api.FileRequest{Changes: b.changes, Data: make([]byte, size)})
		if count += len(b.changes); err != nil || len(request) > requestLimit || size > api.MaxFileChunk {
			t.Fatalf("a request has %d bytes for %d bytes of data (%v), want at most %d", len(request), size, err, requestLimit)
		}
	}
	for _, c := range changes {
		if read[c.Path] != c.New.Size || count != len(changes) {
			t.Fatalf("read %d bytes of %.10s in %d changes, want %d in %d", read[c.Path], c.Path, count, c.New.Size, len(changes))
		}
	}
}
