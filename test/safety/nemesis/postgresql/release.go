package main

import (
	"errors"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"gpcs/internal/agent/postgresql"
	"gpcs/internal/base/paths"
	"gpcs/test/internal/failover"
	"gpcs/test/releases"
	"gpcs/test/testutil/wait"
)

// This file has the scenarios in which a host runs the last release.

// mixedVersions is played only at the beginning of a run, whose hosts then start with the last release.
var mixedVersions = scenario{"mixed-versions", func(r *run) {
	r.note("node with the last release", strings.Join(slices.Sorted(maps.Keys(r.oldHosts)), " and "))
	if r.coin() {
		r.powerOff("power loss", r.either())
		r.requireServices(time.Now())
		return
	}
	r.failNode(r.pickFailure())
}}

// programDir is where a host sees the directory of the option -bin.
const programDir = "/usr/lib/gpcs"

// releaseDir is the subdirectory of programDir with the programs of the last release.
func releaseDir() string { return "release-" + releases.Last().Commit }

// buildRelease builds the last release, unless an earlier run has done so.
func (c *cluster) buildRelease() error {
	dir := filepath.Join(c.binDir, releaseDir())
	if _, err := os.Stat(dir); err == nil {
		return nil
	}
	partial, err := os.MkdirTemp(c.binDir, "partial-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(partial)
	if err := failover.BuildRelease(releases.Last().Commit, partial); err != nil {
		return err
	}
	if err := os.Rename(partial, dir); err != nil && !errors.Is(err, os.ErrExist) { // another run may have been faster
		return err
	}
	return nil
}

// setVersion gives a host the last release or this version. As with the package, gpcsd restarts and the resources keep
// running. The qnetd server restarts too.
func (c *cluster) setVersion(host string, isOld bool) error {
	dir := programDir
	delete(c.oldHosts, host)
	if isOld {
		if err := c.buildRelease(); err != nil {
			return err
		}
		dir, c.oldHosts[host] = programDir+"/"+releaseDir(), true
	}
	_, err := c.Sh(host, `set -e; for link in $(find /usr/sbin /usr/lib/ocf `+paths.ToolDir+` -lname '`+programDir+`/*'); do
		ln -s `+dir+`/$(basename $(readlink $link)) $link.new; mv -T $link.new $link; done
		`+stopQnetd("TERM")+`
		kill -TERM `+daemonPID)
	if err != nil {
		return err
	}
	return wait.Poll(time.Minute, 200*time.Millisecond, func() error {
		if _, err := c.Sh(host, "test /proc/"+daemonPID+"/exe -ef "+dir+"/gpcsd"); err != nil {
			return err
		}
		_, err := c.State(host)
		return err
	})
}

// installRelease gives all hosts the last release, if the run begins with it.
func (c *cluster) installRelease() (err error) {
	if c.beginsWithRelease {
		for _, host := range c.Sandbox.Nodes() {
			err = errors.Join(err, c.setVersion(host, true))
		}
	}
	return err
}

// upgradeUnderFaults upgrades one node, and plays rounds with both versions. The witness is upgraded before, between or
// after these rounds. The upgrade then ends as docs/operate/upgrade.md says.
func (r *run) upgradeUnderFaults(rounds int) error {
	nodes, witnessRound := r.shuffled(), r.random.IntN(rounds+1)
	upgrade := func(host string) error {
		r.logf("upgrade: %s", r.withRole(host))
		if err := r.setVersion(host, false); err != nil {
			return err
		}
		return r.recover()
	}
	for round := range rounds + 1 {
		var err error
		if round == witnessRound {
			err = upgrade(r.QnetdNode)
		}
		if err == nil && round == 0 {
			err = upgrade(nodes[0])
		}
		if err == nil && round < rounds {
			err = r.playCounted(mixedVersions)
		}
		if err != nil {
			return err
		}
	}
	if err := upgrade(nodes[1]); err != nil {
		return err
	}
	for _, node := range nodes { // gpcsd-watchdog outlives an upgrade
		r.logf("restart of cluster services: %s", node)
		r.must(node, "pcs cluster stop && pcs cluster start")
		if err := errors.Join(r.err, r.recover()); err != nil {
			return err
		}
	}
	return r.protect()
}

// downgradeNode installs the last release on the standby, while the record still has its nonce. That release
// would promote without asking the witness. The node is upgraded again at the end of the round.
func (r *run) downgradeNode() {
	node := r.standby()
	// Without a password, the agent of the last release starts no server.
	r.must(node, "pcs resource update "+resource+" "+postgresql.PasswordParameter+"=chosen --wait=60")
	r.check(r.setVersion(node, true))
	r.note("node with the last release", r.withRole(node))
	r.repairs = append(r.repairs, func() error {
		if err := r.boot(node); err != nil {
			return err
		}
		return r.setVersion(node, false)
	})
	r.pause(3 * r.tolerance)
	resume := r.pauseUnfenced(r.primary)
	if r.await(r.takeoverTime(), func() bool { return r.clients.writerSince(time.Time{}) == node }) {
		r.leaveAlone(r.primary, resume)
	}
}
