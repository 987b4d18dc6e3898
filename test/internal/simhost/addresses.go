package simhost

import (
	"net/netip"
	"slices"
)

// nic is the only network interface of a host. It has Host.Address, in a /24 network.
type nic struct {
	added       []netip.Prefix // the virtual IPs
	isUnplugged bool
	changes     int // counts the changes of the other fields
	changed     signal
}

func (n *nic) notify() {
	n.changes++
	n.changed.raise()
}

func (n *nic) index(a netip.Addr) int {
	return slices.IndexFunc(n.added, func(p netip.Prefix) bool { return p.Addr() == a })
}

// OnAddress sets the function that is called when a virtual IP appears on a host or disappears from it. The calls run one at a
// time in another goroutine, in the order of the changes and at their virtual time. f must not sleep.
func (w *World) OnAddress(f func(h *Host, a netip.Addr, isPresent bool)) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.onAddress = f
}

// VirtualIPs returns the addresses that have been added to the host's interface.
func (h *Host) VirtualIPs() (list []netip.Addr) {
	h.w.mu.Lock()
	defer h.w.mu.Unlock()
	for _, prefix := range h.nic.added {
		list = append(list, prefix.Addr())
	}
	return list
}

// RemoveVirtualIP removes an address if the host has it, as a network manager might.
func (h *Host) RemoveVirtualIP(a netip.Addr) {
	h.w.mu.Lock()
	defer h.w.mu.Unlock()
	h.removeAddressLocked(a)
}

// SetUnplugged removes or restores the carrier of the host's interface. Unlike a cut, the host can detect that.
func (h *Host) SetUnplugged(isUnplugged bool) {
	h.w.mu.Lock()
	defer h.w.mu.Unlock()
	h.nic.isUnplugged = isUnplugged
	h.nic.notify()
	h.w.changed.raise()
}

// addAddressLocked reports whether the address is new.
func (h *Host) addAddressLocked(prefix netip.Prefix) bool {
	if prefix.Addr() == h.Address || h.nic.index(prefix.Addr()) >= 0 {
		return false
	}
	h.nic.added = append(h.nic.added, prefix)
	h.reportAddressLocked(prefix.Addr(), true)
	return true
}

// removeAddressLocked reports whether the host had the address.
func (h *Host) removeAddressLocked(a netip.Addr) bool {
	i := h.nic.index(a)
	if i >= 0 {
		h.nic.added = slices.Delete(h.nic.added, i, i+1)
		h.reportAddressLocked(a, false)
	}
	return i >= 0
}

func (h *Host) reportAddressLocked(a netip.Addr, isPresent bool) {
	h.nic.notify()
	w, report := h.w, h.w.onAddress
	if report == nil {
		return
	}
	if w.addressEvents = append(w.addressEvents, func() { report(h, a, isPresent) }); len(w.addressEvents) == 1 {
		go w.deliverAddressEvents()
	}
}

func (w *World) deliverAddressEvents() {
	w.mu.Lock()
	defer w.mu.Unlock()
	for len(w.addressEvents) > 0 {
		call := w.addressEvents[0]
		w.mu.Unlock()
		call()
		w.mu.Lock()
		w.addressEvents = w.addressEvents[1:]
	}
}
