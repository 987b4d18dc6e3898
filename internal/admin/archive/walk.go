package archive

import (
	"archive/tar"
	"bufio"
	"bytes"
	"compress/bzip2"
	"compress/gzip"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/ulikunitz/xz"

	"gpcs/internal/base/lazyregexp"
)

// limits bounds the work and the memory for one archive. docs/reference/limits.md lists the values of defaultLimits.
type limits struct {
	entries    int
	bytes      int64 // after decompression
	nesting    int   // archives inside each other
	depth      int   // directories inside each other
	keptBytes  int   // of the files that are held in memory, as they are stored
	inputBytes int   // of the scheduler inputs that are examined, after decompression
	logLines   int   // that describe an event
}

var defaultLimits = limits{entries: 500_000, bytes: 4 << 30, nesting: 3, depth: 64, keptBytes: 512 << 20, inputBytes: 256 << 20, logLines: 200_000}

// errLimit is wrapped by the errors that end the reading of the whole archive.
var errLimit = errors.New("limit exceeded")

func limitError(format string, args ...any) error {
	return fmt.Errorf("%w: %s. Unpack the part that you need, such as one node's directory, and pass that instead", errLimit, fmt.Sprintf(format, args...))
}

// file is a regular file in a directory or an archive. Its name is relative to the path that the user gave.
type file struct {
	name     string
	modified time.Time
	// isNamed is true if the user gave the path of this file, so that its name may be anything.
	isNamed bool
}

// walker finds the files in a directory or an archive, and in the archives within.
type walker struct {
	limits
	ctx context.Context
	// wants reports whether visit needs a file. An error from visit skips that file, unless it wraps errLimit.
	wants func(name string) bool
	visit func(f file, content io.Reader) error
	// visitOther gets the remaining files that are not archives.
	visitOther func(f file, content io.Reader) error

	seenEntries         int
	produced, announced int64    // the bytes that were read, and the sum of the sizes in the tar headers
	dictionaries        int64    // the sum of the sizes of all xz dictionaries
	skipped             []string // describes the files that could not be read
}

var tarName = lazyregexp.Of(`(?i)\.(tar(\.(gz|bz2|xz))?|tgz|tbz2?|txz)$`)

// walk reads a directory, an archive or a single file. It follows a link only if name itself is one.
func (w *walker) walk(name string) error {
	f, err := os.Open(name)
	if err != nil {
		return err
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil {
		return err
	}
	if info.IsDir() {
		return w.walkDirectory(name)
	}
	content, err := w.decompress(f)
	if err != nil {
		return err
	}
	const magicOffset = 257
	if head, _ := content.Peek(magicOffset + 5); !bytes.HasPrefix(head[min(len(head), magicOffset):], []byte("ustar")) {
		return w.visit(file{filepath.Base(name), info.ModTime(), true}, content)
	}
	return w.skipOnError(filepath.Base(name), w.walkTar("", content, 1))
}

func (w *walker) walkDirectory(dir string) error {
	root, err := os.OpenRoot(dir)
	if err != nil {
		return err
	}
	defer root.Close()
	return fs.WalkDir(root.FS(), ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil {
			return w.skipOnError(name, err)
		}
		if err := w.count(name); err != nil || !entry.Type().IsRegular() {
			return err
		}
		f, err := root.OpenFile(name, os.O_RDONLY|syscall.O_NONBLOCK, 0) // the file may have become a pipe
		if err != nil && !w.wants(name) && !tarName().MatchString(name) {
			return nil
		} else if err != nil {
			return w.skipOnError(name, err)
		}
		defer f.Close()
		info, err := f.Stat()
		if err == nil {
			err = w.read(file{name: name, modified: info.ModTime()}, meter{w, f}, 0)
		}
		return w.skipOnError(name, err)
	})
}

// walkTar reads an uncompressed tar stream. nesting is the number of archives around its files.
func (w *walker) walkTar(prefix string, stream io.Reader, nesting int) error {
	for archive := tar.NewReader(stream); ; {
		header, err := archive.Next()
		if err == io.EOF {
			_, err = io.Copy(io.Discard, stream) // the checksum of the compression is at the end
			if errors.Is(err, gzip.ErrHeader) {  // padding, as from a tape or a download
				return nil
			}
			return err
		}
		if errors.Is(err, tar.ErrHeader) {
			return errors.New("the archive is damaged, so its remaining files are missing")
		} else if err != nil && !errors.Is(err, tar.ErrInsecurePath) {
			return err
		}
		name := strings.TrimPrefix(path.Join(prefix, header.Name), "/")
		if err := w.count(name); err != nil {
			return err
		}
		if w.announced += min(header.Size, w.bytes+1); w.announced > w.bytes {
			return w.tooLarge()
		}
		switch {
		case header.Typeflag != tar.TypeReg:
		case slices.Contains(strings.Split(header.Name, "/"), ".."):
			w.skipped = append(w.skipped, header.Name+": the name leads out of the archive")
		default:
			if err := w.skipOnError(name, w.read(file{name: name, modified: header.ModTime}, archive, nesting)); err != nil {
				return err
			}
		}
	}
}

