package server

import (
	"gpcs/internal/api"
	"gpcs/internal/qnetd/certs"
	"gpcs/internal/server/library"
)

// What "pcs quorum device" does on each node of a cluster that gets an arbiter.
// Certificates are base64.

// qdeviceService is the client of an arbiter as pcsd speaks of services: it is built in.
func (s *Server) qdeviceService(state api.State) api.Service {
	configured := false
	if cluster, err := s.corosyncConf(); err == nil {
		configured = cluster.Device() != nil
	}
	return api.Service{Installed: true, Enabled: configured && state.Enabled, Running: state.Device != nil}
}

func (s *Server) qdeviceBegin(c call) answer {
	ca, err := library.DecodeBase64(c.Form.Get("ca_certificate"))
	if err == nil {
		err = certs.Node(s.Root.QdeviceStore()).Begin(ca)
	}
	if err != nil {
		return failed("Unable to initialize quorum device 'net': " + err.Error())
	}
	s.Log.Info("this node trusts another arbiter", "user", c.user.Name, "from", c.RemoteAddr)
	return said("")
}

func (s *Server) qdeviceImport(c call) answer {
	file, err := library.DecodeBase64(c.Form.Get("certificate"))
	if err == nil {
		err = certs.Node(s.Root.QdeviceStore()).Import(file)
	}
	if err != nil {
		return failed("Unable to import quorum device certificate: " + err.Error())
	}
	s.Log.Info("this node has a certificate for its arbiter", "user", c.user.Name, "from", c.RemoteAddr)
	return said("")
}

func (s *Server) qdeviceDestroy(c call) answer {
	if err := certs.Node(s.Root.QdeviceStore()).Destroy(); err != nil {
		return failed("Unable to destroy quorum device 'net': " + reasonOf(err))
	}
	s.Log.Info("this node's certificate for an arbiter is removed", "user", c.user.Name, "from", c.RemoteAddr)
	return said("")
}

// qdeviceBoot answers who wants the client to start with the cluster, or not to. It
// does while there is a device in corosync.conf.
func qdeviceBoot(done string) func(*Server, call) answer {
	return func(s *Server, _ call) answer {
		if done == "enabled" && !s.Cluster.State().Enabled {
			return said("corosync is not enabled, skipping")
		}
		return said("corosync-qdevice " + done)
	}
}

// qdeviceSwitch has the client of an arbiter begin or end on this node.
func qdeviceSwitch(do, doing, done string) func(*Server, call) answer {
	return func(s *Server, c call) answer {
		if do == "start" && !s.Cluster.State().Running {
			return said("corosync is not running, skipping")
		}
		if err := s.Cluster.Do(c.Context(), api.ClusterCommand{Do: do, Component: api.Qdevice}); err != nil {
			return failed(doing + " corosync-qdevice failed: " + err.Error())
		}
		return said("corosync-qdevice " + done)
	}
}
