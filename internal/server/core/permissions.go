package core

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"

	"gpcs/internal/api"
	"gpcs/internal/auth"
)

// ChangePermissions replaces the pcsd permissions with the result of edit, records the change in the history, and sends
// it to the other nodes. The caller must have the grant permission. record needs only Command, Client and Reason.
//
// If err is not nil, nothing was changed. It is a *Denial or auth.ErrNeedsFull if the user may not make the change.
// sendErr lists the nodes to which the change could not be sent. They receive it later.
func (b *Backend) ChangePermissions(ctx context.Context, user auth.User, record api.CommandRecord,
	edit func([]auth.Permission) []auth.Permission) (err, sendErr error) {
	if !user.Super() { // this node may have missed the change that revoked the user's permission
		if err := b.Syncer.RequireCurrentSettings(ctx); err != nil {
			return fmt.Errorf("cannot verify that this node has the current permissions: %w. "+
				"Try again when all nodes are reachable and have the same permissions, or save the permissions as hacluster", err), nil
		}
	}
	err, sendErr = b.Syncer.PublishSettings(context.WithoutCancel(ctx), func() error {
		return auth.UpdateSettings(b.Root, func(ours auth.Settings, err error) (*auth.Settings, error) {
			before := ours.Permissions.Local
			if errors.Is(err, fs.ErrNotExist) {
				before = auth.DefaultPermissions()
			} else if err != nil {
				return nil, err
			}
			if !auth.Grants(before, user, auth.Grant) {
				return nil, &Denial{user: user.Name}
			}
			after := edit(before)
			return new(ours.WithPermissions(after)), auth.CheckFullUnchanged(user, before, after)
		})
	})
	if err != nil {
		return err, nil
	}
	if sendErr != nil {
		b.Log.Warn("failed to send permissions to all nodes; retrying in the background", "err", sendErr)
	}
	record.User, record.Invocation = cmp.Or(record.User, ACLSubject(user).Author()), auth.NewUUID()
	_ = b.Cluster.RecordCommand(record) // there is no history while cluster services are stopped
	return nil, sendErr
}
