package actions

import (
	"context"
	"errors"
	"time"

	"gpcs/internal/agent/postgresql"
	"gpcs/internal/agent/postgresql/server"
	"gpcs/internal/cib"
)

// This file models the password of the replication role.

// exposedPassword has the form of those that release 0.5.0 has generated.
const exposedPassword = "ABCDEFGHIJKLMNOPQRSTUVWX27"

func (w *world) passwords() postgresql.Passwords {
	return postgresql.NewPasswords(w.password, w.key, resourceID)
}

func (m modelServer) StoredPassword() string { return m.local().password }

func (m modelServer) SavePassword(password string) error {
	if n := m.local(); n.password != password {
		n.password = password
		m.endStep("store a password")
	}
	return nil
}

func (m modelServer) AcceptsPassword(_ context.Context, peer server.Peer, password string) bool {
	return m.local().logsIn(m.nodeAt(peer), password)
}

func (m modelServer) PrepareForStandbys(ctx context.Context, password string, _ []string) error {
	if m.w.rejectsPassword {
		return errors.New("password is too short")
	}
	if password == exposedPassword && m.w.hasRemovedPassword {
		m.w.failf("%s gives the role the exposed password again", m.node.name)
	}
	err := m.query(ctx, func(*postmaster) {
		if record := m.node.data.write(m.node.data.last().timeline); password != "" {
			record.password = password
		}
	})
	m.endStep("prepare the role")
	return err
}

// deletePassword executes "cibadmin --delete".
func (p *process) deletePassword(path string) {
	doc, err := cib.Parse([]byte(p.w.renderCIB(p.node)))
	if err != nil {
		panic(err)
	}
	if matches, _ := doc.XPath(path); len(matches) == 1 && p.node.isMember {
		p.w.password, p.w.hasRemovedPassword = "", true
		p.endStep("remove the password from the CIB")
	}
}

// restoreExposedPassword loads a CIB from before the removal of the password, if there has been one.
func (w *world) restoreExposedPassword() {
	if w.hasRemovedPassword {
		w.password = exposedPassword
	}
}

// requireNewPassword waits until the CIB has no password, and all nodes use the derived one.
func (w *world) requireNewPassword() {
	w.require("the new password", recoveryTime, func() bool {
		wanted := w.passwords().Wanted
		return w.password == "" && w.find(func(n *node) bool {
			return n.password != wanted || len(n.data.log) == 0 || n.data.last().password != wanted
		}) == nil
	})
	w.wait(time.Second)
}
