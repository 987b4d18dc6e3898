package management

import (
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"sync"

	"gpcs/internal/base/logging"
)

// Warnings holds the daemon's problems that do not affect cluster services, such as an unusable certificate.
type Warnings struct {
	log *slog.Logger

	mu     sync.Mutex
	byName map[string]string
}

// NewWarnings returns an empty set of warnings.
func NewWarnings(log *slog.Logger) *Warnings {
	return &Warnings{log: log, byName: map[string]string{}}
}

// Set records and logs the warning of a component. An empty text clears it.
func (w *Warnings) Set(component, text string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if text == "" {
		delete(w.byName, component)
	} else if w.byName[component] != text {
		w.byName[component] = text
		w.log.Error("management API is degraded", "component", component, "reason", text)
	}
}

// List returns the warnings of all components in sorted order, followed by a warning about dropped log entries.
func (w *Warnings) List() []string {
	w.mu.Lock()
	defer w.mu.Unlock()
	list := slices.Sorted(maps.Values(w.byName))
	if count := logging.Dropped(); count > 0 {
		list = append(list, fmt.Sprintf("The gpcsd log cannot be written, and %d entries were dropped. "+
			"Check journald and the disk that holds the log", count))
	}
	return list
}
