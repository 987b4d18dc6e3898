package runner

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"golang.org/x/sys/unix"

	"gpcs/internal/agent/builtin"
	"gpcs/internal/base/smallfile"
	"gpcs/internal/cib/graph"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/cib/trait"
)

// service describes how a release ends an active resource.
type service struct {
	// isKillable is true if nothing of the resource survives SIGKILL to its cgroup and the removal of its virtual IP.
	isKillable bool
	// hasProcesses is true if the latest action has left the service in that cgroup. If a release does not find it there,
	// someone may have restarted it by hand.
	hasProcesses bool
	// unitCgroup is the cgroup directory of a systemd unit that stays down after a kill, or "".
	unitCgroup string
}

// simulatedCgroups is implemented by a machine without a kernel that knows the descendants of each resource's agents.
type simulatedCgroups interface {
	CgroupProcesses(rsc string) []int
}

// maxKillPasses limits how often a release searches a cgroup for processes that were forked during the previous pass.
const maxKillPasses = 20

func agentOf(rsc graph.Resource) trait.Agent {
	return trait.Agent{Standard: rsc.Class, Provider: rsc.Provider, Type: rsc.Type}
}

func isPostgreSQL(rsc graph.Resource) bool  { return agentOf(rsc) == trait.PostgreSQL }
func isProcessless(rsc graph.Resource) bool { return agentOf(rsc).Has(trait.Processless) }

// isKnownService reports whether the agent is known to run its service as its own descendants, or as a unit. Any other agent
// may also mount a file system or start a container.
func isKnownService(rsc graph.Resource) bool {
	agent := agentOf(rsc)
	return isPostgreSQL(rsc) || (agent.Has(trait.Stateless) && !agent.Has(trait.OutlastsLease))
}

// mayBeUnit reports whether systemd may run the resource. An init script can pass its actions on to systemd.
func mayBeUnit(rsc graph.Resource) bool { return rsc.Class != "ocf" }

// withoutProcesses returns the service of a resource for which isProcessless is true.
func withoutProcesses(req Request) service {
	// A shared address is not withdrawn; see trackInstalled.
	return service{isKillable: !hasBuiltin(req.Rsc) || !builtin.InstalledAgentShares(req.params())}
}

// expectService returns the service of a resource during its activation.
func (r *Runner) expectService(req Request) service {
	_, isSimulated := r.opts.Machine.(simulatedCgroups)
	switch {
	case isProcessless(req.Rsc):
		return withoutProcesses(req)
	case mayBeUnit(req.Rsc): // systemd would continue with a queued job after the kill
		return service{}
	}
	return service{isKillable: isKnownService(req.Rsc) && (r.cgroups != nil || isSimulated)}
}

// findService returns the service of an active resource whose agent has exited.
func (r *Runner) findService(req Request, unitCgroup string) service {
	switch {
	case isProcessless(req.Rsc):
		return withoutProcesses(req)
	case !isKnownService(req.Rsc):
		return service{}
	}
	if found, isUpdated := r.unitCgroups.LoadAndDelete(req.Rsc.ID); isUpdated {
		unitCgroup = found.(string)
	}
	pids, isComplete := r.listProcesses(req.Rsc, unitCgroup)
	isFound := isComplete && r.includesService(req.Rsc, pids)
	return service{isKillable: isFound, hasProcesses: isFound, unitCgroup: unitCgroup}
}

// includesService reports whether the service is among the processes of a resource's cgroup. The PostgreSQL agent leaves
// background jobs there, even if its server was started by hand or by a unit.
func (r *Runner) includesService(rsc graph.Resource, pids []int) bool {
	if !isPostgreSQL(rsc) || !r.opts.Machine.HasKernel() {
		return len(pids) > 0
	}
	return slices.ContainsFunc(pids, func(pid int) bool {
		name, _ := smallfile.Read("/proc/" + strconv.Itoa(pid) + "/comm") // fails if the process has exited
		return string(name) == "postgres\n"
	})
}

// listProcesses returns the processes in the cgroup of a resource, or in unitCgroup unless that is "". isComplete is false
// if there may be others.
func (r *Runner) listProcesses(rsc graph.Resource, unitCgroup string) (pids []int, isComplete bool) {
	simulated, isSimulated := r.opts.Machine.(simulatedCgroups)
	switch {
	case isSimulated:
		return simulated.CgroupProcesses(rsc.ID), true
	case unitCgroup != "":
		return processesBelow(unitCgroup)
	case r.cgroups == nil:
		return nil, false
	}
	return processesBelow(r.cgroups.dir(rsc.ID))
}

