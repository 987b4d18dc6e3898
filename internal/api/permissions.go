package api

import "gpcs/internal/auth"

// PathPermissions is the endpoint of the pcsd permissions. GET: Permissions. POST: PermissionChange.
const PathPermissions = "/api/gpcs/v1/permissions"

// Permissions holds the pcsd permissions on a node, and identifies the caller.
type Permissions struct {
	Entries []auth.Permission `json:"permissions"`
	User    string            `json:"user"`
	Groups  []string          `json:"groups"` // the groups of User
}

// PermissionChange replaces the permissions of one user or group on all nodes. An empty Allow removes the entry.
type PermissionChange struct {
	auth.Permission
	Reason string `json:"reason,omitempty"` // for the history
	// User is the user who made the change. The server replaces it with the caller unless the caller is a superuser.
	User string `json:"user,omitempty"`
}

// PermissionChangeResult is the response to a PermissionChange that was saved on the node.
type PermissionChangeResult struct {
	// Warning says which other nodes have not received the change yet.
	Warning string `json:"warning,omitempty"`
}
