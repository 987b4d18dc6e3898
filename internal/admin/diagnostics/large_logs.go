package diagnostics

import (
	"bytes"
	"iter"
	"slices"

	"gpcs/internal/base/lazyregexp"
	"gpcs/internal/cib/redact"
)

// partSize is the minimum size of the parts in which a log is masked. Masking makes several copies of its input.
const partSize = 256 << 10

// entryStart matches the line break before a line that begins with an ISO or syslog time stamp.
var entryStart = lazyregexp.Of(`\n(?:time=|\[)?(?:\d{4}-\d\d-\d\d[T ]|[A-Z][a-z]{2} [ \d]\d )\d\d:\d\d:\d\d`)

// logParts splits a large log between its entries, so that a secret of several lines stays in one part.
func logParts(text []byte) iter.Seq[[]byte] {
	return func(yield func([]byte) bool) {
		for rest := text; len(rest) > 0; {
			end := len(rest)
			if end > partSize {
				if m := entryStart().FindIndex(rest[partSize:]); m != nil {
					end = partSize + m[0] + 1
				}
			}
			if !yield(rest[:end]) {
				return
			}
			rest = rest[end:]
		}
	}
}

// hideInPlace returns text with its secrets masked. It may overwrite text.
func hideInPlace(secrets *redact.Secrets, text []byte) []byte {
	if len(text) <= partSize {
		return secrets.Hide(text)
	}
	// pending holds the output that would overwrite unread input, because a mask can be longer than its secret.
	var pending []byte
	read, written := 0, 0
	for part := range logParts(text) {
		pending, read = append(pending, secrets.Hide(part)...), read+len(part)
		n := copy(text[written:read], pending)
		pending, written = slices.Delete(pending, 0, n), written+n
	}
	return append(text[:written], pending...)
}

// tailWriter keeps the end of a command's output.
type tailWriter struct {
	limit  int
	blocks [][]byte
	size   int
	isCut  bool
}

func (w *tailWriter) Write(data []byte) (int, error) {
	w.blocks, w.size = append(w.blocks, bytes.Clone(data)), w.size+len(data)
	for w.size > w.limit && len(w.blocks) > 1 {
		w.size -= len(w.blocks[0])
		w.blocks[0], w.blocks, w.isCut = nil, w.blocks[1:], true
	}
	return len(data), nil
}

// lines returns the whole lines that were kept. A secret in a part of a line might not be recognized.
func (w *tailWriter) lines() []byte {
	text := bytes.Join(w.blocks, nil)
	if w.isCut {
		_, text, _ = bytes.Cut(text, []byte("\n"))
	}
	return text
}
