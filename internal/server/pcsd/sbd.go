package pcsd

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"time"

	"gpcs/internal/api"
	"gpcs/internal/base/version"
	"gpcs/internal/cib"
	"gpcs/internal/cib/cibacl"
	"gpcs/internal/cib/store"
	"gpcs/internal/cib/txn"
	"gpcs/internal/fence/watchdog"
)

// sbdService returns the service status of SBD. SBD is built into gpcsd, so it is always installed.
func (s *Server) sbdService() api.Service {
	settings, err := watchdog.Load(s.Root)
	version := version.Pacemaker
	return api.Service{Installed: true, Enabled: err == nil && settings.Enabled, Running: s.Cluster.State().Watchdog != "", Version: &version}
}

// checkSBD reports whether the watchdog and the disks that the request names exist on this node.
func (s *Server) checkSBD(c Call) Response {
	out := map[string]any{"sbd": s.sbdService()}
	if name := c.Form.Get("watchdog"); name != "" {
		exists := slices.Contains(watchdog.List(s.Root), name)
		if !exists { // the administrator may name a path outside /dev
			_, err := os.Stat(s.Root.Join(name))
			exists = err == nil
		}
		out["watchdog"] = map[string]any{"path": name, "exist": exists, "is_supported": exists}
	}
	var devices []string
	if list := c.Form.Get("device_list"); list != "" && json.Unmarshal([]byte(list), &devices) != nil {
		return Failure("Invalid input data format")
	}
	disks := []map[string]any{}
	for _, d := range devices {
		info, err := os.Stat(s.Root.Join(d))
		disks = append(disks, map[string]any{"path": d, "exist": err == nil, "block_device": err == nil && info.Mode().Type() == os.ModeDevice})
	}
	out["device_list"] = disks
	return Response{JSON: out}
}

func (s *Server) getSBDConfig(Call) Response {
	data, err := os.ReadFile(watchdog.File(s.Root))
	if errors.Is(err, fs.ErrNotExist) { // return the defaults from the sbd package's configuration file
		return Success(fmt.Sprintf("SBD_WATCHDOG_DEV=%s\nSBD_WATCHDOG_TIMEOUT=%d\n", watchdog.Default, watchdog.DefaultTimeout/time.Second))
	}
	if err != nil {
		return Failure("Unable to read SBD configuration: " + err.Error())
	}
	return Success(string(data))
}

func (s *Server) setSBDConfig(c Call) Response {
	config := c.Form.Get("config")
	if config == "" {
		return Failure("Parameter \"config\" required")
	}
	if err := watchdog.Save(s.Root, []byte(config)); err != nil {
		return Failure("Unable to save SBD configuration: " + err.Error())
	}
	s.Log.Info("SBD configuration saved", "user", c.User.Name, "from", c.RemoteAddr)
	return Success("SBD configuration saved.")
}

func (s *Server) setSBDEnabled(on bool, done string) func(Call) Response {
	return func(c Call) Response {
		if err := watchdog.Enable(s.Root, on); err != nil {
			return Failure("Error: " + err.Error() + "\n")
		}
		s.Log.Info(done, "user", c.User.Name, "from", c.RemoteAddr)
		return Success(done)
	}
}

// watchdogTimeouts are the old and new names of the cluster property that sets how long to wait for a lost node's
// watchdog to reset it.
var watchdogTimeouts = []string{"stonith-watchdog-timeout", "fencing-watchdog-timeout"}

// setWatchdogTimeout returns a command that sets the watchdog timeout property to value, or removes it if value is
// empty. pcs calls it when it enables or disables SBD, because the old timeout no longer matches the watchdogs. If
// cluster services are stopped, the command fails if the property may be set, and otherwise does nothing.
func (s *Server) setWatchdogTimeout(value string) func(Call) Response {
	return func(c Call) Response {
		if !s.Cluster.State().Running {
			data, err := store.Newest(s.Root.CIBDir())
			if err != nil && !errors.Is(err, fs.ErrNotExist) {
				return Failure(fmt.Sprintf("cannot check the property stonith-watchdog-timeout: %v. Make the file readable, and try again", err))
			}
			if slices.ContainsFunc(watchdogTimeouts, func(name string) bool { return bytes.Contains(data, []byte(`name="`+name+`"`)) }) {
				return Failure("the cluster is stopped. Start it, and then set or remove the property stonith-watchdog-timeout")
			}
			return Success("OK")
		}
		doc, err := s.Cluster.Document(c.Context(), false)
		if err == nil {
			_, err = s.Submit(c.Context(), c.User, txn.Request{Client: "pcsd", Ops: watchdogTimeoutOps(doc, value)})
		}
		if errors.Is(err, cibacl.ErrDenied) {
			return forbidden(err)
		}
		if err != nil {
			return Failure("ERROR: " + err.Error())
		}
		s.Log.Info("stonith-watchdog-timeout changed", "value", value, "user", c.User.Name, "from", c.RemoteAddr)
		return Success("OK")
	}
}

// watchdogTimeoutOps returns the CIB operations that remove the property under both of its names, and then set it to
// value unless value is empty.
func watchdogTimeoutOps(doc *cib.Document, value string) []cib.Op {
	const set, section = "cib-bootstrap-options", "/cib/configuration/crm_config/cluster_property_set"
	var ops []cib.Op
	for _, name := range watchdogTimeouts {
		ops = append(ops, cib.Op{Kind: cib.Delete, Path: section + "/nvpair[@name='" + name + "']"})
	}
	if value == "" {
		return ops
	}
	setID := set
	if sets := cib.PropertySets(doc); len(sets) > 0 {
		setID = cmp.Or(cib.ID(sets[0]), set)
	}
	config, properties := cib.NewElement("crm_config"), cib.NewElement("cluster_property_set", "id", setID)
	properties.AddChild(cib.NewElement("nvpair", "id", setID+"-"+watchdogTimeouts[0], "name", watchdogTimeouts[0], "value", value))
	config.AddChild(properties)
	return append(ops, cib.Op{Kind: cib.Modify, XML: string(cib.Print(config))})
}
