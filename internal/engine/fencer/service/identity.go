package service

import (
	"gpcs/internal/cib"
	"gpcs/internal/cib/txn"
	"gpcs/internal/fence"
)

// identities implements device.Identities with the records in the CIB.
type identities struct{ s *Service }

func (i identities) NodeWithGUID(guid string) string {
	i.s.mu.Lock()
	defer i.s.mu.Unlock()
	return fence.IdentitiesOf(i.s.opt.Node.Cluster().Doc).NodeWithGUID(guid)
}

func (i identities) HasBMC(device string, bmc fence.BMC) bool {
	i.s.mu.Lock()
	defer i.s.mu.Unlock()
	return fence.IdentitiesOf(i.s.opt.Node.Cluster().Doc).HasBMC(device, bmc)
}

// RecordBMC stores the GUID that a BMC has reported, unless the CIB has it. It does not repeat a failed request,
// because the next login does.
func (i identities) RecordBMC(device string, bmc fence.BMC, guid string) {
	s := i.s
	s.mu.Lock()
	defer s.mu.Unlock()
	ops := fence.IdentitiesOf(s.opt.Node.Cluster().Doc).RecordBMC(device, bmc, guid)
	if ops != nil && s.ctx.Err() == nil { // Run waits for no worker that is added after it has stopped
		s.workers.Go(func() { s.submit(ops) })
	}
}

// announceMachine records the GUIDs of this node's machine, if a BMC could report one of them and doc lacks them.
func (s *Service) announceMachine(doc *cib.Document) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.isAnnouncing || s.ctx.Err() != nil || !s.core.ReadsGUIDs() {
		return
	}
	ops := fence.IdentitiesOf(doc).RecordMachine(s.opt.Fencer.Name, s.guids)
	if ops == nil {
		return
	}
	s.isAnnouncing = true
	s.workers.Go(func() {
		s.submit(ops)
		s.mu.Lock()
		defer s.mu.Unlock()
		s.isAnnouncing = false
	})
}

func (s *Service) submit(ops []cib.Op) {
	r := txn.Request{Origin: s.opt.Fencer.Name, Client: "pacemaker-fenced", User: "hacluster", Ops: ops}
	if err := s.opt.Node.Submit(s.ctx, r); err != nil && s.ctx.Err() == nil {
		s.opt.Log.Warn("failed to record the GUID of a machine or BMC", "err", err)
	}
}
