package server

import (
	"context"
	"net"
	"time"

	"github.com/jackc/pgx/v5/pgproto3"

	"gpcs/internal/agent/postgresql"
)

// This file finds out why a running server opens no session.

// Refusal classifies the server's response to a login. progress is a text that changes while a recovery works.
func (s *Sessions) Refusal(ctx context.Context) (refusal postgresql.Refusal, progress string) {
	if s.processes.isStopping() {
		return postgresql.Stopping, ""
	}
	const unknownDatabase, closedDatabase = "3D000", "55000"
	code := s.loginError(ctx, "postgres")
	if code == unknownDatabase || code == closedDatabase { // an administrator may have done that to this one database
		code = s.loginError(ctx, "template1")
	}
	refusal = postgresql.RefusalOf(code)
	if refusal == postgresql.Recovering {
		progress = s.processes.recoveryProgress()
	}
	return refusal, progress
}

// loginError returns the SQLSTATE with which a login fails, or "". psql prints only a message, in the server's
// language.
func (s *Sessions) loginError(ctx context.Context, database string) string {
	ctx, cancel := context.WithTimeout(ctx, 5*time.Second)
	defer cancel()
	f := s.processes.readPIDFile()
	conn, err := new(net.Dialer).DialContext(ctx, "unix", f.socketDir+"/.s.PGSQL."+f.port)
	if err != nil {
		return ""
	}
	defer conn.Close()
	deadline, _ := ctx.Deadline()
	_ = conn.SetDeadline(deadline) // fails only for a closed connection
	client := pgproto3.NewFrontend(conn, conn)
	client.SetMaxBodyLen(1 << 16) // a server that cannot fork responds in an older protocol
	client.Send(&pgproto3.StartupMessage{ProtocolVersion: pgproto3.ProtocolVersionNumber,
		Parameters: map[string]string{"user": s.Owner.Name, "database": database, "application_name": "gpcs"}})
	for client.Flush() == nil {
		message, _ := client.Receive() // nil after an error
		switch m := message.(type) {
		case *pgproto3.ErrorResponse:
			return m.Code
		case *pgproto3.AuthenticationOk, *pgproto3.ParameterStatus, *pgproto3.NoticeResponse, *pgproto3.BackendKeyData:
		default:
			return ""
		}
	}
	return ""
}
