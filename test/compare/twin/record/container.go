package record

import (
	"context"
	"os"
	"slices"

	"gpcs/internal/cib"
	"gpcs/internal/sandbox"
	"gpcs/test/compare/twin/sequence"
)

// killContainer kills the container of a guest node, and waits for the cluster to call an agent. It leaves an
// unmanaged container alone, because Pacemaker then repeats the stops of the guest's resources without end.
func (c *cluster) killContainer(ctx context.Context, node string, fault sequence.Fault) error {
	container := c.seq.Guests[slices.Index(c.seq.GuestNodes(), node)].Container
	host := c.activeNode(container)
	if host == "" {
		return nil
	}
	if managed, err := c.isManaged(ctx, container); !managed {
		return err
	}
	if fault == sequence.StartError {
		if err := os.WriteFile(c.path("fail", host+"."+container+".start"), nil, 0o644); err != nil {
			return err
		}
	}
	before := c.callLogSize()
	if _, err := c.output(ctx, host, sandbox.SharedMount+"/container", "stop", container); err != nil {
		return err
	}
	timeout := containerTimeout
	if exists(c.path("fail", "held")) { // the recovery may wait for the held action, which must not time out
		timeout = monitorTimeout
	}
	awaitCondition(ctx, timeout, func() bool { return c.callLogSize() != before })
	return nil
}

// isManaged reports whether crm_mon shows a resource as managed.
func (c *cluster) isManaged(ctx context.Context, resource string) (bool, error) {
	r, err := c.runCommand(ctx, []string{"crm_mon", "--output-as=xml", "--inactive"})
	if err != nil {
		return false, err
	}
	status, err := cib.ParseElement([]byte(r.stdout))
	return err == nil && status.FindElement("resources//resource[@id='"+resource+"'][@managed='true']") != nil, err
}
