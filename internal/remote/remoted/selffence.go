package remoted

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"strings"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/model"
	"gpcs/internal/cib/value"
	"gpcs/internal/fence"
	"gpcs/internal/fence/selffence"
	"gpcs/internal/remote/wire"
)

// With SBD disks, a remote node keeps running only as long as it can read them. Without disks, it holds a lease for as
// long as the connected cluster node confirms that the partition has quorum and that this node is not to be fenced. The
// lease matters only after a cluster has announced that it relies on the watchdog.

// SelfFence is the part of selffence.Session that a Host uses.
type SelfFence interface {
	Disks() int
	Timeout() time.Duration
	Inherited() bool
	RequireLease()
	RenewLease(confirm func() bool, length time.Duration)
}

// leaseLength returns the length of a lease. Together with the watchdog timeout, it must be
// less than fence.MinWatchdogWait.
func (h *Host) leaseLength() time.Duration { return h.opts.SelfFence.Timeout() / 2 }

// requestWatchdogCheck makes a Pacemaker cluster announce its stonith-watchdog-timeout. Pacemaker does that only when
// the host opens an IPC session, which sbd does on a host with pacemaker-remoted. The caller must hold Host.mu.
func requestWatchdogCheck(c *client) {
	id := rand.Text()
	c.send(wire.ToCluster(wire.Connect, id, wire.ProxyServer, "crmd"))
	c.send(wire.ToCluster(wire.Destroy, id))
}

// checkWatchdog handles lrmd_check, by which a Pacemaker cluster announces its
// stonith-watchdog-timeout. If this node cannot guarantee a reset within that timeout, checkWatchdog disconnects the
// cluster. The caller must hold h.mu.
func (h *Host) checkWatchdog(c *client, m *cib.Element) {
	text := wire.Attr(wire.Data(m), "lrmd_watchdog")
	ms, ok := value.Milliseconds(strings.TrimPrefix(text, "-"))
	if text == "" || ok && ms == 0 {
		return
	}
	s, reason := h.opts.SelfFence, ""
	switch {
	case s == nil:
		reason = "SBD is not enabled on this node; configure it and run 'systemctl enable sbd_remote'"
	case s.Disks() > 0:
		reason = "this node keeps running as long as it can read its SBD disks; unset stonith-watchdog-timeout"
	case strings.HasPrefix(text, "-"): // a negative value means twice the watchdog timeout, which is always long enough
	case time.Duration(ms)*time.Millisecond < fence.MinWatchdogWait(s.Timeout()):
		reason = fmt.Sprintf("the timeout is too short for this node's watchdog; set stonith-watchdog-timeout to at least %v", fence.MinWatchdogWait(s.Timeout()))
	}
	if reason != "" {
		c.refused = true
		_ = c.conn.SetDeadline(time.Now()) // ends reading and writing
		h.log.Error("rejected cluster connection: this node cannot honor stonith-watchdog-timeout", "stonith-watchdog-timeout", text, "reason", reason)
		return
	}
	s.RequireLease()
	h.needsLease = true
}

// renewLeases renews the self-fencing lease periodically until ctx ends.
func (h *Host) renewLeases(ctx context.Context) {
	if h.opts.SelfFence == nil {
		return
	}
	ticker := time.NewTicker(h.leaseLength() / 2)
	defer ticker.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-ticker.C:
		}
		h.mu.Lock()
		needed := h.needsLease && h.opts.SelfFence.Disks() == 0 || h.unknownResources
		h.mu.Unlock()
		if !needed {
			continue
		}
		h.opts.SelfFence.RenewLease(func() bool {
			err := h.confirmMembership(ctx)
			if err != nil {
				h.log.Debug("lease not renewed", "err", err)
			}
			return err == nil
		}, h.leaseLength())
	}
}

// confirmMembership returns nil if the cluster has quorum and considers this node healthy.
func (h *Host) confirmMembership(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, h.leaseLength())
	defer cancel()
	s, err := h.openSession("crmd")
	if err != nil {
		return err
	}
	defer s.close()
	var info *cib.Element
	if _, err := s.request(ctx, "root", wire.ControllerRequest(wire.NodeInfo), func(m *cib.Element) {
		if n := m.FindElement("crm_xml/node"); n != nil {
			info = n
		}
	}); err != nil {
		return err
	}
	if info == nil || wire.Attr(info, "have-quorum") != "true" {
		return errors.New("the connected cluster node has no quorum")
	}
	doc, err := h.Cluster().Document(ctx, true)
	if err != nil {
		return err
	}
	cluster, err := model.Unpack(doc, time.Now().Unix())
	if err != nil {
		return err
	}
	node := cluster.Node(wire.Attr(info, "uname"))
	if node == nil || !node.Online || node.Unclean {
		return errors.New("the cluster considers this node offline or unclean")
	}
	if len(node.Active) == 0 {
		h.mu.Lock()
		h.unknownResources = false
		h.mu.Unlock()
	}
	return nil
}

// Observe returns the host's state for the self-fencing processes.
func (h *Host) Observe() selffence.Observation {
	h.mu.Lock()
	defer h.mu.Unlock()
	return selffence.Observation{Idle: !h.unknownResources && len(h.exec.Active()) == 0}
}
