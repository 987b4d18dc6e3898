package actions

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"gpcs/internal/agent/postgresql"
	"gpcs/internal/agent/postgresql/server"
)

// This file applies postgresql.Passwords: to the role on the primary, and to the file with which each node logs in.

// readPasswords returns the passwords of an action. It does without the cluster key if that is unreadable.
func (c Call) readPasswords(params postgresql.Params) postgresql.Passwords {
	var key []byte
	if err := server.AsRoot(func() (err error) {
		key, err = c.host.readFile(c.Root.CorosyncAuthkey())
		return err
	}); err != nil {
		key = nil
	}
	return postgresql.NewPasswords(params.Password, key, c.primitive())
}

// saveInitialPassword makes sure that the node has a password to log in with.
func (i *instance) saveInitialPassword() error {
	return i.server.Credentials.SavePassword(i.passwords.Initial(i.server.Credentials.StoredPassword()))
}

// prepareRole creates or updates the role, and slots for the nodes. It leaves the role's password alone if password is
// "".
func (i *instance) prepareRole(ctx context.Context, password string, nodes []string) error {
	if err := i.updateSession(func(s *session) { s.RolePassword = "" }); err != nil {
		return err
	}
	if err := i.server.SQL.PrepareForStandbys(ctx, password, nodes); err != nil && password != "" {
		return errors.New(strings.ReplaceAll(err.Error(), password, "***"))
	} else if err != nil || password == "" {
		return err
	}
	if err := i.server.Credentials.SavePassword(password); err != nil {
		i.logf("%v", err) // this node needs it only as a standby, and then tries again
	}
	if password != i.passwords.Wanted {
		return nil
	}
	return i.updateSession(func(s *session) { s.RolePassword = i.passwords.Fingerprint })
}

// hasRolePassword reports whether this primary has given the role the derived password.
func (i *instance) hasRolePassword() bool {
	return i.session.IsPrimary && i.session.RolePassword != "" && i.session.RolePassword == i.passwords.Fingerprint
}

// tendRolePassword gives the role the derived password once the servers agree on it, and then removes the exposed one
// from the CIB.
func (i *instance) tendRolePassword(ctx context.Context, v *view) error {
	if v.me.IsUnmanaged || !v.Quorate || !i.passwords.IsAgreed(v.Cluster, i.node()) {
		return nil
	}
	if !i.hasRolePassword() {
		short, cancel := context.WithTimeout(ctx, connectTime) // a lock on the role must not hold up the monitor
		defer cancel()
		if err := i.prepareRole(short, i.passwords.Wanted, nil); err != nil {
			return fmt.Errorf("cannot give the role %s a new password: %w", server.Role, err)
		}
		i.logf("the role %s has a new password", server.Role)
	}
	if !i.passwords.IsExposedIn(v.model, i.primitive()) {
		return nil
	}
	if _, err := i.tool(ctx, "cibadmin", "--delete", "--xpath="+i.passwords.ExposedPath(i.primitive())); err != nil {
		// It no longer works, and the next monitor tries again.
		i.logf("cannot remove the former password from the CIB: %v", err)
	}
	return nil
}

// adoptPassword stores the password that the role has on another node's server. Unless the status shows which one that
// is, a node that receives no WAL tries each candidate.
func (i *instance) adoptPassword(ctx context.Context, peer server.Peer, status postgresql.Status) {
	candidates := i.passwords.Candidates(i.server.Credentials.StoredPassword())
	if len(candidates) == 0 {
		return
	}
	password := candidates[0]
	if i.passwords.IsConfirmedBy(status) {
		password = i.passwords.Wanted
	} else if len(candidates) > 1 && !i.server.Processes.IsReceiving() {
		ctx, cancel := context.WithTimeout(ctx, connectTime)
		defer cancel()
		isAccepted := func(candidate string) bool { return i.server.Peers.AcceptsPassword(ctx, peer, candidate) }
		if at := slices.IndexFunc(candidates, isAccepted); at >= 0 {
			password = candidates[at]
		}
	}
	if err := i.server.Credentials.SavePassword(password); err != nil {
		i.logf("%v", err) // the status shows a login that fails
	}
}
