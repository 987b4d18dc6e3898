package device

import (
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"maps"
	"slices"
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
	ids.RecordBMC(u.d.ID, bmc, guid)
	if node := ids.NodeWithGUID(guid); node != "" && target != "" && !strings.EqualFold(node, target) {
		return fmt.Errorf("it controls %s, so it is not used for %s. Correct the device's address", node, target)
	}
	return nil
}

// isUrgent reports whether a failover may be waiting for this use of the device.
func (u *handle) isUrgent() bool { return u.purpose == forFencing || u.purpose == forPowerQuery }

// identifyBMC runs checkIdentity for a device that an installed IPMI agent runs, in a separate session. The check is
// skipped if that session cannot be opened. A refused login is not repeated, because the BMC could lock the account.
func (u *handle) identifyBMC(ctx context.Context, target string) (wrongMachine error) {
	// With these parameters, the login would lack a key, or reach another controller than the agent does.
	isUnsupported := u.d.Params["hexadecimal_kg"] != "" || u.d.Params["target"] != "" ||
		!slices.Contains([]string{"", "none", "plug", "port"}, u.d.Params["pcmk_host_argument"])
	if u.r.Identities == nil || !u.d.UsesIPMI() || isUnsupported {
		return nil
	}
	d := u.d
	d.Params = maps.Clone(d.Params)
	maps.DeleteFunc(d.Params, func(name, _ string) bool { return !builtin.IPMISupports(name) && name != "pcmk_host_map" })
	settings, ok := parseIPMI(d, target)
	key := fence.ConfigOf(u.d) + " " + settings.Address
	if _, wasRefused := u.r.refusedLogins.Load(key); !ok || settings.host == "" || wasRefused {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, guidTimeout)
	defer cancel()
	s := &session{bmc: settings, suites: &u.r.suites}
	defer s.close()
	if err := s.connect(ctx); err != nil {
		if errors.Is(err, ipmi.ErrLoginRefused) {
			u.r.refusedLogins.Store(key, true)
		}
		return nil
	}
	if err := u.checkIdentity(ctx, s.client, target); err != nil {
		return fmt.Errorf("BMC %s: %w", settings.host, err)
	}
	return nil
}
