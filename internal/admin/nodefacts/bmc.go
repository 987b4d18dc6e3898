package nodefacts

import (
	"context"
	"maps"
	"slices"

	"gpcs/internal/api"
	"gpcs/internal/cib/model"
	"gpcs/internal/status/doctor"
)

// identifyBMCs asks the BMCs of the devices that run on this node without a failure for their GUID. Each BMC thus gets one login.
func (n Node) identifyBMCs(ctx context.Context) (result api.Readiness) {
	if n.CIB == nil || n.FenceDevice == nil {
		return result
	}
	c, err := model.Unpack(n.CIB, n.Now.Unix())
	if err != nil || slices.ContainsFunc(c.Nodes, func(node *model.Node) bool { return node.Unclean }) {
		return result
	}
	targets := doctor.BMCTargets(n.CIB, n.Name, n.Now.Unix())
	for _, id := range slices.Sorted(maps.Keys(targets)) {
		r := c.Find(id)
		if r == nil || r.Failed || len(r.RunningOn) == 0 || r.RunningOn[0].Name != n.Name {
			continue
		}
		if reply, err := n.FenceDevice(ctx, api.FenceDeviceRequest{Device: id, Do: api.DeviceIdentify}); err != nil {
			result.Skipped = append(result.Skipped, "the BMC of "+id+" did not report which machine it controls: "+err.Error())
		} else if reply.GUID != "" {
			result.BMCs = append(result.BMCs, api.BMCFact{Device: id, Target: targets[id], GUID: reply.GUID})
		}
	}
	return result
}
