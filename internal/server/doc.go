// Package server serves the HTTP APIs of gpcsd. It listens with TLS 1.3 on port 2224 and on a local socket, and passes
// the cluster's own streams (ALPN gpcs-cluster/1) to the daemon. It replaces pcsd.
//
// This package contains the listeners and combines the route tables of the APIs. Package pcsd has the routes that pcs
// uses, pcswebui has those of pcs-web-ui, and rest has the native API. All of them authenticate and authorize callers
// through package core. The tests of this package send requests to the complete server.
package server
