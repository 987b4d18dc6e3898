package runner

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
)

// Epoch returns a counter that increases whenever Release, ReleaseAddresses or Withdraw starts to remove this node's
// virtual IPs. See Request.Epoch.
func (r *Runner) Epoch() int64 { return r.addresses.currentEpoch() }

// currentEpoch implements Runner.Epoch.
func (a *addresses) currentEpoch() int64 {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.epoch
}

// advanceEpoch makes all pending starts fail.
func (a *addresses) advanceEpoch() {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.epoch++
}

// release removes the address of one resource, even an unmanaged one, and calls removed if that succeeds. If the address is
// being changed, release returns at once and continues in the background.
func (a *addresses) release(rsc string, removed func()) {
	h := a.entry(rsc)
	a.releases.Add(1)
	removeLocked := func() {
		defer a.releases.Add(-1)
		defer a.unlock(h)
		if a.withdrawLocked(h) == nil {
			removed()
		}
	}
	if h.mu.TryLock() {
		removeLocked()
		return
	}
	go func() {
		h.mu.Lock()
		removeLocked()
	}()
}

// beginWithdrawal advances the epoch, so that all pending starts fail. It returns the addresses of managed resources.
func (a *addresses) beginWithdrawal() map[string]*virtualIP {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.epoch++
	all := maps.Clone(a.byRsc)
	if unmanaged := a.unmanaged.Load(); unmanaged != nil {
		maps.DeleteFunc(all, func(rsc string, _ *virtualIP) bool {
			return (*unmanaged)[primitiveOf(rsc)]
		})
	}
	return all
}

// releaseNow removes the addresses in the calling goroutine and never waits for an address's lock. If an address is
// being changed, the goroutine that changes it removes it afterwards. The caller must call withdraw next, which retries
// and reports errors.
func (a *addresses) releaseNow() {
	a.releases.Add(1)
	defer a.releases.Add(-1)
	for _, h := range a.beginWithdrawal() {
		h.withdrawRequested.Store(true)
		a.serveWithdrawRequest(h)
	}
}

// unlock releases h.mu. If releaseNow requested a withdrawal while the lock was held, unlock also removes the address.
func (a *addresses) unlock(h *virtualIP) {
	h.mu.Unlock()
	a.serveWithdrawRequest(h)
}

func (a *addresses) serveWithdrawRequest(h *virtualIP) {
	for h.withdrawRequested.Load() && h.mu.TryLock() {
		if h.withdrawRequested.Swap(false) {
			_ = a.withdrawLocked(h)
		}
		h.mu.Unlock()
	}
}

// withdrawLocked removes the address if it is up. The caller must hold h.mu.
func (a *addresses) withdrawLocked(h *virtualIP) error {
	if !h.up {
		return nil
	}
	if h.interruptStart != nil {
		h.interruptStart()
		h.interruptStart = nil
	}
	if err := a.removeLocked(h, h.cfg); err != nil {
		return fmt.Errorf("%s: %w", h.rsc, err)
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	a.withdrawn = append(a.withdrawn, h.rsc)
	return nil
}

// withdraw removes the addresses in parallel. It returns the resources whose address was removed since the last call.
// Each is listed once, even if an adopted start caused a second removal.
func (a *addresses) withdraw() ([]string, error) {
	// A start that acquires its lock from now on sees the new epoch and fails. A start that already holds the lock
	// completes first and is then undone.
	all := slices.Collect(maps.Values(a.beginWithdrawal()))
	errs := make([]error, len(all))
	var wg sync.WaitGroup
	for i, h := range all {
		wg.Go(func() {
			h.mu.Lock()
			defer a.unlock(h)
			errs[i] = a.withdrawLocked(h)
		})
	}
	wg.Wait()
	a.mu.Lock()
	defer a.mu.Unlock()
	withdrawn := a.withdrawn
	a.withdrawn = nil
	slices.Sort(withdrawn)
	return slices.Compact(withdrawn), errors.Join(errs...)
}
