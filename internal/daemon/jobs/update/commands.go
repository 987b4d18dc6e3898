package update

import (
	"errors"
	"fmt"
	"slices"
)

// maxCommands limits the number of stored commands. There can be several, because any of several concurrent requests
// may win.
const maxCommands = 64

// permittedCommand is an update command, and the IDs of the job that may run it. A job gets a new ID when it is
// resumed.
type permittedCommand struct {
	Jobs    []string `json:"jobs"`
	Command string   `json:"command"`
}

// findLocked returns the stored commands, and the index of the one for a job or -1. An unreadable file permits nothing.
func (h *Host) findLocked(job string) ([]permittedCommand, int) {
	all, err := readJSON[[]permittedCommand](commandsFile(h.root))
	if err != nil {
		return nil, -1
	}
	return all, slices.IndexFunc(all, func(c permittedCommand) bool { return slices.Contains(c.Jobs, job) })
}

// commandLocked returns the command of a job, or "".
func (h *Host) commandLocked(job string) string {
	if all, i := h.findLocked(job); i >= 0 {
		return all[i].Command
	}
	return ""
}

// IsPermitted reports whether the host has a command for a job.
func (h *Host) IsPermitted(job string) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.commandLocked(job) != ""
}

// Permit stores the command that a job may run. If command is empty, the job inherits the command of its previous ID.
func (h *Host) Permit(job, previous, command string) error {
	h.mu.Lock()
	defer h.mu.Unlock()
	all, i := h.findLocked(previous)
	switch {
	case command != "":
		all = append(all[max(0, len(all)+1-maxCommands):], permittedCommand{Jobs: []string{job}, Command: command})
	case i < 0:
		return errors.New("it no longer has the update command. Repeat it with --update")
	default:
		all[i].Jobs = append(all[i].Jobs, job)
	}
	if err := writeJSON(commandsFile(h.root), all); err != nil {
		return fmt.Errorf("store the update command: %w", err)
	}
	return nil
}

// Revoke deletes the command of a job, if there is one, and the earlier commands that it has replaced. It does not affect
// a running update.
func (h *Host) Revoke(job string) error {
	h.mu.Lock()
	defer h.mu.Unlock()
	all, i := h.findLocked(job)
	if i < 0 {
		return nil
	}
	return writeJSON(commandsFile(h.root), all[i+1:])
}
