package server

import (
	"encoding/json"
	"maps"
	"net/http"
	"strconv"

	"gpcs/internal/auth"
)

// call is one request of a /remote command.
type call struct {
	*http.Request
	user auth.User
}

// answer is what a /remote command says: a text, or a value as JSON.
type answer struct {
	status int // 0 = 200
	text   string
	json   any
}

// taking hands a command its parameter data_json.
func taking[T any](run func(*Server, call, T) answer) func(*Server, call) answer {
	return func(s *Server, c call) answer {
		var data T
		switch {
		case !c.Form.Has("data_json"):
			return failed("Missing required parameter 'data_json'")
		case json.Unmarshal([]byte(c.Form.Get("data_json")), &data) != nil:
			return failed("Invalid input data format")
		}
		return run(s, c, data)
	}
}

func said(text string) answer   { return answer{text: text} }
func failed(text string) answer { return answer{status: http.StatusBadRequest, text: text} }

// forbidden is the response to a request that a permission or the CIB ACLs deny.
func forbidden(err error) answer {
	return answer{status: http.StatusForbidden, text: "Permission denied\n" + err.Error()}
}

// remoteCommand is one of pcsd's endpoints: who may and what it does.
type remoteCommand struct {
	need auth.Level
	run  func(*Server, call) answer
}

// remoteCommands are pcsd's endpoints that we serve, with the permission that
// pcsd asks for. All take GET and POST, as pcsd does.
func remoteCommands() map[string]remoteCommand {
	list := map[string]remoteCommand{
		"booth_get_config":                      {auth.Read, (*Server).boothGetConfig},
		"booth_save_files":                      {auth.Write, taking((*Server).boothSaveFiles)},
		"booth_set_config":                      {auth.Write, taking((*Server).boothSetConfig)},
		"capabilities":                          {auth.None, (*Server).capabilities},
		"check_auth":                            {auth.None, func(*Server, call) answer { return answer{json: map[string]bool{"success": true}} }},
		"check_host":                            {auth.Read, (*Server).checkHost},
		"check_sbd":                             {auth.Read, (*Server).checkSBD},
		"cluster_add_nodes":                     {auth.Full, legacyV1("cluster.add_nodes")},
		"cluster_destroy":                       {auth.Full, onNodes("destroy", clusterSwitch("destroy", "Successfully destroyed cluster"))},
		"cluster_disable":                       {auth.Write, clusterSwitch("disable", "Cluster Disabled")},
		"cluster_enable":                        {auth.Write, clusterSwitch("enable", "Cluster Enabled")},
		"cluster_start":                         {auth.Write, onNodes("start", clusterSwitch("start", "Starting Cluster...\n"))},
		"cluster_status_plaintext":              {auth.Read, legacyV1("status.full_cluster_status_plaintext")},
		"cluster_stop":                          {auth.Write, onNodes("stop", (*Server).clusterStop)},
		"config_restore":                        {auth.Full, (*Server).configRestore},
		"get_cluster_known_hosts":               {auth.Full, (*Server).clusterKnownHosts},
		"get_configs":                           {auth.Full, (*Server).getConfigs},
		"get_corosync_conf":                     {auth.Read, (*Server).getCorosyncConf},
		"get_sbd_config":                        {auth.Read, (*Server).getSBDConfig},
		"get_quorum_info":                       {auth.Read, (*Server).quorumInfo},
		"get_permissions":                       {auth.Grant, (*Server).getPermissions},
		"known_hosts_change":                    {auth.Full, (*Server).knownHostsChange},
		"manage_services":                       {auth.Write, taking((*Server).manageServices)},
		"pacemaker_node_status":                 {auth.Read, (*Server).nodeStatus},
		"put_file":                              {auth.Full, taking((*Server).putFile)},
		"qdevice_client_disable":                {auth.Write, qdeviceBoot("disabled")},
		"qdevice_client_enable":                 {auth.Write, qdeviceBoot("enabled")},
		"qdevice_client_start":                  {auth.Write, qdeviceSwitch("start", "Starting", "started")},
		"qdevice_client_stop":                   {auth.Write, qdeviceSwitch("stop", "Stopping", "stopped")},
		"qdevice_net_client_destroy":            {auth.Full, (*Server).qdeviceDestroy},
		"qdevice_net_client_import_certificate": {auth.Full, (*Server).qdeviceImport},
		"qdevice_net_client_init_certificate_storage": {auth.Full, (*Server).qdeviceBegin},
		"qdevice_net_get_ca_certificate":              {auth.Read, (*Server).qnetdCA},
		"qdevice_net_sign_node_certificate":           {auth.Read, (*Server).qnetdSign},
		"reload_corosync_conf":                        {auth.Write, (*Server).reloadCorosyncConf},
		"remove_file":                                 {auth.Write, taking((*Server).removeFile)},
		"remove_nodes_from_cib":                       {auth.Write, taking((*Server).removeNodesFromCIB)},
		"remove_stonith_watchdog_timeout":             {auth.Write, watchdogTimeout("")},
		"set_stonith_watchdog_timeout_to_zero":        {auth.Write, watchdogTimeout("0")},
		"sbd_disable":                                 {auth.Write, sbdSwitch(false, "SBD disabled")},
		"sbd_enable":                                  {auth.Write, sbdSwitch(true, "SBD enabled")},
		"set_certs":                                   {auth.Full, (*Server).setCerts},
		"set_configs":                                 {auth.Full, (*Server).setConfigs},
		"set_corosync_conf":                           {auth.Full, (*Server).setCorosyncConf},
		"set_permissions":                             {auth.Grant, (*Server).setPermissions},
		"set_sbd_config":                              {auth.Write, (*Server).setSBDConfig},
		"set_sync_options":                            {auth.Full, (*Server).setSyncOptions},
		"status":                                      {auth.Read, (*Server).nodeServices},
	}
	maps.Copy(list, webUICommands())
	return list
}

