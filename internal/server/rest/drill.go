package rest

import (
	"bytes"
	"context"
	"net/http"

	"gpcs/internal/admin/drill"
	"gpcs/internal/api"
	"gpcs/internal/auth"
	"gpcs/internal/cib/drilljob"
	"gpcs/internal/server/core"
)

// driller is implemented by a core.Cluster that can run drills. The daemon of a remote node cannot.
type driller interface {
	ControlDrill(context.Context, api.DrillRequest) (*drilljob.Report, error)
}

// DrillRoutes returns the routes for drills.
func (s *Server) DrillRoutes() []core.Route {
	return []core.Route{
		{Methods: core.MethodPost, Pattern: api.PathDrill, Need: auth.Full, Format: formatNative,
			Handle: s.native(jsonHandler(s.controlDrill))},
		{Methods: core.MethodPost, Pattern: api.PathDrillPlan, Need: auth.Full, Format: formatNative,
			Handle: s.native(jsonHandler(s.planDrill))},
		{Methods: core.MethodGet, Pattern: api.PathDrillReport, Need: auth.Read, Session: true, Format: formatNative,
			Handle: s.native(s.getDrillReport)},
	}
}

func (s *Server) planDrill(r *http.Request, user auth.User, request api.DrillRequest) (any, error) {
	request.DryRun = true
	return s.controlDrill(r, user, request)
}

func (s *Server) controlDrill(r *http.Request, user auth.User, request api.DrillRequest) (any, error) {
	// A drill acts with the cluster's privileges, so the user's ACLs could not restrict it.
	if err := s.RequireWholeCIB(r.Context(), user); err != nil {
		return nil, err
	}
	cluster, ok := s.Cluster.(driller)
	if !ok {
		return nil, &api.Error{Code: api.CodeInvalid,
			Message: "only cluster nodes control drills. Run the command on a cluster node"}
	}
	request.User = author(user, request.User)
	s.Log.Info("drill request", "do", request.Do, "dry_run", request.DryRun, "user", user.Name, "from", r.RemoteAddr)
	return cluster.ControlDrill(r.Context(), request)
}

func (s *Server) getDrillReport(w http.ResponseWriter, r *http.Request, user auth.User) error {
	doc, err := s.Readable(r.Context(), user, true)
	if err != nil {
		return err
	}
	report := drilljob.ReportOf(doc)
	if report == nil {
		return &api.Error{Code: api.CodeNotFound, Message: "no drill is recorded"}
	}
	var page bytes.Buffer
	if err := drill.WriteHTML(&page, report, s.Now().Location()); err != nil {
		return err
	}
	w.Header().Set("Content-Type", "text/html; charset=utf-8")
	w.Header().Set("Content-Disposition", `attachment; filename="drill.html"`)
	_, _ = w.Write(page.Bytes()) // the client may have disconnected
	return nil
}
