// Package qnetd implements the qnetd server ('gpcsd qnetd'), which replaces corosync-qnetd. The server runs on a host
// outside the clusters that it serves. Their nodes, which run gpcs or corosync-qdevice, connect to TCP port 5403. If a
// cluster is partitioned, the server grants its vote to one partition.
//
// This package handles the connections and their limits, the corosync-qnetd-tool socket, and the file that preserves
// the vote holders across a restart. Package vote makes the decisions, package wire encodes the protocol, package
// certs manages the certificates, and package noncestore keeps the nonces of the clusters' databases.
package qnetd
