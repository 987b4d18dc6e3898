// Package acl edits and prints the access control lists in the CIB: roles, permissions, users and groups.
package acl
