package pcsd

import (
	"maps"
	"slices"
	"sync"

	"gpcs/internal/auth"
	"gpcs/internal/server/core"
)

// Server implements the HTTP API of pcsd.
type Server struct {
	*core.Backend
	remoteNode RemoteNode

	files          sync.Mutex // held while configuration files are changed
	lastConfChange confChange // the last change of corosync.conf; guarded by files
}

// New returns the pcsd API of a node.
func New(backend *core.Backend, remoteNode RemoteNode) *Server {
	return &Server{Backend: backend, remoteNode: remoteNode}
}

// Routes returns the routes that pcs and other pcsd clients use. None of them accepts a session.
func (s *Server) Routes() []core.Route {
	table := []core.Route{
		{Pattern: "/remote/auth", Need: core.Public, Handle: core.IgnoringUser(s.login)},
		{Pattern: "/remote/{command}", Need: auth.None, Handle: core.IgnoringUser(s.unknownRemoteCommand)},
		{Pattern: "/run_pcs", Need: core.PerCommand, Format: formatRunPCS, Handle: s.runPCS},
		{Pattern: "/api/v1/*", Need: core.PerCommand, Format: FormatV1, Handle: s.apiV1},
		{Pattern: "/api/v2/task/{verb}", Need: core.PerCommand, Format: formatV2, Handle: s.apiV2},
	}
	return append(table, s.RemoteRoutes(s.Commands())...)
}

// RemoteRoutes returns the routes below /remote for a set of commands.
func (s *Server) RemoteRoutes(commands map[string]Command) (table []core.Route) {
	for _, name := range slices.Sorted(maps.Keys(commands)) {
		c := commands[name]
		table = append(table, core.Route{Methods: core.MethodGetPost, Pattern: "/remote/" + name, Need: c.Need, Handle: s.FormHandler(c.Run)})
	}
	return table
}

// Command is an endpoint that takes form parameters.
type Command struct {
	Need auth.Level
	Run  func(Call) Response
}

// Commands returns the endpoints below /remote, with the permissions that pcsd requires. All accept GET and POST.
func (s *Server) Commands() map[string]Command {
	return map[string]Command{
		"add_acl":                               {auth.Grant, s.addACL},
		"add_acl_role":                          {auth.Grant, s.addACLRole},
		"booth_get_config":                      {auth.Read, s.boothGetConfig},
		"booth_save_files":                      {auth.Write, WithJSON(s.boothSaveFiles)},
		"booth_set_config":                      {auth.Write, WithJSON(s.boothSetConfig)},
		"capabilities":                          {auth.None, s.capabilities},
		"check_auth":                            {auth.None, func(Call) Response { return Response{JSON: map[string]bool{"success": true}} }},
		"check_host":                            {auth.Read, s.checkHost},
		"check_sbd":                             {auth.Read, s.checkSBD},
		"cluster_add_nodes":                     {auth.Full, s.legacyV1("cluster.add_nodes")},
		"cluster_destroy":                       {auth.Full, s.onNodes("destroy", s.clusterAction("destroy", "Successfully destroyed cluster"))},
		"cluster_disable":                       {auth.Write, s.clusterAction("disable", "Cluster Disabled")},
		"cluster_enable":                        {auth.Write, s.clusterAction("enable", "Cluster Enabled")},
		"cluster_start":                         {auth.Write, s.onNodes("start", s.clusterAction("start", "Starting Cluster...\n"))},
		"cluster_status_plaintext":              {auth.Read, s.legacyV1("status.full_cluster_status_plaintext")},
		"cluster_stop":                          {auth.Write, s.onNodes("stop", s.clusterStop)},
		"config_restore":                        {auth.Full, s.configRestore},
		"get_cluster_known_hosts":               {auth.Full, s.clusterKnownHosts},
		"get_configs":                           {auth.Full, s.getConfigs},
		"get_corosync_conf":                     {auth.Read, s.getCorosyncConf},
		"get_sbd_config":                        {auth.Read, s.getSBDConfig},
		"get_quorum_info":                       {auth.Read, s.quorumInfo},
		"get_permissions":                       {auth.Grant, s.getPermissions},
		"known_hosts_change":                    {auth.Full, s.knownHostsChange},
		"manage_services":                       {auth.Write, WithJSON(s.manageServices)},
		"pacemaker_node_status":                 {auth.Read, s.nodeStatus},
		"put_file":                              {auth.Full, WithJSON(s.putFile)},
		"qdevice_client_disable":                {auth.Write, s.qdeviceAutostart("disabled")},
		"qdevice_client_enable":                 {auth.Write, s.qdeviceAutostart("enabled")},
		"qdevice_client_start":                  {auth.Write, s.qdeviceStartStop("start", "Starting", "started")},
		"qdevice_client_stop":                   {auth.Write, s.qdeviceStartStop("stop", "Stopping", "stopped")},
		"qdevice_net_client_destroy":            {auth.Full, s.qdeviceDestroy},
		"qdevice_net_client_import_certificate": {auth.Full, s.qdeviceImport},
		"qdevice_net_client_init_certificate_storage": {auth.Full, s.qdeviceInit},
		"qdevice_net_get_ca_certificate":              {auth.Read, s.qnetdCA},
		"qdevice_net_sign_node_certificate":           {auth.Read, s.qnetdSign},
		"reload_corosync_conf":                        {auth.Write, s.reloadCorosyncConf},
		"remove_acl":                                  {auth.Grant, s.removeACL},
		"remove_acl_roles":                            {auth.Grant, s.removeACLRoles},
		"remove_file":                                 {auth.Write, WithJSON(s.removeFile)},
		"remove_nodes_from_cib":                       {auth.Write, WithJSON(s.removeNodesFromCIB)},
		"remove_stonith_watchdog_timeout":             {auth.Write, s.setWatchdogTimeout("")},
		"set_stonith_watchdog_timeout_to_zero":        {auth.Write, s.setWatchdogTimeout("0")},
		"sbd_disable":                                 {auth.Write, s.setSBDEnabled(false, "SBD disabled")},
		"sbd_enable":                                  {auth.Write, s.setSBDEnabled(true, "SBD enabled")},
		"set_certs":                                   {auth.Full, s.setCerts},
		"set_configs":                                 {auth.Full, s.setConfigs},
		"set_corosync_conf":                           {auth.Full, s.setCorosyncConf},
		"set_permissions":                             {auth.Grant, s.SetPermissions},
		"set_sbd_config":                              {auth.Write, s.setSBDConfig},
		"set_sync_options":                            {auth.Full, s.setSyncOptions},
		"status":                                      {auth.Read, s.nodeServices},
	}
}