// unknownRemoteCommand responds to the requests below /remote that match no command.
func (s *Server) unknownRemoteCommand(w http.ResponseWriter, r *http.Request) {
	if r.Method != http.MethodGet && r.Method != http.MethodPost {
		page(w, http.StatusMethodNotAllowed)
		return
	}
	s.notFound(w, r)
}

// form returns the handler for a command that takes form parameters.
func (s *Server) form(run func(*Server, call) answer) handler {
	return func(w http.ResponseWriter, r *http.Request, user auth.User) {
		if err := parseForm(r); err != nil {
			unread(w, err)
			return
		}
		a := run(s, call{r, user})
		if a.status >= 400 {
			s.Log.Warn("remote command failed", "command", r.URL.Path, "user", user.Name, "from", r.RemoteAddr, "err", a.text)
		}
		s.send(w, a)
	}
}

func (s *Server) send(w http.ResponseWriter, a answer) {
	if a.status == 0 {
		a.status = http.StatusOK
	}
	if a.json != nil {
		data, err := json.Marshal(a.json)
		if err != nil {
			s.Log.Error("an answer cannot be written", "err", err)
			a.status = http.StatusInternalServerError
		}
		a.text = string(data)
	}
	text(w, a.status, a.text)
}

// text answers as pcsd does: whatever it is, it is called HTML.
func text(w http.ResponseWriter, status int, body string) {
	w.Header().Set("Content-Type", "text/html;charset=utf-8")
	w.WriteHeader(status)
	_, _ = w.Write([]byte(body)) // a client that went away needs no answer
}

// page answers with a status alone, as the HTTP server below pcsd does.
func page(w http.ResponseWriter, status int) {
	line := strconv.Itoa(status) + ": " + http.StatusText(status)
	text(w, status, "<html><title>"+line+"</title><body>"+line+"</body></html>")
}

func (s *Server) notFound(w http.ResponseWriter, _ *http.Request) {
	text(w, http.StatusNotFound, "Unknown Request")
}

func (s *Server) notAuthorized(w http.ResponseWriter) { formatPcsd.writeUnauthenticated(w) }

// login gives a token to a member of haclient whose password is right, and
// nothing to anybody else: pcsd answers 200 with an empty body.
func (s *Server) login(w http.ResponseWriter, r *http.Request) {
	r.Body = http.MaxBytesReader(w, r.Body, loginLimit)
	err := r.ParseForm()
	if tooLarge(err) != "" {
		text(w, http.StatusBadRequest, tooLarge(err))
		return
	}
	if r.Method != http.MethodPost || err != nil || !r.PostForm.Has("username") || !r.PostForm.Has("password") {
		page(w, http.StatusBadRequest)
		return
	}
	s.issueLoginToken(w, r, r.PostForm.Get("username"), r.PostForm.Get("password"))
}
