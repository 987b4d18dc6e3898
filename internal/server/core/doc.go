// Package core contains the code that the HTTP APIs of gpcsd share: route declarations, authentication, the pcsd
// permission check, and access to the CIB under the caller's ACLs.
package core
