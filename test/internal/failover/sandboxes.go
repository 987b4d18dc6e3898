package failover

import (
	"fmt"
	"log"
	"os"
	"os/signal"
	"path/filepath"
	"sync"
	"syscall"

	"gpcs/internal/sandbox"
)

// Sandboxes names the sandboxes of this process, and removes them if the process is interrupted. Nodes outlive the
// process that created them, and would slow down every later measurement.
type Sandboxes struct {
	mu    sync.Mutex
	names []string
}

// NewName returns an unused name for a sandbox.
func (s *Sandboxes) NewName() string {
	s.mu.Lock()
	defer s.mu.Unlock()
	name := fmt.Sprintf("%s-%d-%d", filepath.Base(os.Args[0]), os.Getpid(), len(s.names))
	s.names = append(s.names, name)
	return name
}

// RemoveOnSignal makes SIGINT and SIGTERM remove the named sandboxes and end the process.
func (s *Sandboxes) RemoveOnSignal() {
	signals := make(chan os.Signal, 1)
	signal.Notify(signals, os.Interrupt, syscall.SIGTERM)
	go func() { // runs until the process exits
		<-signals
		s.mu.Lock() // stays locked, so that no further sandbox is created
		for _, name := range s.names {
			if err := sandbox.Down(name); err != nil {
				log.Printf("remove sandbox %s: %v", name, err)
			}
		}
		os.Exit(1)
	}()
}
