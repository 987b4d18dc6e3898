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
	code := s.login(ctx, "postgres").Code
	if isAdministrative(code) {
		code = s.login(ctx, "template1").Code
	}
	refusal = postgresql.RefusalOf(code)
	if refusal == postgresql.Recovering {
		progress = s.processes.recoveryProgress()
	}
	return refusal, progress
}

// isAdministrative reports whether the SQLSTATE of a login means that this one database has been dropped or closed.
func isAdministrative(code string) bool {
	const unknownDatabase, closedDatabase = "3D000", "55000"
	return code == unknownDatabase || code == closedDatabase
}

// login returns the error with which the server refuses a login, or the zero value. psql prints no SQLSTATE for a login.
func (s *Sessions) login(ctx context.Context, database string) (refusal pgproto3.ErrorResponse) {
	ctx, cancel := context.WithTimeout(ctx, 5*time.Second)
	defer cancel()
	f := s.processes.readPIDFile()
	conn, err := new(net.Dialer).DialContext(ctx, "unix", f.socketDir+"/.s.PGSQL."+f.port)
	if err != nil {
		return refusal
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
			return *m
		case *pgproto3.AuthenticationOk, *pgproto3.ParameterStatus, *pgproto3.NoticeResponse, *pgproto3.BackendKeyData:
		default:
			return refusal
		}
	}
	return refusal
}
