package archive

import (
	"bufio"
	"bytes"
	"compress/gzip"
	"io"

	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"

	"gpcs/internal/history/reconstruct"
)

const (
	// headSize is the number of bytes by which a file with an unknown name is recognized as a log.
	headSize = 16 << 10
	// searchSize is the number of bytes after which such a file is given up, if none of its lines is about a cluster.
	searchSize = 16 << 20
)

// addIfLog reads a file with an unknown name if it looks like a log.
func (r *reader) addIfLog(f file, content io.Reader) error {
	stream := bufio.NewReaderSize(content, headSize)
	if !isLog(stream) {
		return nil
	}
	log := r.log.NewFile(f.name)
	err := r.addLog(log, stream, searchSize)
	if log.HasEntries() {
		r.logFiles++
	}
	return err
}

// isLog reports whether a stream begins like a log, which may be compressed with gzip. It consumes nothing.
func isLog(stream *bufio.Reader) bool {
	head, _ := stream.Peek(headSize) // a later read repeats the error
	text := io.Reader(bytes.NewReader(head))
	if unpacked, err := gzip.NewReader(bytes.NewReader(head)); err == nil {
		text = unpacked
	}
	head, _ = io.ReadAll(io.LimitReader(asUTF8(text), headSize)) // the head of a compressed file is truncated
	return reconstruct.IsLog(head)
}

// asUTF8 removes a byte order mark, and converts a stream that has that of UTF-16.
func asUTF8(stream io.Reader) io.Reader {
	return transform.NewReader(stream, unicode.BOMOverride(transform.Nop))
}

// addLog keeps the lines that describe an event. It ignores what follows the first 4 KiB of a line. It stops after searchBytes if
// there was no such line.
func (r *reader) addLog(log *reconstruct.LogFile, content io.Reader, searchBytes int) error {
	stream, err := r.decompress(content)
	if err != nil {
		return err
	}
	stream = bufio.NewReader(asUTF8(stream))
	for isRest := false; searchBytes > 0 || log.HasEntries(); {
		line, err := stream.ReadSlice('\n')
		if searchBytes -= len(line); !isRest {
			log.AddLine(line[:min(len(line), 4<<10)])
		}
		if isRest = err == bufio.ErrBufferFull; err == io.EOF {
			break
		} else if err != nil && !isRest {
			return err
		}
	}
	return nil
}
