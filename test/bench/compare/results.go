package main

import (
	"errors"
	"fmt"
	"log"
	"maps"
	"os"
	"slices"
	"strings"
	"sync"
)

// results collects the samples and the errors of all cells. It is safe for concurrent use.
//
// A cell that measures several quantities stores each of them under a key of the form CELL/QUANTITY.
type results struct {
	mu       sync.Mutex
	samples  map[string][]float64 // by key
	failures map[string]error     // by cell
	file     *os.File             // see resume; may be nil
}

func (r *results) add(key string, sample float64) {
	log.Printf("%s: %.3f", key, sample)
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.samples == nil {
		r.samples = map[string][]float64{}
	}
	r.samples[key] = append(r.samples[key], sample)
	r.saveLocked(entry{Key: key, Sample: sample})
}

// quantityHung has a sample for each round in which a client hung.
const quantityHung = "hung"

// addOutage adds the duration of an outage, and notes a client that hangs.
func (r *results) addOutage(key string, o outage) {
	r.add(key, o.duration().Seconds())
	r.addHang(key, o)
}

func (r *results) addHang(key string, o outage) {
	if o.hasHung() {
		r.add(key+"/"+quantityHung, 1)
	}
}

// fail marks a cell as failed. It does nothing if err is nil.
func (r *results) fail(cell string, err error) {
	if err == nil {
		return
	}
	log.Printf("%s failed: %v", cell, err)
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.failures == nil {
		r.failures = map[string]error{}
	}
	r.failures[cell] = errors.Join(r.failures[cell], err)
	r.saveLocked(entry{Key: cell, Failure: err.Error()})
}

// summary describes the samples of one key.
type summary struct {
	median, maximum float64
	count           int
	failed          bool
}

// valid reports whether all rounds were measured.
func (s summary) valid() bool { return s.count > 0 && !s.failed }

func (r *results) summarize(key string) summary {
	r.mu.Lock()
	defer r.mu.Unlock()
	s := summarize(r.samples[key])
	for cell := range r.failures {
		s.failed = s.failed || key == cell || strings.HasPrefix(key, cell+"/")
	}
	return s
}

func summarize(samples []float64) summary {
	n := len(samples)
	if n == 0 {
		return summary{}
	}
	sorted := slices.Sorted(slices.Values(samples))
	return summary{median: (sorted[(n-1)/2] + sorted[n/2]) / 2, maximum: sorted[n-1], count: n}
}

func (r *results) empty() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return len(r.samples)+len(r.failures) == 0
}

// err returns the errors of all failed cells.
func (r *results) err() error {
	r.mu.Lock()
	defer r.mu.Unlock()
	var all []error
	for _, cell := range slices.Sorted(maps.Keys(r.failures)) {
		all = append(all, fmt.Errorf("%s: %w", cell, r.failures[cell]))
	}
	return errors.Join(all...)
}
