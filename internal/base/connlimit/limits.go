package connlimit

import "golang.org/x/sys/unix"

// Quota is the capacity of one pool of connections.
type Quota struct {
	// PerSource applies to one IP address, to one uid on a Unix socket, or to one authenticated user.
	PerSource int
	Total     int
}

// Limits holds the quotas of a listener.
type Limits struct {
	// Unauthenticated is the quota of each of the two unauthenticated pools, "new" and "answered".
	Unauthenticated Quota
	// Root applies to the connections of root on a Unix socket while they have no request in progress.
	// Other users cannot evict them.
	Root      Quota
	User      Quota
	Superuser Quota
}

// The limits of gpcsd's listeners. docs/reference/limits.md lists them.
var (
	// API limits the management API on port 2224 and on the local sockets.
	API = Limits{Unauthenticated: Quota{256, 512}, Root: Quota{1024, 1024}, User: Quota{128, 512}, Superuser: Quota{1024, 1024}}
	// Metrics limits the metrics endpoint on port 9664.
	Metrics = Limits{Unauthenticated: Quota{32, 64}}
	// Health limits the health endpoints for load balancers. All their ports share one listener.
	Health = Limits{Unauthenticated: Quota{64, 256}}
	// Remote limits Pacemaker Remote connections on port 3121.
	Remote = Limits{Unauthenticated: Quota{256, 512}}
	// QuorumDevice limits the qnetd server on port 5403.
	QuorumDevice = Limits{Unauthenticated: Quota{512, 1024}}
)

// descriptorShare limits each listener to 1/descriptorShare of the process's file descriptors. gpcsd has at most four
// listeners, so a third of the descriptors remain for agents, peers and files.
const descriptorShare = 6

// capacity returns the largest number of connections that the limits permit.
func (l Limits) capacity() int {
	return 2*l.Unauthenticated.Total + l.Root.Total + l.User.Total + l.Superuser.Total
}

// within returns the limits, scaled down if they would exceed a listener's share of the descriptors.
func (l Limits) within(descriptors uint64) Limits {
	budget, capacity := descriptors/descriptorShare, uint64(l.capacity())
	if budget >= capacity {
		return l
	}
	for _, q := range []*Quota{&l.Unauthenticated, &l.Root, &l.User, &l.Superuser} {
		for _, n := range []*int{&q.PerSource, &q.Total} {
			*n = min(*n, max(1, int(uint64(*n)*budget/capacity)))
		}
	}
	return l
}

// descriptorLimit returns the number of files that this process may open.
func descriptorLimit() uint64 {
	limit := unix.Rlimit{Cur: 1024} // the kernel's default, in case the call fails
	_ = unix.Getrlimit(unix.RLIMIT_NOFILE, &limit)
	return limit.Cur
}
