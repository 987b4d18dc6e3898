package main

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"runtime"
	"strings"
	"time"

	release "gpcs/internal/base/version"
	"gpcs/internal/sandbox"
	"gpcs/test/internal/failover"
	"gpcs/test/testutil/wait"
)

// labNamespace is the network namespace of the benchmark's lab, in which the client runs.
const labNamespace = "gpcs-lab-bench"

// lab operates the systemd-nspawn nodes of test/lab/lab. Sandbox nodes have no systemd.
type lab struct{ env []string }

func (l lab) command(args ...string) error {
	cmd := exec.Command("test/lab/lab", args...)
	cmd.Env = append(os.Environ(), l.env...)
	cmd.WaitDelay = time.Second // booted nodes outlive the command that boots them
	if output, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("lab %s: %w\n%s", strings.Join(args, " "), err, output)
	}
	return nil
}

// run runs a shell script on a node.
func (l lab) run(node, script string) error { return l.command("exec", node, "bash", "-c", script) }

// withUnitLab boots two nodes, runs the tutorial on them with nginx as a systemd unit, calls use, and removes the nodes.
func withUnitLab(stack string, use func(l lab, client *sandbox.Network) error) (err error) {
	dir := cmp.Or(os.Getenv("LAB_DIR"), "/var/lib/gpcs-test/lab-bench-"+cmp.Or(os.Getenv("LAB_SUITE"), "bookworm"))
	l := lab{[]string{"LAB_DIR=" + dir, "LAB_NS=" + labNamespace}}
	// Debian's packages come with a running cluster of one node.
	profile, prepare := "peer", "pcs cluster destroy"
	if stack == stackGPCS {
		profile, prepare = "recommended", "apt-get install -y --no-install-recommends /root/gpcs.deb"
		l.env = append(l.env, "LAB_PKGS=resource-agents fence-agents pacemaker-common",
			fmt.Sprintf("LAB_COPY=dist/gpcs_%s-1_%s.deb:/root/gpcs.deb", release.Version, runtime.GOARCH))
	}
	tutorial, err := os.ReadFile("scripts/tutorial.sh")
	if err != nil {
		return err
	}
	const agent = "ocf:heartbeat:nginx configfile=/etc/nginx/nginx.conf"
	before, after, found := strings.Cut(string(tutorial), agent)
	if !found {
		return fmt.Errorf("scripts/tutorial.sh does not contain %q", agent)
	}
	if err := l.command("down"); err != nil { // an interrupted run may have left nodes
		return err
	}
	defer func() { err = errors.Join(err, l.command("down")) }()
	if err := l.command("up", "2", profile); err != nil {
		return err
	}
	for _, node := range []string{"node1", "node2"} {
		if err := l.run(node, prepare+" && echo hacluster:hacluster | chpasswd && systemctl start pcsd"); err != nil {
			return err
		}
	}
	if err := l.run("node1", before+"systemd:nginx"+after); err != nil {
		return err
	}
	client, err := sandbox.OpenNetwork(sandbox.Client, "/run/netns/"+labNamespace)
	if err != nil {
		return err
	}
	defer client.Close()
	if err := wait.Poll(timeout, 100*time.Millisecond, func() error { return failover.Get(client, failover.VIP).Err }); err != nil {
		return fmt.Errorf("the web site does not respond after the tutorial: %w", err)
	}
	return use(l, client)
}
