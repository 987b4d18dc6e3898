package archive

import (
	"bytes"
	"cmp"
	"fmt"
	"io"
	"path"
	"slices"
	"strconv"

	"gpcs/internal/base/charset"
	"gpcs/internal/base/lazyregexp"
	"gpcs/internal/cib"
	"gpcs/internal/history/reconstruct"
)

var inputName = lazyregexp.Of(`^pe-(?:input|warn|error)-(\d+)(?:\.(?:xml|raw))?(?:\.(?:bz2|gz|xz))?$`)

func isInput(name string) bool { return inputName().MatchString(path.Base(name)) }

// inputNumber returns the position of an input in its series.
func inputNumber(name string) (n int) {
	if m := inputName().FindStringSubmatch(path.Base(name)); m != nil {
		n, _ = strconv.Atoi(m[1])
	}
	return n
}

// storedFile is a file as it is in the archive. It may be compressed.
type storedFile struct {
	file
	data []byte
}

// unpackInputs decompresses the newest of the stored inputs, up to the limit, and sorts them.
func (r *reader) unpackInputs() error {
	slices.SortFunc(r.storedInputs, func(a, b storedFile) int {
		return cmp.Or(b.modified.Compare(a.modified), inputNumber(b.name)-inputNumber(a.name), cmp.Compare(a.name, b.name))
	})
	before := r.produced
	for i, f := range r.storedInputs {
		if r.produced-before > int64(r.inputBytes) {
			r.skipped = append(r.skipped, fmt.Sprintf("the %d oldest scheduler inputs: the newer ones already have %d MiB. To examine them, copy them to a "+
				"directory of their own", len(r.storedInputs)-i, r.inputBytes>>20))
			break
		}
		input, err := r.snapshot(f.file, bytes.NewReader(f.data))
		if err == nil {
			input.IsInput = true
			r.inputs = append(r.inputs, input)
		} else if err = r.skipOnError(f.name, err); err != nil {
			return err
		}
	}
	r.storedInputs = nil
	slices.Reverse(r.inputs)
	reconstruct.Sort(r.inputs)
	return nil
}

// snapshot reads a CIB, which may be compressed.
func (r *reader) snapshot(f file, content io.Reader) (reconstruct.Snapshot, error) {
	data, err := r.readText(content)
	if err == nil {
		data, err = charset.XML(data)
	}
	if err != nil {
		return reconstruct.Snapshot{}, err
	}
	return reconstruct.NewSnapshot(f.name, f.modified, data)
}

// readText returns the decompressed content of a file that is no larger than a CIB may be.
func (r *reader) readText(content io.Reader) ([]byte, error) {
	stream, err := r.decompress(content)
	if err != nil {
		return nil, err
	}
	return readLimited(stream)
}

func readLimited(stream io.Reader) ([]byte, error) {
	data, err := io.ReadAll(io.LimitReader(stream, cib.MaxSize+1))
	if len(data) > cib.MaxSize {
		return nil, fmt.Errorf("the file is larger than the limit of %d MiB", cib.MaxSize>>20)
	}
	return data, err
}
