package main

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"time"

	"gpcs/internal/sandbox"
	"gpcs/test/internal/failover"
	"gpcs/test/testutil/wait"
)

const (
	databaseIP = "192.168.1.101"
	// clientsPerKind makes 100 clients of the four kinds.
	clientsPerKind = 25
	// hangTime is the time after the move of its address at which a client counts as hanging.
	hangTime      = 20 * time.Second
	rejoinTimeout = 2 * time.Minute
)

var (
	nodeIPs = map[string]string{"node1": "192.168.1.10", "node2": "192.168.1.11"}
	// stayingIPs has a virtual IP for each node, which runs only there.
	stayingIPs = map[string]string{"node1": "192.168.1.111", "node2": "192.168.1.112"}
)

const prepareDatabaseNode = "install -d -o postgres -g postgres /run/postgresql"

// waitingClients measures when waiting clients get their errors, in switchovers and in power losses of a pair's primary.
func waitingClients(c *failover.Cluster) error {
	if err := createServices(c); err != nil {
		return err
	}
	for _, isPlanned := range []bool{true, false} {
		event := map[bool]string{true: "switchover", false: "power loss"}[isPlanned]
		delays := map[string][]time.Duration{}
		for round := range countFromEnv("ROUNDS", 20) {
			last, err := waitingRound(c, isPlanned)
			if err != nil {
				return fmt.Errorf("%s %d: %w", event, round+1, err)
			}
			fmt.Printf("  %s %d: %v\n", event, round+1, last)
			for kind, delay := range last {
				delays[kind] = append(delays[kind], delay)
			}
		}
		for _, kind := range slices.Sorted(maps.Keys(delays)) {
			summary(event+", from the address's arrival to the error of the last client, "+kind, delays[kind])
		}
	}
	return nil
}

// createServices creates a database, a web site that moves with its primary, and the stayingIPs.
func createServices(c *failover.Cluster) error {
	for _, node := range c.Nodes() {
		_, err := c.Sh(node, "set -e; "+prepareDatabaseNode+`
			echo 'host all app samenet scram-sha-256' | tee -a /etc/postgresql/*/main/pg_hba.conf
			mkdir -p /srv/files; truncate --size 1G /srv/files/download
			echo 'server { listen `+downloadPort+`; root /srv/files; limit_rate 20k; }' >/etc/nginx/conf.d/download.conf`)
		if err != nil {
			return err
		}
		_, err = c.Sh(node, fmt.Sprintf("pcs resource create ip-%[1]s IPaddr2 ip=%[2]s --disabled && "+
			"pcs constraint location ip-%[1]s avoids %[3]s && pcs resource enable ip-%[1]s", node, stayingIPs[node], c.Peer(node)))
		if err != nil {
			return err
		}
	}
	if err := c.Resources(); err != nil {
		return err
	}
	_, err := c.Sh("node1", "pcs postgresql create db ip="+databaseIP+" && pcs constraint colocation add virtual_ip with Promoted db-clone")
	if err != nil {
		return err
	}
	primary, err := awaitPrimary(c)
	if err == nil {
		_, err = query(c, primary, "create user app password 'app'")
	}
	return err
}

func query(c *failover.Cluster, node, statement string) (string, error) {
	return c.Sh(node, `cd / && runuser -u postgres -- psql --no-align --tuples-only --command="`+statement+`"`)
}

// awaitPrimary returns the primary, once the other node could take over.
func awaitPrimary(c *failover.Cluster) (primary string, err error) {
	err = wait.Poll(rejoinTimeout, 500*time.Millisecond, func() (err error) {
		if _, err := c.Sh("node1", "pcs postgresql status | grep 'streaming, synchronous'"); err != nil {
			return err
		}
		if err := c.AwaitSettled(waitTimeout); err != nil {
			return err
		}
		primary, err = c.Owner()
		return err
	})
	return primary, err
}

// waitingRound moves the services once. For each kind of client, it returns the time from the arrival of its address on
// the other node until the last client's error. That is negative if the errors came first. No service returns before its address.
func waitingRound(c *failover.Cluster, isPlanned bool) (map[string]time.Duration, error) {
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	old, err := awaitPrimary(c)
	if err != nil {
		return nil, err
	}
	next := c.Peer(old)
	staying := []string{next}
	if isPlanned {
		staying = append(staying, old)
	}
	checkBystanders, err := connectBystanders(ctx, c, staying)
	if err != nil {
		return nil, err
	}
	ends, err := startWaiting(ctx, c, old, next)
	if err != nil {
		return nil, err
	}
	time.Sleep(2 * time.Second) // the manual says that the newest connections are missed
	for kind, end := range ends {
		if len(end) > 0 {
			return nil, fmt.Errorf("a client of the kind %s has ended before the fault", kind)
		}
	}
	arrivals, err := awaitAddresses(c, next, []string{failover.VIP, databaseIP}, func() (err error) {
		if isPlanned {
			_, err = c.Sh(next, "pcs resource switchover db-clone "+next)
		} else {
			_, err = c.Kill(old)
		}
		return err
	})
	if err != nil {
		return nil, err
	}
	delays := map[string]time.Duration{}
	for kind, end := range ends {
		address := databaseIP
		if kind == download {
			address = failover.VIP
		}
		if delays[kind], err = lastEnd(end, arrivals[address]); err != nil {
			return nil, fmt.Errorf("%s: %w", kind, err)
		}
	}
	if !isPlanned {
		if err := c.Boot(old); err != nil {
			return nil, err
		}
		if _, err := c.Sh(old, prepareDatabaseNode+" && pcs cluster start"); err != nil {
			return nil, err
		}
	}
	_, err = awaitPrimary(c)
	return delays, errors.Join(err, checkBystanders())
}

// startWaiting starts the clients, and returns once all of them are waiting. A fifth of them run on the standby. The channel
// of each kind gets the times at which its clients end.
func startWaiting(ctx context.Context, c *failover.Cluster, primary, standby string) (map[string]chan time.Time, error) {
	ends := map[string]chan time.Time{}
	for kind, run := range waitingKinds {
		end := make(chan time.Time, clientsPerKind)
		ends[kind] = end
		for i := range clientsPerKind {
			host := sandbox.Client
			if i%5 == 0 {
				host = standby
			}
			go func() {
				_ = run(ctx, c, host) // the server never completes the request, so each result is an error
				end <- time.Now()
			}()
		}
	}
	return ends, wait.Poll(waitTimeout, 200*time.Millisecond, func() error {
		sessions, queryErr := query(c, primary, fmt.Sprintf("select count(*) from pg_stat_activity where query in ('%s', '%s')", longQuery, listen))
		downloads, ssErr := c.Sh(primary, "ss -Htn state established sport "+downloadPort+" | wc -l")
		if sessions != strconv.Itoa(3*clientsPerKind) || downloads != strconv.Itoa(clientsPerKind) {
			return errors.Join(fmt.Errorf("only %s sessions and %s downloads are waiting", sessions, downloads), queryErr, ssErr)
		}
		return nil
	})
}

// lastEnd returns the time from the arrival of an address until the last of its clients has ended.
func lastEnd(ends <-chan time.Time, arrival time.Time) (time.Duration, error) {
	var delays []time.Duration
	for deadline := time.After(hangTime); len(delays) < clientsPerKind; {
		select {
		case end := <-ends:
			delays = append(delays, end.Sub(arrival).Round(time.Millisecond))
		case <-deadline:
			return 0, fmt.Errorf("%d of %d clients hang", clientsPerKind-len(delays), clientsPerKind)
		}
	}
	return slices.Max(delays), nil
}
