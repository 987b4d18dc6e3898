package main

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"gpcs/internal/cluster/lease"
	"gpcs/internal/sandbox"
	"gpcs/test/internal/failover"
	"gpcs/test/testutil/wait"
)

// This file sets up the pair of docs/start/guide.md, and has the checks that only this layout needs.

const (
	// pairDatabaseIP is the database's virtual IP in a pair. The web site has failover.VIP.
	pairDatabaseIP = "192.168.1.101"

	// leaseSlack is how much longer than the tolerance a takeover may take with takeover=lease. It allows for a busy
	// machine, and is shorter than the wait for a watchdog.
	leaseSlack = 15 * time.Second

	findMaintenance = `cibadmin --query --xpath "//nvpair[starts-with(@name, 'maintenance')][@value='true' or @value='on']"`
	endMaintenance  = "timeout 10 pcs property set maintenance-mode=false && timeout 10 pcs node unmaintenance --all"
)

func (c *cluster) databaseIP() string {
	if c.isProtected {
		return pairDatabaseIP
	}
	return failover.VIP
}

// protect runs "pcs cluster protect", and applies the options that depart from the guide.
func (c *cluster) protect() error {
	login := " -u hacluster -p " + sandbox.Password
	if err := c.configure("pcs cluster protect --yes --witness " + c.QnetdNode + login + " " + c.protectArgs); err != nil {
		return err
	}
	if c.startDelay != "" {
		for _, node := range c.Nodes() {
			edit := "sed -i 's/^SBD_DELAY_START=.*/SBD_DELAY_START=" + c.startDelay + "/' $(ls /etc/*/sbd)"
			if _, err := c.Sh(node, edit); err != nil {
				return err
			}
		}
	}
	if c.takeover == "" || len(c.oldHosts) > 0 {
		return nil
	}
	return c.configure("pcs property set takeover=" + c.takeover)
}

// readTiming reads the settings from which the limits of a round follow.
func (r *run) readTiming() error {
	state, err := r.State(r.primary)
	if err != nil {
		return err
	}
	r.tolerance = time.Duration(state.Timing.ToleranceMS) * time.Millisecond
	takeover, err := r.Sh(r.primary, "crm_attribute --name takeover --query --quiet --default fencing")
	r.takesOverByLease = takeover == "lease"
	return err
}

// checkPair returns an error unless the witness votes, the web site responds, and the cluster has nothing left to do.
// It ends any maintenance, because a partition can discard the command with which a scenario has ended it.
func (r *run) checkPair() error {
	for _, node := range r.Nodes() {
		if !r.hasVote(node) {
			return fmt.Errorf("%s lacks the vote of the witness", node)
		}
	}
	if _, err := r.Sh("node1", findMaintenance); err == nil {
		return errors.Join(errors.New("the maintenance has not ended"), r.configure(endMaintenance))
	}
	if err := failover.Get(r.Client, failover.VIP).Err; err != nil {
		return fmt.Errorf("request the web site: %w", err)
	}
	return r.AwaitIdle("node1", time.Second)
}

// checkAddresses judges the virtual IPs since the last round.
func (r *run) checkAddresses() error {
	afterPause, err := r.addresses.judge(lease.Guard(r.tolerance))
	if afterPause > 0 {
		r.logf("both nodes had an address for %v after the pause", afterPause.Round(time.Millisecond))
	}
	return err
}

// requireCommits reports a violation unless a node acknowledges commits after the loss of its peer at the given time.
// It reports whether one does.
func (r *run) requireCommits(lost time.Time) bool {
	released := lost.Add(r.tolerance + lease.Guard(r.tolerance)) // until then, the lost node may still commit
	hasResumed := r.await(r.takeoverTime(), func() bool { return r.clients.writerSince(released) != "" })
	took := time.Since(lost).Round(100 * time.Millisecond)
	switch {
	case r.ctx.Err() != nil:
	case !hasResumed:
		r.report(fmt.Errorf("no node has acknowledged a commit for %v after a single failure", took))
	case r.takesOverByLease && took > r.tolerance+leaseSlack:
		r.report(fmt.Errorf("commits have resumed only after %v, despite takeover=lease", took))
	default:
		r.logf("%s commits after %v", r.clients.writerSince(lost), took)
	}
	return hasResumed
}

// requireServices is like requireCommits, and also requires that a client reaches both services at their virtual IPs.
func (r *run) requireServices(lost time.Time) {
	if !r.requireCommits(lost) {
		return
	}
	_, siteErr := r.AwaitSite(leaseSlack)
	if err := errors.Join(siteErr, r.awaitCommit(leaseSlack)); err != nil {
		r.report(fmt.Errorf("a node commits, but a client cannot use its virtual IPs: %w", err))
	}
}

// fingerprint returns a text that changes if a node is reset, a server restarts, an address is removed, or the
// database's record changes.
func (r *run) fingerprint() string {
	text := fmt.Sprintf("%d changes of an address", r.addresses.changeCount())
	for _, node := range r.Nodes() {
		// The exit status is ignored, because only one node has nginx.
		ids, _ := r.Sh(node, "head -qn1 /proc/sys/kernel/random/boot_id /run/nginx.pid "+disk+"/"+r.data+"/postmaster.pid")
		text += fmt.Sprintf("; %s has the boot and processes %v", node, strings.Fields(ids))
	}
	v, err := r.view(r.primary)
	return text + fmt.Sprintf("; the record has generation %d (error: %v)", v.Record.Generation, err)
}

// requireNoChange reports a violation if the cluster reacts to a disturbance.
func (r *run) requireNoChange(what string, disturb func()) {
	before := r.fingerprint()
	r.check(wait.Poll(time.Minute, 0, func() error { // the last recovery may still change the record
		time.Sleep(2 * time.Second)
		previous := before
		if before = r.fingerprint(); before != previous {
			return errors.New("the cluster keeps changing without a fault")
		}
		return nil
	}))
	disturb()
	time.Sleep(r.tolerance) // a lease that is not renewed ends in this time
	if after := r.fingerprint(); after != before && r.ctx.Err() == nil {
		r.report(fmt.Errorf("%s has changed the cluster\nbefore: %s\nafter:  %s", what, before, after))
	}
}
