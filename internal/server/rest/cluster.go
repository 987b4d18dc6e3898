package rest

import (
	"cmp"
	"context"
	"encoding/json"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"gpcs/internal/admin/diagnostics"
	"gpcs/internal/api"
	"gpcs/internal/auth"
	"gpcs/internal/cib"
	"gpcs/internal/cib/cibacl"
	"gpcs/internal/cib/dbrecord"
	"gpcs/internal/cib/strict"
	"gpcs/internal/cib/txn"
	"gpcs/internal/server/core"
	"gpcs/internal/status"
	"gpcs/internal/status/nodestate"
	"gpcs/internal/status/service"
)

func (s *Server) getCIB(w http.ResponseWriter, r *http.Request, user auth.User) error {
	read := s.Readable
	if r.URL.Query().Get("whole") == "1" {
		read = s.ReadableWhole
	}
	doc, err := read(r.Context(), user, r.URL.Query().Get("local") == "1")
	if err != nil {
		return err
	}
	w.Header().Set("Content-Type", "application/xml; charset=utf-8")
	_, _ = w.Write(doc.Bytes())
	return nil
}

func (s *Server) changeCIB(r *http.Request, user auth.User, request txn.Request) (any, error) {
	var before cib.Version
	if doc, err := s.Cluster.Document(r.Context(), true); err == nil {
		before = doc.Version()
	}
	version, err := s.Submit(r.Context(), user, request)
	// Do not log what agents send periodically: no-op changes, and the confirmed position of a database.
	isPosition := version.NumUpdates > 0 && dbrecord.IsWrite(request.Ops)
	if err == nil && version.Compare(before) > 0 && !isPosition {
		author := user.Name
		if user.Super() {
			author = cmp.Or(request.User, author)
		}
		s.Log.Info("CIB changed", "user", author, "client", request.Client, "version", version.String())
	}
	return api.ChangeResult{Version: version.String()}, err
}

func (s *Server) getState(w http.ResponseWriter, r *http.Request, user auth.User) error {
	state, _, err := s.ReadableState(r.Context(), user)
	if err == nil {
		writeJSON(w, http.StatusOK, state)
	}
	return err
}

func (s *Server) clusterCommand(r *http.Request, user auth.User, c api.ClusterCommand) (any, error) {
	if err := checkClusterCommand(c, s.Cluster.State); err != nil {
		return nil, err
	}
	if c.Do == "destroy" && !s.Allowed(user, auth.Full) {
		return nil, &api.Error{Code: api.CodeDenied, Message: "user " + user.Name + " has no permission to destroy the cluster"}
	}
	if c.Do == api.KillNode && !s.Allowed(user, auth.Full) { // a killed node gets fenced
		return nil, &api.Error{Code: api.CodeDenied, Message: "user " + user.Name + " has no permission to kill a node"}
	}
	s.Log.Info("cluster command", "do", c.Do, "component", c.Component, "user", user.Name, "from", r.RemoteAddr)
	return struct{}{}, s.ClusterDo(r.Context(), user, c)
}

// checkClusterCommand refuses a field that the command would ignore. For example, a stop that names other nodes would
// stop this node. It accepts a field that only repeats what the command does anyway, such as this node's name.
func checkClusterCommand(c api.ClusterCommand, self func() api.State) error {
	takesNodes, takesNode := c.Do == "forget" || c.Do == "unblock", c.Do == api.KillNode
	isOtherNode := func(name string) bool { return !strings.EqualFold(name, self().Node) }
	allServices := "corosync" // the component whose command affects all cluster services
	if c.Do == "enable" {
		allServices = "pacemaker"
	}
	var problem string
	switch {
	case len(c.Nodes) > 0 && !takesNodes && (takesNode || slices.ContainsFunc(c.Nodes, isOtherNode)):
		problem = "acts only on this node and does not take nodes"
	case c.Node != 0 && !takesNode && (takesNodes || c.Node != self().NodeID):
		problem = "acts only on this node and does not take node"
	case c.Force && c.Do != "stop":
		problem = "does not take force"
	case c.Votes != 0 && c.Do != "expected-votes":
		problem = "does not take votes"
	case c.Component != "" && c.Component != allServices && c.Do != "start" && c.Do != "stop":
		problem = "does not take component"
	case !slices.Contains([]string{"", "pacemaker", "corosync", api.Qdevice}, c.Component):
		problem = "takes only the components pacemaker, corosync and " + api.Qdevice
	default:
		return nil
	}
	return &api.Error{Code: api.CodeInvalid, Message: "the command " + strconv.Quote(c.Do) + " " + problem + ", so nothing was done"}
}

// author returns the user to record for a request. Only a superuser may name a different author, which is needed
// because root connects as hacluster.
func author(user auth.User, named string) string {
	if user.Super() && named != "" {
		return cibacl.Caller{User: named}.Author()
	}
	return core.ACLSubject(user).Author()
}

func (s *Server) refresh(r *http.Request, user auth.User, request api.RefreshRequest) (any, error) {
	request.User, request.As = author(user, request.User), core.ActingAs(user)
	return struct{}{}, s.Cluster.Refresh(r.Context(), request)
}

