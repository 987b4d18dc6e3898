package nodefacts

import (
	"bytes"
	"context"
	"fmt"
	"slices"
	"strconv"
	"time"

	"gpcs/internal/api"
	"gpcs/internal/base/launch"
)

const repairTimeout = 30 * time.Second

func refusal(message string) error { return &api.Error{Code: api.CodeInvalid, Message: message} }

// Repair applies a repair. It returns an *api.Error if the repair does not apply to this node.
func (n Node) Repair(ctx context.Context, r api.Repair) error {
	ctx, cancel := context.WithTimeout(ctx, repairTimeout)
	defer cancel()
	switch r.Do {
	case api.RepairOpenFirewall:
		return n.openFirewall(ctx, r.Zone)
	case api.RepairDisableUnit:
		if !slices.ContainsFunc(n.enabledUnits(n.needs()), func(u api.UnitFact) bool { return u.Exact && u.Unit == r.Unit }) {
			return refusal(strconv.Quote(r.Unit) + " is not an enabled unit that the cluster manages on this node")
		}
		return n.run(ctx, "systemctl", "disable", "--", r.Unit)
	}
	return refusal("unknown repair " + strconv.Quote(r.Do))
}

func (n Node) run(ctx context.Context, program string, args ...string) error {
	if out, err := launch.Command(n.Root.Join("/usr/bin/"+program), args...).CombinedOutput(ctx); err != nil {
		return fmt.Errorf("run %s: %w: %s", program, err, bytes.TrimSpace(out))
	}
	return nil
}
