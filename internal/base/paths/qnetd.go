package paths

// QnetdStore returns the directory with the certificates of the qnetd server on this host. See corosync-qnetd(8).
func (r Root) QnetdStore() string { return r.Join("/etc/corosync/qnetd/nssdb") }

// QnetdSocket returns the path of the Unix socket through which corosync-qnetd-tool reaches the qnetd server.
func (r Root) QnetdSocket() string { return r.Join("/run/corosync-qnetd/corosync-qnetd.sock") }

// QnetdHolders returns the path of the file in which the qnetd server records which nodes hold the vote, so that it
// still knows them after a restart.
func (r Root) QnetdHolders() string { return r.Join("/var/lib/gpcs/qnetd.json") }

// QnetdNonces returns the directory in which the qnetd server stores the nonces of its clusters' databases.
func (r Root) QnetdNonces() string { return r.Join("/var/lib/gpcs/qnetd-nonces") }