func (s *Server) recordCommand(_ *http.Request, user auth.User, record api.CommandRecord) (any, error) {
	if record.Command == "" || record.Invocation == "" || record.ElapsedMS < 0 || record.ElapsedMS > api.MaxElapsedMS {
		return nil, &api.Error{Code: api.CodeInvalid, Message: "command and invocation are required, and elapsed_ms must be from 0 to " +
			strconv.Itoa(api.MaxElapsedMS)}
	}
	if len(record.Invocation)+len(strings.Join(slices.Concat(record.Stops, record.Starts), " ")) > maxRecordNames {
		return nil, &api.Error{Code: api.CodeInvalid, Message: "invocation, stops and starts are limited to " +
			strconv.Itoa(maxRecordNames) + " bytes in total"}
	}
	if len(record.Command) > maxRecordCommand {
		record.Command = strings.ToValidUTF8(record.Command[:maxRecordCommand], "") + "..."
	}
	record.User, record.Client = author(user, record.User), "pcs"
	return struct{}{}, s.Cluster.RecordCommand(record)
}

func (s *Server) fence(r *http.Request, user auth.User, request api.FenceRequest) (any, error) {
	switch request.Do {
	case api.FenceReboot, api.FenceOff, api.FenceOn, api.FenceConfirm, api.FenceForget:
	default:
		return nil, &api.Error{Code: api.CodeInvalid, Message: "unknown fencing command " + strconv.Quote(request.Do)}
	}
	if request.Timeout < 0 || request.Tolerance < 0 || request.Delay < -1 {
		return nil, &api.Error{Code: api.CodeInvalid, Message: "timeout and tolerance must not be negative, and delay must be -1 or greater"}
	}
	request.User, request.As = author(user, request.User), core.ActingAs(user)
	return struct{}{}, s.Cluster.Fence(r.Context(), request)
}

// maxIdleWait is the maximum time that one request waits for the cluster to become idle.
const maxIdleWait = 24 * time.Hour

func (s *Server) idle(w http.ResponseWriter, r *http.Request, _ auth.User) error {
	limit := maxIdleWait
	if v := r.URL.Query().Get("timeout"); v != "" {
		timeout, ok := strict.Duration{}.Parse(v)
		if !ok {
			return &api.Error{Code: api.CodeInvalid, Message: "timeout must be a number of seconds"}
		}
		limit = min(limit, timeout)
	}
	ctx, cancel := context.WithTimeout(r.Context(), limit)
	defer cancel()
	err := s.Cluster.Idle(ctx)
	if err != nil && ctx.Err() == nil {
		return err
	}
	writeJSON(w, http.StatusOK, api.Idle{Idle: err == nil})
	return nil
}

func (s *Server) getReport(w http.ResponseWriter, r *http.Request, user auth.User) error {
	if err := s.RequireWholeCIB(r.Context(), user); err != nil {
		return err
	}
	var bounds [2]time.Time
	for i, name := range []string{"from", "to"} {
		seconds, err := strconv.ParseInt(r.URL.Query().Get(name), 10, 64)
		if err != nil {
			return &api.Error{Code: api.CodeInvalid, Message: name + " must be a number of seconds since 1970"}
		}
		bounds[i] = time.Unix(seconds, 0)
	}
	o := diagnostics.Options{Root: s.Root, From: bounds[0], To: bounds[1], Extra: map[string][]byte{},
		OnlyLog: r.URL.Query().Get("only") == "log"}
	state := s.Cluster.State()
	if text, err := json.MarshalIndent(state, "", "  "); err == nil {
		o.Extra["state.json"] = append(text, '\n')
	}
	o.Extra["versions.txt"] = []byte("gpcs " + state.Build.String() + "\npcsd " + state.Daemon + "\n")
	if doc, err := s.Cluster.Document(r.Context(), true); err == nil {
		o.Doc = doc
		if view, err := status.New(doc, s.Now()); err == nil {
			o.Extra["status.txt"] = []byte(view.Text(status.Show{Sections: status.All, Inactive: true, Detail: true}))
		}
		if services, err := service.Assess(nodestate.Services(state, doc, s.Now())); err == nil {
			verdict := diagnostics.Verdict{IsQuorate: state.View.Quorate, Services: services, Witness: nodestate.Witness(state)}
			o.Extra[diagnostics.VerdictFile], _ = json.MarshalIndent(verdict, "", "  ") // strings and numbers can always be encoded
		}
	}
	var files diagnostics.Files
	if err := s.reportSlots.run(r.Context(), func() error { files = diagnostics.Node(r.Context(), o); return nil }); err != nil {
		return err
	}
	if len(files.Missing) > 0 {
		files.Text[diagnostics.MissingListFile] = []byte(strings.Join(files.Missing, "\n") + "\n")
	}
	w.Header().Set("Content-Type", core.ArchiveType)
	_ = diagnostics.WriteArchive(w, "", files.Text, s.Now()) // the client may have disconnected
	return nil
}

// Size limits of a command record, in bytes. Every node stores the record.
const (
	maxRecordNames   = 32 << 10
	maxRecordCommand = 32 << 10
)
