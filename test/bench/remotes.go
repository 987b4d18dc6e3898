package main

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"gpcs/internal/sandbox"
	"gpcs/test/internal/failover"
	"gpcs/test/testutil/wait"
)

const (
	remoteBasePort   = 4000
	remoteKillRounds = 5
	remoteTimeout    = 5 * time.Minute
)

// remoteFigures collects the results of all rounds, in seconds.
type remoteFigures struct {
	connect, move               []float64
	failoverAlone, failoverWith []float64
}

// remotes measures a cluster of three members and hundreds of remote nodes: the time to connect and probe them, the
// daemons' idle cost, the effect on an unrelated failover, and the time to move the connections of a lost member.
func remotes() error {
	count := countFromEnv("REMOTES", 300)
	var f remoteFigures
	for range countFromEnv("ROUNDS", 1) {
		if err := onNodes(3, func(c *failover.Cluster) error { return f.measure(c, count) }); err != nil {
			return err
		}
	}
	printSpread(fmt.Sprintf("time to connect and probe %d remote nodes", count), "%.1f s", f.connect)
	printSpread("time to move the remote connections of a lost member", "%.1f s", f.move)
	alone := printSpread("failover of the site without remote nodes", "%.3f s", f.failoverAlone)
	with := printSpread(fmt.Sprintf("failover of the site with %d remote nodes", count), "%.3f s", f.failoverWith)
	fmt.Printf("  = ratio of the failover times: %.2f\n", with/alone)
	return nil
}

// measure runs one round. The lost member always hosts some remote connections, so they fail over together with the web
// site.
func (f *remoteFigures) measure(c *failover.Cluster, count int) error {
	if err := c.Tutorial(); err != nil {
		return err
	}
	// The remote nodes share one machine, so the site must not run on them. They still probe it.
	if _, err := c.Sh("node1", "pcs constraint location virtual_ip rule score=-INFINITY '#kind ne cluster'"); err != nil {
		return err
	}
	alone, _, err := measureFailovers(c, 0)
	if err != nil {
		return err
	}
	resources, end, err := startRemoteDaemons(c, count)
	if err != nil {
		return err
	}
	defer end()
	took, err := addResources(c, resources)
	if err == nil {
		err = checkActive(c, "node1", siteResources+count)
	}
	if err != nil {
		return err
	}
	fmt.Printf("  connected and probed after %.1f s\n", took.Seconds())
	if err := idleRemoteCost(c, count); err != nil {
		return err
	}
	with, moves, err := measureFailovers(c, count)
	f.connect, f.move = append(f.connect, took.Seconds()), append(f.move, moves...)
	f.failoverAlone, f.failoverWith = append(f.failoverAlone, alone...), append(f.failoverWith, with...)
	return err
}

// siteResources is the number of resources in the tutorial.
const siteResources = 2

func idleRemoteCost(c *failover.Cluster, count int) error {
	if err := idleCPU(c, fmt.Sprintf("with %d remote nodes", count)); err != nil {
		return err
	}
	for _, node := range c.Nodes() {
		held, err := c.Sh(node, `grep VmRSS /proc/$(pgrep -xo gpcsd)/status | tr -s '\t ' ' '; ss -Htn state established '( `+
			`dport >= :4000 and dport < :5000 )' | wc -l`)
		if err != nil {
			return err
		}
		fmt.Printf("  %s: %s connections\n", node, strings.ReplaceAll(held, "\n", ", "))
	}
	return nil
}

// startRemoteDaemons starts count remote daemons on the sandbox's client machine, and waits until they listen. It
// returns the XML of their connection resources and a function that kills them.
func startRemoteDaemons(c *failover.Cluster, count int) (xml string, end func(), err error) {
	key, err := c.Sh("node1", "cat /etc/pacemaker/authkey | base64 -w0")
	if err != nil {
		return "", nil, err
	}
	program, err := filepath.Abs("bin/gpcsd")
	if err != nil {
		return "", nil, err
	}
	dir, err := os.MkdirTemp("", "gpcs-bench-")
	if err != nil {
		return "", nil, err
	}
	var running []*exec.Cmd
	end = func() {
		for _, cmd := range running {
			_ = cmd.Process.Kill()
			_ = cmd.Wait()
		}
		_ = os.RemoveAll(dir)
	}
	var resources strings.Builder
	for n := range count {
		root := filepath.Join(dir, fmt.Sprint(n))
		// The script creates the root directory and then execs the daemon, so killing the command kills the daemon.
		cmd := c.Command(sandbox.Client, "sh", "-c",
			fmt.Sprintf("mkdir -p %[1]s/etc/pacemaker %[1]s/run %[1]s/var/lib %[1]s/var/log && echo %[2]s | base64 -d "+
				">%[1]s/etc/pacemaker/authkey "+
				"&& cp /etc/passwd /etc/group %[1]s/etc/ && GPCS_ROOT=%[1]s exec %[3]s remote --port %[4]d >%[1]s/log 2>&1", root, key, program, remoteBasePort+n))
		if err := c.Start(sandbox.Client, cmd); err != nil {
			end()
			return "", nil, err
		}
		running = append(running, cmd)
		fmt.Fprintf(&resources, `<primitive id="far%[1]d" class="ocf" provider="pacemaker" type="remote"><instance_attributes id="far%[1]d-i">`+
			`<nvpair id="far%[1]d-s" name="server" value="192.168.1.1"/><nvpair id="far%[1]d-p" name="port" value="%[2]d"/></instance_attributes>`+
			`<operations><op id="far%[1]d-m" name="monitor" interval="60s" timeout="30s"/></operations></primitive>`, n, remoteBasePort+n)
	}
	if err := awaitListeners(c, count); err != nil {
		end()
		return "", nil, err
	}
	return resources.String(), end, nil
}

func awaitListeners(c *failover.Cluster, count int) error {
	return wait.Poll(remoteTimeout, 100*time.Millisecond, func() error {
		listening, err := c.Sh(sandbox.Client, fmt.Sprintf("ss -Htln '( sport >= :%d and sport < :%d )' | wc -l", remoteBasePort, remoteBasePort+count))
		if err == nil && listening != fmt.Sprint(count) {
			err = fmt.Errorf("only %s of %d remote daemons are listening", listening, count)
		}
		return err
	})
}

// measureFailovers powers off the site's node several times. For each failure, it returns the site's downtime and the
// time until all resources were recovered, in seconds.
func measureFailovers(c *failover.Cluster, remotes int) (downtimes, recoveries []float64, err error) {
	for range countFromEnv("KILLS", remoteKillRounds) {
		k, err := c.KillActive(remoteTimeout)
		if err == nil {
			err = c.AwaitIdle(k.Successor, remoteTimeout)
		}
		if err != nil {
			return nil, nil, err
		}
		downtime, recovery := k.Outage.Gap().Seconds(), time.Since(k.FailedAt).Seconds()
		downtimes, recoveries = append(downtimes, downtime), append(recoveries, recovery)
		fmt.Printf("  %s lost with %d remote nodes: web site recovered after %.3f s, cluster idle after %.1f s\n", k.Victim, remotes, downtime, recovery)
		if err := errors.Join(checkActive(c, k.Successor, siteResources+remotes), c.Boot(k.Victim), c.AwaitSettled(remoteTimeout)); err != nil {
			return nil, nil, err
		}
	}
	return downtimes, recoveries, nil
}