// processesBelow is like listProcesses, for a cgroup directory and its descendants.
func processesBelow(dir string) (pids []int, isComplete bool) {
	data, err := os.ReadFile(filepath.Join(dir, "cgroup.procs"))
	if err != nil {
		return nil, errors.Is(err, fs.ErrNotExist) || errors.Is(err, unix.ENODEV) // only an empty cgroup can be removed
	}
	isComplete = true
	for field := range strings.FieldsSeq(string(data)) {
		// A process in another PID namespace is listed as 0, which must never be passed to kill.
		if pid, _ := strconv.Atoi(field); pid > 1 && pid != os.Getpid() {
			pids = append(pids, pid)
		} else {
			isComplete = false
		}
	}
	entries, _ := os.ReadDir(dir) // fails if the cgroup has just been removed
	for _, entry := range entries {
		if entry.IsDir() {
			more, hasAll := processesBelow(filepath.Join(dir, entry.Name()))
			pids, isComplete = append(pids, more...), isComplete && hasAll
		}
	}
	return pids, isComplete
}

// killService sends SIGKILL to all processes of a resource, and reports whether that has ended the resource. It does not wait
// for their exit, because a process with a pending SIGKILL runs no more code of its own.
//
// It does not use cgroup.kill, after which the kernel would also kill the agent of the stop; see cgroups.killAll.
func (r *Runner) killService(h holding) (isKilled bool) {
	pids, isComplete := r.listProcesses(h.rsc, h.unitCgroup)
	if isProcessless(h.rsc) && !isComplete { // the node has no cgroups
		r.killAgent(h.rsc.ID)
		return h.isKillable
	}
	hasEscaped := h.hasProcesses && !h.isChanging && !r.includesService(h.rsc, pids)
	signalled := map[int]bool{}
	for range maxKillPasses {
		pids = slices.DeleteFunc(pids, func(pid int) bool { return signalled[pid] })
		if len(pids) == 0 {
			return h.isKillable && isComplete && !hasEscaped
		}
		for _, pid := range pids {
			signalled[pid] = true
			if err := r.opts.Machine.Kill(pid, unix.SIGKILL); err != nil && !errors.Is(err, unix.ESRCH) {
				h.isKillable = false
			}
		}
		pids, isComplete = r.listProcesses(h.rsc, h.unitCgroup)
	}
	return false
}

// awaitKilled waits until the processes of a released resource have exited, for a maximum of killTimeout.
func (r *Runner) awaitKilled(h holding) {
	processPolling.PollFor(context.Background(), killTimeout, func() bool {
		pids, _ := r.listProcesses(h.rsc, h.unitCgroup)
		if len(pids) > 0 {
			r.killService(h)
		}
		return len(pids) == 0
	})
}

// recordUnitCgroup tells findService where the processes of a unit are, after an action that has found the unit active.
func (r *Runner) recordUnitCgroup(ctx context.Context, req Request, u unit, out ophistory.Outcome) {
	isActive := isSuccess(out) && req.Action != ophistory.Stop
	if r.holdings.opts == nil || r.cgroups == nil || !isActive || !isKnownService(req.Rsc) {
		return
	}
	dir := ""
	if path := u.killableCgroup(ctx); path != "" {
		dir, _ = cgroupDir(r.cgroups.mounts, path) // "" if no mount contains it
	}
	r.unitCgroups.Store(req.Rsc.ID, dir)
}

// killableCgroup returns the path of the unit's cgroup within the hierarchy. It returns "" if systemd could start the unit
// again after a kill, or does not respond.
func (u unit) killableCgroup(ctx context.Context) string {
	var general, specific map[string]any
	err := u.manager.callOnce(ctx, func(c systemdConn) (err error) {
		if general, err = c.GetUnitPropertiesContext(ctx, u.name); err != nil {
			return err
		}
		specific, err = c.GetUnitTypePropertiesContext(ctx, u.name, "Service")
		return err
	})
	if err != nil {
		return ""
	}
	// A socket, a path or a timer can start the unit, and so can a unit that upholds it or handles its failure.
	for _, name := range []string{"TriggeredBy", "UpheldBy", "OnFailure"} {
		if units, _ := general[name].([]string); len(units) > 0 {
			return ""
		}
	}
	// The property is a pair of lists: exit statuses and signals.
	forced, _ := specific["RestartForceExitStatus"].([]any)
	forcesRestart := slices.ContainsFunc(forced, func(list any) bool { numbers, _ := list.([]int32); return len(numbers) > 0 })
	path, _ := specific["ControlGroup"].(string)
	if specific["Restart"] != "no" || forcesRestart || !strings.HasSuffix(path, u.name) {
		return ""
	}
	return path
}
