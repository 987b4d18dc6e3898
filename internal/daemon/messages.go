package daemon

import (
	"gpcs/internal/cluster/libcorosync/ipcserver"
	"gpcs/internal/daemon/driver"
	"gpcs/internal/daemon/filewatch"
	"gpcs/internal/daemon/jobs"
	"gpcs/internal/engine/attr/attrd"
	"gpcs/internal/engine/health/healthd"
	"gpcs/internal/engine/virtualip"
	"gpcs/internal/history/recorder"
	"gpcs/internal/status/service/clienttest"
	"gpcs/internal/status/warnings"
)

// messageHandler processes a message from another node. Handlers run one at a time, in the order in which each sender
// sent its messages, and must not block.
type messageHandler func(from uint32, payload []byte)

// messageHandlers returns the handler for each message kind. All components must have been constructed.
func (i *instance) messageHandlers(d *Daemon) map[string]messageHandler {
	return map[string]messageHandler{
		driver.KindExecute:  i.control.receiver.HandleExecute,
		driver.KindQuery:    i.control.receiver.HandleQuery,
		driver.KindRefused:  i.control.dc.HandleRefused,
		driver.KindEnded:    i.control.dc.HandleEnded,
		driver.KindIdle:     i.control.dc.HandleIdleRequest,
		driver.KindIsIdle:   i.control.dc.HandleIdleResponse,
		driver.KindCapacity: i.control.dc.HandleCapacity,

		kindReload: func(uint32, []byte) { d.reloadInBackground() },
		kindKill:   func(_ uint32, payload []byte) { d.handleKill(i, payload) },

		healthd.KindDrain:         i.resources.health.HandleDrain,
		warnings.Kind:             i.reporting.warnings.HandleMessage,
		warnings.KindNotices:      i.reporting.notices.HandleMessage,
		clienttest.Kind:           i.reporting.clientTests.HandleMessage,
		virtualip.KindConnections: i.resources.connections.HandleMessage,
		filewatch.Kind:            i.reporting.files.HandleMessage,
		attrd.KindDampen:          i.attributes.service.HandleDampen,
		attrd.KindPrivate:         i.attributes.service.HandlePrivate,
		ipcserver.KindCPG:         i.ipcServer.HandleCPG,
		jobs.KindQuery:            i.jobs.HandleQuery,
		jobs.KindHost:             i.jobs.HandleHost,
		recorder.KindRecords:      i.reporting.recorder.HandleRecords,
		recorder.KindSyncRequest:  i.reporting.recorder.HandleSyncRequest,
		recorder.KindSyncResponse: i.reporting.recorder.HandleSyncResponse,
	}
}

// receive dispatches a message from another node. Kinds without a handler go to the fencing service, which defines
// its own kinds.
func (i *instance) receive(from uint32, kind string, payload []byte) {
	if handle, ok := i.handlers[kind]; ok {
		handle(from, payload)
		return
	}
	i.fencing.service.Receive(from, kind, payload)
}
