package runner

import (
	"fmt"
	"sync"
	"time"

	"gpcs/internal/api"
)

// Lease reserves the files of a node for one run of a command. It covers all resources, because they may share paths. The zero value is
// free.
type Lease struct {
	mu      sync.Mutex
	run     string
	active  int // the requests of run that are in progress
	expires time.Time
}

// Hold reserves the node for a run. The reservation lasts for api.FileLease after the call of done, or ends then if releases is true.
func (l *Lease) Hold(run string, now func() time.Time) (done func(releases bool), err error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.run != run && (l.active > 0 || now().Before(l.expires)) {
		return nil, fmt.Errorf("another command is changing files on this node. Wait until it has ended. If it was interrupted, wait %d seconds",
			api.FileLease/time.Second)
	}
	l.run = run
	l.active++
	return func(releases bool) {
		l.mu.Lock()
		defer l.mu.Unlock()
		if l.active, l.expires = l.active-1, now().Add(api.FileLease); releases {
			l.expires = time.Time{}
		}
	}, nil
}
