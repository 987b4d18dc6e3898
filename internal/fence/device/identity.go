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

// MachineIDs returns the identifiers of this machine that a BMC may report, in hexadecimal. In a virtual machine, systemd
// derives the machine ID from the product UUID.
func MachineIDs(root paths.Root) (ids []string) {
	for _, name := range []string{"/sys/class/dmi/id/product_uuid", "/etc/machine-id"} {
		if text, err := bounded.ReadFile(root.Join(name), 4096); err == nil && len(text) >= 32 {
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
	// RecordBMC notes the GUID that a device has read from a BMC. It does not block.
	RecordBMC(device string, bmc fence.BMC, guid string)
}

// guidTimeout limits Get System GUID, because the command is optional, and a BMC may ignore it. It also limits the login
// next to an installed agent.
const guidTimeout = time.Second

// checkIdentity records the GUID of a BMC after a login. It returns an error if that GUID belongs to a node other than
// target, which may be "". The plan makes the same check, but its CIB may lack the GUID or have an earlier one.
func (u *handle) checkIdentity(ctx context.Context, client *ipmi.Client, target string) error {
	ids, bmc := u.r.Identities, u.d.BMCFor(target)
	guid := hex.EncodeToString(client.LoginGUID())
	if ids.NodeWithGUID(guid) == "" {
		if u.isUrgent() && ids.HasBMC(u.d.ID, bmc) {
			return nil
		}
		ctx, cancel := context.WithTimeout(ctx, guidTimeout)
		defer cancel()
		if system, err := client.SystemGUID(ctx); err == nil {
			guid = hex.EncodeToString(system)
		} else if !isRejection(err) && ids.HasBMC(u.d.ID, bmc) {
			return nil // the response may only have been lost, so keep the recorded GUID
		}
	}
	return u.checkGUID(guid, target)
}

// checkGUID records the GUID of the BMC that the device contacts for target. It returns an error if the GUID belongs to
// another node.
func (u *handle) checkGUID(guid, target string) error {
	ids := u.r.Identities
	ids.RecordBMC(u.d.ID, u.d.BMCFor(target), guid)
	if node := ids.NodeWithGUID(guid); node != "" && target != "" && !strings.EqualFold(node, target) {
		return fmt.Errorf("it controls %s, so it is not used for %s. Correct the device's address", node, target)
	}
	return nil
}

// isUrgent reports whether a failover may be waiting for this use of the device.
func (u *handle) isUrgent() bool { return u.purpose == forFencing || u.purpose == forPowerQuery }

// identifyBMC checks which machine the BMC of an installed agent controls, in a separate session. The check is skipped if
// that session cannot be opened. A refused login is not repeated, because the BMC could lock the account.
func (u *handle) identifyBMC(ctx context.Context, target string) (wrongMachine error) {
	if u.r.Identities == nil || !u.d.ReportsGUID() {
		return nil
	}
	host := u.d.Param(target, u.d.HostParams(target)...)
	key := fence.ConfigOf(u.d) + " " + host
	if _, wasRefused := u.r.refusedLogins.Load(key); host == "" || wasRefused {
		return nil
	}
	identify := u.identifyByRedfish
	if u.d.UsesIPMI() {
		identify = u.identifyByIPMI
	}
	isRefused, err := identify(ctx, host, target)
	if isRefused {
		u.r.refusedLogins.Store(key, true)
	}
	if err != nil {
		return fmt.Errorf("BMC %s: %w", host, err)
	}
	return nil
}

func (u *handle) identifyByIPMI(ctx context.Context, host, target string) (isRefused bool, wrongMachine error) {
	// With these parameters, the login would lack a key, or reach another controller than the agent does.
	if u.d.Param(target, "hexadecimal_kg", "hexadecimal-kg") != "" || u.d.Param(target, "target") != "" {
		return false, nil
	}
	d := u.d
	d.Params = maps.Clone(d.Params)
	maps.DeleteFunc(d.Params, func(name, _ string) bool { return !builtin.IPMISupports(name) || name == "port_as_ip" })
	d.Params["ip"], d.Params["ipport"] = host, u.d.Param(target, "ipport")
	settings, ok := parseIPMI(d, target)
	if !ok {
		return false, nil
	}
	ctx, cancel := context.WithTimeout(ctx, guidTimeout)
	defer cancel()
	s := &session{bmc: settings, suites: &u.r.suites}
	defer s.close()
	if err := s.connect(ctx); err != nil {
		return errors.Is(err, ipmi.ErrLoginRefused), nil
	}
	return false, u.checkIdentity(ctx, s.client, target)
}

func (u *handle) identifyByRedfish(ctx context.Context, host, target string) (isRefused bool, wrongMachine error) {
	timeout := redfishTimeout
	if u.isUrgent() {
		timeout = guidTimeout
	}
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	guid, err := redfishGUID(ctx, u.d, host, target)
	if err != nil {
		u.r.log.Debug("failed to read the GUID of a BMC", "device", u.d.ID, "err", u.d.Hide(err.Error()))
		return errors.Is(err, errRedfishRefused), nil
	}
	return false, u.checkGUID(guid, target)
}
