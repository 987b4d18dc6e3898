package server

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os/exec"
	"strings"
)

// Sessions runs statements with psql, locally or on a peer. It also finds out why the local server opens no session.
type Sessions struct {
	*installation
	processes *Processes
}

// sessionOptions keep the agent's statements independent of the database's settings. They never wait for a standby.
const sessionOptions = "-c synchronous_commit=local -c search_path=pg_catalog -c statement_timeout=0 " +
	"-c default_transaction_read_only=off -c default_transaction_isolation=read\\ committed " +
	"-c standard_conforming_strings=on"

// connectionFailed is the exit status of psql without a connection.
const connectionFailed = 2

// psql runs statements, which it passes on standard input, so that the process list does not show them.
func (s *Sessions) psql(ctx context.Context, conninfo, statements string, args ...string) (string, error) {
	const tooManyConnections = "53300"
	output, err := s.runPSQL(ctx, conninfo, statements, args)
	exit, hasExited := errors.AsType[*exec.ExitError](err)
	hasNoConnection := hasExited && exit.ExitCode() == connectionFailed
	if hasNoConnection && conninfo == s.localConninfo() && s.login(ctx, "postgres").Code == tooManyConnections {
		// Superusers have taken the reserved connections too. This session counts towards max_wal_senders instead.
		return s.runPSQL(ctx, conninfo+" replication=database", statements, args)
	}
	return output, err
}

func (s *Sessions) runPSQL(ctx context.Context, conninfo, statements string, args []string) (string, error) {
	cmd := s.command(ctx, "psql", append([]string{"--no-psqlrc", "--no-password", "--quiet", "--no-align",
		"--tuples-only", "--set=ON_ERROR_STOP=1", "--dbname=" + conninfo}, args...)...)
	cmd.Env = append(cmd.Env, "PGOPTIONS="+sessionOptions, "PGAPPNAME=gpcs")
	cmd.Stdin = strings.NewReader(statements)
	return run(cmd)
}

func (s *Sessions) localConninfo() string {
	f := s.processes.readPIDFile()
	return fmt.Sprintf("host=%s port=%s dbname=postgres", quote(f.socketDir), quote(f.port))
}

func (s *Sessions) query(ctx context.Context, statements string) (string, error) {
	return s.psql(ctx, s.localConninfo(), statements)
}

func (s *Sessions) queryJSON(ctx context.Context, conninfo, statements string, into any) error {
	text, err := s.psql(ctx, conninfo, statements)
	if err != nil {
		return err
	}
	for results := json.NewDecoder(strings.NewReader(text)); ; { // each statement fills some fields
		if err := results.Decode(into); err != nil || !results.More() {
			return err
		}
	}
}

// Availability is the result of pg_isready.
type Availability int

const (
	Accepting Availability = iota
	Rejecting              // it is starting, stopping or recovering
	Silent
)

// Ping asks the server whether it accepts connections.
func (s *Sessions) Ping(ctx context.Context) Availability {
	_, err := run(s.command(ctx, "pg_isready", "--timeout=0", "--dbname="+s.localConninfo()))
	if exit := new(exec.ExitError); errors.As(err, &exit) && exit.ExitCode() == int(Rejecting) {
		return Rejecting
	} else if err != nil {
		return Silent
	}
	return Accepting
}
