package jobs

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"sync"

	"gpcs/internal/base/atomicfile"
)

// maxPermits limits the number of job IDs in a permit file.
const maxPermits = 64

// permits is a file in /run with the IDs of the jobs that may act on this host. It is safe for concurrent use.
type permits struct {
	file string
	mu   sync.Mutex // guards the file
}

// readLocked returns the IDs in the file. An unreadable file permits nothing.
func (p *permits) readLocked() []string {
	data, _ := os.ReadFile(p.file)
	return strings.Fields(string(data))
}

func (p *permits) has(job string) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return slices.Contains(p.readLocked(), job)
}

// add adds a permit. It keeps earlier permits, because any of several concurrent start requests may win.
func (p *permits) add(job string) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	jobs := append(p.readLocked(), job)
	jobs = jobs[max(0, len(jobs)-maxPermits):]
	if err := atomicfile.Write(p.file, []byte(strings.Join(jobs, "\n")), 0o600); err != nil {
		return fmt.Errorf("store the permit: %w", err)
	}
	return nil
}

// use removes all permits and returns true if one of them is for the job.
func (p *permits) use(job string) (bool, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if !slices.Contains(p.readLocked(), job) {
		return false, nil
	}
	if err := os.Remove(p.file); err != nil {
		return false, fmt.Errorf("remove the permit: %w", err)
	}
	return true, nil
}