// read passes a file to visit, or walks it if it is an archive.
func (w *walker) read(f file, content io.Reader, nesting int) error {
	switch {
	case w.wants(f.name):
		return w.visit(f, content)
	case !tarName().MatchString(f.name):
		return w.visitOther(f, content)
	case nesting == w.nesting:
		return limitError("%s is inside %d other archives, and the maximum is %d", f.name, nesting, w.nesting-1)
	}
	stream, err := w.decompress(content)
	if err != nil {
		return err
	}
	return w.walkTar(f.name, stream, nesting+1)
}

// count checks the limits for one more entry.
func (w *walker) count(name string) error {
	if w.seenEntries++; w.seenEntries > w.entries {
		return limitError("there are more than %d entries", w.entries)
	}
	if strings.Count(name, "/") > w.depth {
		return limitError("%.60s... is more than %d directories deep", name, w.depth)
	}
	return w.ctx.Err()
}

func (w *walker) tooLarge() error {
	return limitError("the content is larger than %d MiB after decompression", w.bytes>>20)
}

// skipOnError records that a file is damaged or unreadable. It returns the errors that must end the walk.
func (w *walker) skipOnError(name string, err error) error {
	var pathError *fs.PathError
	switch {
	case err == nil, errors.Is(err, errLimit), w.ctx.Err() != nil:
		return err
	case errors.Is(err, io.ErrUnexpectedEOF):
		err = errors.New("the file is truncated")
	case errors.As(err, &pathError):
		err = pathError.Err
	}
	w.skipped = append(w.skipped, name+": "+err.Error())
	return nil
}

// meter enforces the limit of the walker's size on a stream.
type meter struct {
	*walker
	stream io.Reader
}

func (m meter) Read(p []byte) (int, error) {
	if m.produced > m.bytes {
		return 0, m.tooLarge()
	}
	if err := m.ctx.Err(); err != nil {
		return 0, err
	}
	n, err := m.stream.Read(p)
	m.produced += int64(n)
	return n, err
}

// otherFormats maps the first bytes of the formats that cannot be read to the commands that unpack them.
var otherFormats = map[string]string{"PK\x03\x04": "unzip", "\x28\xb5\x2f\xfd": "unzstd", "7z\xbc\xaf": "7z x", "Rar!": "unrar x"}

// decompress returns the content of a stream. It recognizes the compression by the first bytes, because browsers and mail
// programs rename files, and add or remove a layer of compression.
func (w *walker) decompress(stream io.Reader) (*bufio.Reader, error) {
	const maxLayers = 2
	for layers := 0; ; layers++ {
		buffered := bufio.NewReaderSize(stream, 64<<10)
		head, err := buffered.Peek(6)
		if err != nil && err != io.EOF {
			return nil, err
		}
		switch magic := string(head); {
		case strings.HasPrefix(magic, "\x1f\x8b"):
			stream, err = gzip.NewReader(buffered)
		case strings.HasPrefix(magic, "BZh"):
			stream, err = bzip2.NewReader(buffered), nil
		case magic == "\xfd7zXZ\x00":
			stream, err = xz.ReaderConfig{DictCap: minDictionary}.NewReader(w.guardXZ(buffered))
		case len(magic) >= 4 && otherFormats[magic[:4]] != "":
			return nil, fmt.Errorf("only tar, gzip, bzip2 and xz are supported. Unpack the file with '%s', and pass the result", otherFormats[magic[:4]])
		case layers == 0:
			return bufio.NewReaderSize(meter{w, buffered}, 64<<10), nil
		default:
			return buffered, nil
		}
		if err != nil {
			return nil, asDamage(err)
		}
		if layers == maxLayers {
			return nil, limitError("a file is compressed more than %d times", maxLayers)
		}
		stream = meter{w, decompressor{stream}}
	}
}

// decompressor explains the errors of a decompressing stream, which are often cryptic.
type decompressor struct{ io.Reader }

func (d decompressor) Read(p []byte) (int, error) {
	n, err := d.Reader.Read(p)
	return n, asDamage(err)
}

var errDamaged = errors.New("the compressed data is damaged")

// asDamage wraps an error of a decompressor in errDamaged, unless it has another known cause.
func asDamage(err error) error {
	var pathError *fs.PathError
	others := []error{io.EOF, io.ErrUnexpectedEOF, errDamaged, errLimit, errUnsupportedXZ, context.Canceled, context.DeadlineExceeded}
	if err == nil || errors.As(err, &pathError) || slices.ContainsFunc(others, func(other error) bool { return errors.Is(err, other) }) {
		return err
	}
	return fmt.Errorf("%w (%w)", errDamaged, err)
}
