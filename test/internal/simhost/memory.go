package simhost

import (
	"io/fs"
	"os"
	"slices"
	"unsafe"

	"golang.org/x/sys/unix"

	"gpcs/internal/base/machine"
)

// mapping is a real mapping of a file. It must not refer to the World, which could then not be collected; see unmapAll.
type mapping struct {
	bytes []byte
	file  fs.FileInfo
}

// Map implements machine.Machine. When the process ends, its mappings become private, because its goroutines keep running.
func (p *Process) Map(f *os.File, size int) ([]byte, error) {
	p.w.mu.Lock()
	defer p.w.mu.Unlock()
	bytes, err := machine.Local.Map(f, size)
	if err != nil {
		return nil, err
	}
	m := &mapping{bytes: bytes, file: must(f.Stat())}
	if p.w.mappings[&bytes[0]] = m; p.info.Exited {
		m.closeLocked()
	} else {
		p.open[m] = true
	}
	return bytes, nil
}

// Unmap implements machine.Machine.
func (p *Process) Unmap(bytes []byte) error {
	p.w.mu.Lock()
	defer p.w.mu.Unlock()
	delete(p.open, p.w.mappings[&bytes[0]])
	delete(p.w.mappings, &bytes[0])
	return machine.Local.Unmap(bytes)
}

// closeLocked replaces the mapping with a private copy at the same address.
func (m *mapping) closeLocked() {
	content := slices.Clone(m.bytes)
	must(unix.MmapPtr(-1, 0, unsafe.Pointer(&m.bytes[0]), uintptr(len(m.bytes)), unix.PROT_READ|unix.PROT_WRITE,
		unix.MAP_FIXED|unix.MAP_PRIVATE|unix.MAP_ANONYMOUS))
	copy(m.bytes, content)
}

func (p *Process) mappedFilesLocked() (files []fs.FileInfo) {
	for c := range p.open {
		if m, ok := c.(*mapping); ok {
			files = append(files, m.file)
		}
	}
	return files
}

// unmapAll releases the mappings of a world that is no longer used. A real process leaves them to its exit.
func unmapAll(mappings map[*byte]*mapping) {
	for _, m := range mappings {
		check(machine.Local.Unmap(m.bytes))
	}
}
