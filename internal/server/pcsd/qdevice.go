package pcsd

import (
	"gpcs/internal/admin/command/clustercmd"
	"gpcs/internal/api"
	"gpcs/internal/cluster/qnetd/certs"
	"gpcs/internal/server/core"
)

// This file has the endpoints that "pcs quorum device" calls on each node of a cluster that uses a quorum device.
// Certificates are sent as base64.

// qdeviceService returns the service status of the quorum device client. The client is built into gpcsd, so it is
// always installed.
func (s *Server) qdeviceService(state api.State) api.Service {
	configured := false
	if cluster, err := s.CorosyncConf(); err == nil {
		configured = cluster.Device() != nil
	}
	return api.Service{Installed: true, Enabled: configured && state.Enabled, Running: state.Device != nil}
}

func (s *Server) qdeviceInit(c Call) Response {
	ca, err := clustercmd.DecodeBase64(c.Form.Get("ca_certificate"))
	if err == nil {
		err = certs.Node(s.Root.QdeviceStore()).Init(ca)
	}
	if err != nil {
		return Failure("Unable to initialize quorum device 'net': " + err.Error())
	}
	s.Log.Info("quorum device CA certificate installed", "user", c.User.Name, "from", c.RemoteAddr)
	return Success("")
}

func (s *Server) qdeviceImport(c Call) Response {
	file, err := clustercmd.DecodeBase64(c.Form.Get("certificate"))
	if err == nil {
		err = certs.Node(s.Root.QdeviceStore()).Import(file)
	}
	if err != nil {
		return Failure("Unable to import quorum device certificate: " + err.Error())
	}
	s.Log.Info("quorum device certificate imported", "user", c.User.Name, "from", c.RemoteAddr)
	return Success("")
}

func (s *Server) qdeviceDestroy(c Call) Response {
	if err := certs.Node(s.Root.QdeviceStore()).Destroy(); err != nil {
		return Failure("Unable to destroy quorum device 'net': " + core.ReasonOf(err))
	}
	s.Log.Info("quorum device certificates removed", "user", c.User.Name, "from", c.RemoteAddr)
	return Success("")
}

// qdeviceAutostart returns the command that enables or disables the quorum device client. The command changes nothing,
// because the client starts with the cluster whenever corosync.conf has a quorum device.
func (s *Server) qdeviceAutostart(done string) func(Call) Response {
	return func(_ Call) Response {
		if done == "enabled" && !s.Cluster.State().Enabled {
			return Success("corosync is not enabled, skipping")
		}
		return Success("corosync-qdevice " + done)
	}
}

// qdeviceStartStop returns the command that starts or stops the quorum device client on this node.
func (s *Server) qdeviceStartStop(do, doing, done string) func(Call) Response {
	return func(c Call) Response {
		if do == "start" && !s.Cluster.State().Running {
			return Success("corosync is not running, skipping")
		}
		if err := s.Cluster.Do(c.Context(), api.ClusterCommand{Do: do, Component: api.Qdevice}); err != nil {
			return Failure(doing + " corosync-qdevice failed: " + err.Error())
		}
		return Success("corosync-qdevice " + done)
	}
}
