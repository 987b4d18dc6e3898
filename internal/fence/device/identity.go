package device

import (
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"maps"
	"strings"
	"time"

	"gpcs/internal/agent/builtin"
	"gpcs/internal/base/bounded"
	"gpcs/internal/base/paths"
	"gpcs/internal/fence"
	"gpcs/internal/fence/device/ipmi"
)

// MachineIDs returns the identifiers of this machine that a BMC may report, in hexadecimal. In a virtual machine,
// systemd derives the machine ID from the product UUID.
func MachineIDs(root paths.Root) (ids []string) {
	for _, name := range []string{"/sys/class/dmi/id/product_uuid", "/etc/machine-id"} {
		const hexDigits = 32 // a shorter text is empty or a placeholder
		if text, err := bounded.ReadFile(root.Join(name), 4096); err == nil && len(text) >= hexDigits {
			ids = append(ids, strings.ToLower(strings.ReplaceAll(strings.TrimSpace(string(text)), "-", "")))
		}
	}
	return ids
}

// Identities relates the GUIDs of BMCs to nodes. The GUIDs are hexadecimal. Its methods are called concurrently.
type Identities interface {
	// NodeWithGUID returns the only node whose machine has the GUID, or "".
	NodeWithGUID(guid string) string
	// HasBMC reports whether a GUID is recorded for a device's BMC.
	HasBMC(device string, bmc fence.BMC) bool
	// RecordBMC records the GUID that a device has read from a BMC. It does not block.
	RecordBMC(device string, bmc fence.BMC, guid string)
}

// guidTimeout limits Get System GUID, because the command is optional, and a BMC may ignore it. It also limits the
// separate login for the BMC of an installed agent.
const guidTimeout = time.Second

// checkIdentity records the GUID of a BMC after a login. It returns an error if that GUID belongs to a node other than
// target, which may be "". The plan makes the same check, but its CIB may lack the GUID or have an earlier one.
func (h *handle) checkIdentity(ctx context.Context, client *ipmi.Client, target string) error {
	loginGUID := hex.EncodeToString(client.LoginGUID())
	if h.runner.Identities.NodeWithGUID(loginGUID) != "" {
		return h.checkGUID(loginGUID, target)
	}
	// The GUID of the login may identify only the BMC, so the machine's own GUID takes another command.
	if h.isUrgent() && h.hasRecordedGUID(target) {
		return nil // the plan has checked the recorded GUID, and a BMC that ignores the command would delay a failover
	}
	ctx, cancel := context.WithTimeout(ctx, guidTimeout)
	defer cancel()
	systemGUID, err := client.SystemGUID(ctx)
	switch {
	case err == nil:
		return h.checkGUID(hex.EncodeToString(systemGUID), target)
	case !isRejection(err) && h.hasRecordedGUID(target):
		return nil // the response may only have been lost, so keep the recorded GUID
	}
	return h.checkGUID(loginGUID, target)
}

// hasRecordedGUID reports whether a GUID is recorded for the BMC that the device contacts for target.
func (h *handle) hasRecordedGUID(target string) bool {
	return h.runner.Identities.HasBMC(h.device.ID, h.device.BMCFor(target))
}

// checkGUID records the GUID of the BMC that the device contacts for target. It returns an error if the GUID belongs to
// another node.
func (h *handle) checkGUID(guid, target string) error {
	ids := h.runner.Identities
	ids.RecordBMC(h.device.ID, h.device.BMCFor(target), guid)
	owner := ids.NodeWithGUID(guid)
	switch {
	case target == "": // the action concerns no node, as with a monitor
		return nil
	case owner == "": // an unknown GUID proves nothing, so the configuration decides
		return nil
	case strings.EqualFold(owner, target):
		return nil
	}
	return fmt.Errorf("it controls %s, so it is not used for %s. Correct the device's address", owner, target)
}

// isUrgent reports whether a failover may be waiting for this use of the device.
func (h *handle) isUrgent() bool { return h.purpose == forFencing || h.purpose == forPowerQuery }

// canIdentifyBMC reports whether gpcs can read the GUID of the device's BMC, and relate it to a node.
func (h *handle) canIdentifyBMC() bool { return h.runner.Identities != nil && h.device.ReportsGUID() }

// needsBMCIdentity reports whether a fencing of target must call identifyBMC first, because the plan had no GUID to
// check. The built-in agent checks the GUID in its own session.
func (h *handle) needsBMCIdentity(target string) bool {
	return !h.isBuiltInIPMI() && h.canIdentifyBMC() && !h.hasRecordedGUID(target)
}

// identifyBMC checks which machine the BMC of an installed agent controls, in a separate session. It returns an error
// only if that is another node than target. The check is skipped if the session cannot be opened, because the agent may
// work nevertheless. A refused login is not repeated, because the BMC could lock the account.
func (h *handle) identifyBMC(ctx context.Context, target string) (wrongMachine error) {
	if !h.canIdentifyBMC() {
		return nil
	}
	host := h.device.Param(target, h.device.HostParams(target)...)
	key := fence.ConfigOf(h.device) + " " + host
	if _, wasRefused := h.runner.refusedLogins.Load(key); host == "" || wasRefused {
		return nil
	}
	identify := h.identifyByRedfish
	if h.device.UsesIPMI() {
		identify = h.identifyByIPMI
	}
	isRefused, err := identify(ctx, host, target)
	if isRefused {
		h.runner.refusedLogins.Store(key, true)
	}
	if err != nil {
		return fmt.Errorf("BMC %s: %w", host, err)
	}
	return nil
}

// identifyByIPMI is identifyBMC for fence_ipmilan and its variants. isRefused is true if the BMC refused the login.
func (h *handle) identifyByIPMI(ctx context.Context, host, target string) (isRefused bool, wrongMachine error) {
	// The built-in client supports neither parameter. Its login would lack a key, or reach another controller.
	needsBMCKey := h.device.Param(target, "hexadecimal_kg", "hexadecimal-kg") != ""
	isBridged := h.device.Param(target, "target") != ""
	if needsBMCKey || isBridged {
		return false, nil
	}
	// Derive a device that the built-in agent accepts, with the fixed address of the target's BMC.
	d := h.device
	d.Params = maps.Clone(d.Params)
	maps.DeleteFunc(d.Params, func(name, _ string) bool { return !builtin.IPMISupports(name) || name == "port_as_ip" })
	d.Params["ip"] = host
	d.Params["ipport"] = h.device.Param(target, "ipport")
	settings, ok := parseIPMI(d, target)
	if !ok {
		return false, nil
	}
	ctx, cancel := context.WithTimeout(ctx, guidTimeout)
	defer cancel()
	s := &session{bmc: settings, suites: &h.runner.suites}
	defer s.close()
	if err := s.connect(ctx); err != nil {
		return errors.Is(err, ipmi.ErrLoginRefused), nil
	}
	return false, h.checkIdentity(ctx, s.client, target)
}

// identifyByRedfish is identifyBMC for fence_redfish. isRefused is true if the BMC refused the login.
func (h *handle) identifyByRedfish(ctx context.Context, host, target string) (isRefused bool, wrongMachine error) {
	timeout := redfishTimeout
	if h.isUrgent() {
		timeout = guidTimeout
	}
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	guid, err := redfishGUID(ctx, h.device, host, target)
	if err != nil {
		h.runner.log.Debug("failed to read the GUID of a BMC", "device", h.device.ID, "err", h.device.Hide(err.Error()))
		return errors.Is(err, errRedfishRefused), nil
	}
	return false, h.checkGUID(guid, target)
}
