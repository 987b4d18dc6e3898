package main

import (
	"strings"

	"github.com/coreos/go-systemd/v22/journal"
)

// sendToJournal is a variable so that tests can replace it.
var sendToJournal = journal.Send

// journalWriter sends each line to the journal as an error. It serves the rare messages of processes that have no
// standard error and must not wait for the system disk, such as gpcsd-watchdog.
type journalWriter struct{}

// Write sends the line in the background. It never blocks, and drops the line if there is no journal.
func (journalWriter) Write(line []byte) (int, error) {
	text := strings.TrimSpace(string(line))
	go func() { _ = sendToJournal(text, journal.PriErr, map[string]string{"SYSLOG_IDENTIFIER": "gpcsd"}) }()
	return len(line), nil
}
