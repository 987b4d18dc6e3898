package runner

import (
	"errors"
	"maps"
	"os"
	"slices"
	"sync"
	"time"

	"gpcs/internal/agent/builtin"
)

// linkFailures tracks the resources whose latest start or monitor on this node failed because of the network. An entry
// lasts until the next start on this node.
type linkFailures struct {
	mu    sync.Mutex
	byRsc map[string]*linkFailure
}

type linkFailure struct {
	cfg builtin.Address
	// workingSince is when the interface was first found working again, or zero. recovered is true once it has worked
	// for the grace time.
	workingSince time.Time
	recovered    bool
}

// RecoveredAddresses returns the virtual IP resources that failed on this node because of their interface, and whose
// interface works again. It requires WatchAddresses to be running.
func (r *Runner) RecoveredAddresses() []string { return r.addresses.failures.recovered() }

// ForgetLinkFailure removes a resource from the result of RecoveredAddresses.
func (r *Runner) ForgetLinkFailure(rsc string) { r.addresses.forgetLinkFailure(rsc) }

// recordLinkFailure records a failed operation if the network caused it. It skips operations whose on-fail setting is
// not restart.
func (a *addresses) recordLinkFailure(req Request, cfg builtin.Address, err error) {
	params := req.params()
	if onFail := params["CRM_meta_on_fail"]; onFail != "" && onFail != "restart" {
		return
	}
	if (errors.Is(err, errLinkDown) || errors.Is(err, errNoRoute)) && a.failures.add(req.Rsc.ID, cfg) {
		a.writeRecord(linkFailureSuffix, addressRecord{Rsc: req.Rsc.ID, Params: params})
		a.wakeWatcher()
	}
}

func (a *addresses) forgetLinkFailure(rsc string) {
	if a.failures.remove(rsc) {
		_ = os.Remove(a.recordFile(rsc, linkFailureSuffix))
	}
}

// add records a failure and reports whether it is new.
func (f *linkFailures) add(rsc string, cfg builtin.Address) bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.byRsc == nil {
		f.byRsc = map[string]*linkFailure{}
	}
	old := f.byRsc[rsc]
	f.byRsc[rsc] = &linkFailure{cfg: cfg}
	return old == nil || old.cfg != cfg || old.recovered
}

// remove deletes the failure of a resource, and reports whether there was one.
func (f *linkFailures) remove(rsc string) bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	_, found := f.byRsc[rsc]
	delete(f.byRsc, rsc)
	return found
}

func (f *linkFailures) recovered() (resources []string) {
	f.mu.Lock()
	defer f.mu.Unlock()
	for rsc, failure := range f.byRsc {
		if failure.recovered {
			resources = append(resources, rsc)
		}
	}
	slices.Sort(resources)
	return resources
}

// check tests whether the interface of each failed address would now allow a start. It reports whether any interface
// has not yet recovered.
func (f *linkFailures) check(n network, grace time.Duration) (pending bool) {
	f.mu.Lock()
	failures := slices.Collect(maps.Values(f.byRsc))
	f.mu.Unlock()
	for _, failure := range failures {
		iface, err := n.locate(failure.cfg)
		working := err == nil && iface.checkLink(failure.cfg) == nil
		f.mu.Lock()
		if !working {
			failure.workingSince = time.Time{}
		} else if failure.workingSince.IsZero() {
			failure.workingSince = time.Now()
		}
		failure.recovered = working && time.Since(failure.workingSince) >= grace
		pending = pending || !failure.recovered
		f.mu.Unlock()
	}
	return pending
}
