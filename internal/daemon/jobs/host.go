package jobs

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"

	"gpcs/internal/admin/systemd"
	"gpcs/internal/base/machine"
	"gpcs/internal/base/paths"
	"gpcs/internal/daemon/jobs/update"
)

// Host holds this host's state for rolling reboots and drills. It outlives cluster services, which are stopped when the host
// departs (leaves the cluster to reboot).
type Host struct {
	machine machine.Machine
	root    paths.Root
	enabled func() bool

	rebootPermits, drillPermits permits
	updates                     *update.Host

	mu      sync.Mutex // guards the following fields
	job     string     // ID of the job whose permit was used last
	failure error      // why the departure for that job failed; nil while it is in progress
}

// NewHost returns the host whose files are under root. enabled reports whether cluster services start at boot.
func NewHost(m machine.Machine, root paths.Root, enabled func() bool) *Host {
	return &Host{machine: m, root: root, enabled: enabled, updates: update.NewHost(m, root),
		rebootPermits: permits{file: filepath.Join(root.RunDir(), "reboot-permit")},
		drillPermits:  permits{file: filepath.Join(root.RunDir(), "drill-permit")}}
}

func (h *Host) bootID() (string, error) {
	data, err := os.ReadFile(h.root.Join(paths.BootID))
	id := strings.TrimSpace(string(data))
	if err == nil && id == "" {
		err = errors.New("it is empty")
	}
	if err != nil {
		return "", fmt.Errorf("read the boot ID: %w", err)
	}
	return id, nil
}

// check returns an error if this host cannot reboot and rejoin the cluster unattended.
func (h *Host) check() error {
	if err := h.updates.CheckIdle(); err != nil {
		return err
	}
	if !h.enabled() {
		return errors.New("cluster services do not start at boot on that node. Run 'pcs cluster enable --all'")
	}
	return systemd.CheckReboot(h.machine, h.root)
}

// usePermit removes all permits and returns true if one of them is for the job. It returns true only once for each job.
// Later calls return the error of the departure, or nil while the departure is in progress.
func (h *Host) usePermit(job string) (bool, error) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if job != "" && job == h.job {
		return false, h.failure
	}
	// The record is not enough. A DC of release 0.5 that has joined meanwhile removes the update from it.
	if status, _ := h.updates.Status(); h.updates.IsPermitted(job) && !status.Succeeded(job) {
		return false, errors.New("it has not run the update. Check 'pcs version', and repeat the command with --update")
	}
	switch permitted, err := h.rebootPermits.use(job); {
	case err != nil:
		return false, err
	case !permitted:
		return false, errors.New("it has no permit for this rolling reboot, or gpcsd was restarted during an earlier attempt")
	}
	h.job, h.failure = job, nil
	return true, nil
}

// Failed records why this host could not leave the cluster and reboot. The service then halts the job.
func (h *Host) Failed(job string, reason error) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.job == job {
		h.failure = reason
	}
}
