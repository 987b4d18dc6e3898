package main

import (
	"context"
	"errors"
	"fmt"
	"net"
	"strings"
	"time"

	"gpcs/internal/api"
	"gpcs/internal/api/client"
	"gpcs/internal/cib"
	"gpcs/internal/cib/txn"
	"gpcs/internal/sandbox"
	"gpcs/test/safety/oracle"
)

const requestTimeout = 3 * time.Second

// refusedByDisk is part of the error for a change that the DC refuses because a disk fails. That error has no code of
// its own.
const refusedByDisk = "could not be stored and was refused"

// daemon returns the node's local socket as a target for requests.
func (n *node) daemon() (*client.Target, error) {
	b := n.current.Load()
	if b == nil {
		return nil, fmt.Errorf("%s: %w", n.name, sandbox.ErrNotRunning)
	}
	return b.daemon.Local(), nil
}

// changeCIB requests a change and returns its outcome, and the CIB version if the change was acknowledged. The caller
// decides whether an acknowledged change must be kept.
func (n *node) changeCIB(r txn.Request) (outcome oracle.Outcome, version string) {
	daemon, err := n.daemon()
	if err != nil {
		return oracle.Refused, ""
	}
	result, err := daemon.Change(context.Background(), r)
	if err == nil {
		return oracle.Replaceable, result.Version
	}
	return failureOutcome(err), ""
}

// failureOutcome returns oracle.Refused if an error proves that the change was not applied, and otherwise
// oracle.Unknown.
func failureOutcome(err error) oracle.Outcome {
	var dial *net.OpError
	if errors.As(err, &dial) && dial.Op == "dial" {
		return oracle.Refused // the request was never sent
	}
	var f *client.Failure
	if !errors.As(err, &f) || f.Code == "" || errors.Is(f.Err, txn.ErrMayBeApplied) {
		return oracle.Unknown
	}
	if f.Code == api.CodeConflict || f.Code == api.CodeNotRunning || strings.Contains(f.Reason, refusedByDisk) {
		return oracle.Refused
	}
	return oracle.Unknown
}

// readCIB returns the DC's CIB, or the node's own copy if local is set.
func (n *node) readCIB(local bool) (*cib.Document, error) {
	daemon, err := n.daemon()
	if err != nil {
		return nil, err
	}
	return daemon.CIB(context.Background(), local)
}

func (n *node) state() (api.State, error) {
	daemon, err := n.daemon()
	if err != nil {
		return api.State{}, err
	}
	return daemon.State(context.Background())
}
