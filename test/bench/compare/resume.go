package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"iter"
	"log"
	"os"
	"time"
)

// entry is a line in the file of the option -resume. It has either a sample or the error of a failed cell.
type entry struct {
	Key     string  `json:"key"`
	Sample  float64 `json:"sample,omitempty"`
	Failure string  `json:"failure,omitempty"`
}

// resume adds the results in a file, which need not exist, and appends all further results to it. Failures are kept
// too, so that a repeated command cannot hide a lost write. The file stays open until the process exits.
func (r *results) resume(name string) error {
	file, err := os.OpenFile(name, os.O_CREATE|os.O_RDWR|os.O_APPEND, 0o644)
	if err != nil {
		return err
	}
	for decoder := json.NewDecoder(file); ; {
		var e entry
		switch err := decoder.Decode(&e); {
		case errors.Is(err, io.EOF):
			r.file = file
			return nil
		case err != nil:
			return errors.Join(fmt.Errorf("read %s: %w", name, err), file.Close())
		case e.Failure != "":
			r.fail(e.Key, errors.New(e.Failure))
		default:
			r.add(e.Key, e.Sample)
		}
	}
}

// saveLocked appends an entry to the file of resume, if there is one.
func (r *results) saveLocked(e entry) {
	if r.file == nil {
		return
	}
	if err := json.NewEncoder(r.file).Encode(e); err != nil {
		log.Printf("save the result of %s: %v", e.Key, err)
	}
}

// missingRounds returns how many rounds a cell still lacks. A cell that has failed lacks none.
func (b *benchmark) missingRounds(cell string) int {
	s := b.results.summarize(cell)
	if !b.selected(cell) || s.failed {
		return 0
	}
	return max(0, b.rounds-s.count)
}

func (b *benchmark) needsRound(cell string) bool {
	return b.missingRounds(cell) > 0 && (b.deadline.IsZero() || time.Now().Before(b.deadline))
}

// roundsOf yields the numbers of the rounds that a cell still needs. Each round must add a sample to the cell.
func (b *benchmark) roundsOf(cell string) iter.Seq[int] {
	return func(yield func(int) bool) {
		for b.needsRound(cell) {
			if !yield(b.results.summarize(cell).count) {
				return
			}
		}
	}
}
