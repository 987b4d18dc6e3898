package main

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"gpcs/internal/agent/postgresql"
	"gpcs/internal/sandbox"
	"gpcs/test/internal/failover"
)

// installedVersions returns the directories of PostgreSQL's programs. GPCS_POSTGRES_BINS adds some to the distribution's.
func installedVersions() []string {
	dirs, _ := filepath.Glob("/usr/lib/postgresql/*/bin") // the pattern is valid
	return append(dirs, filepath.SplitList(os.Getenv("GPCS_POSTGRES_BINS"))...)
}

// newCluster returns a cluster, even together with an error, if there is a sandbox to remove.
func newCluster(o options) (_ *cluster, err error) {
	installed := installedVersions()
	if len(installed) == 0 {
		return nil, errors.New("PostgreSQL is not installed; 'scripts/setup pg_ctlcluster' installs it")
	}
	c := &cluster{options: o, programs: cmp.Or(o.postgres, installed[len(installed)-1]), oldHosts: map[string]bool{}}
	if c.layout, err = newLayout(cmp.Or(o.layoutName, plainLayout), c.programs); err != nil {
		return nil, err
	}
	if c.shared, err = os.MkdirTemp("", "nemesis-shared-"); err != nil {
		return nil, err
	}
	c.Cluster, err = failover.Up(sandbox.Options{
		BinDir: o.binDir, Name: fmt.Sprint("nemesis-pg-", os.Getpid()), Nodes: 3, BMC: !o.isProtected, Watchdog: o.isProtected,
		StateDisk: diskBytes, StateMounts: c.mounts, SharedDir: c.shared,
	})
	if err != nil {
		return nil, errors.Join(err, os.RemoveAll(c.shared))
	}
	mode := postgresql.Always
	if o.hasWitness || o.isProtected {
		c.QnetdNode, mode = "node3", postgresql.IfPossible
	}
	c.mode = cmp.Or(c.mode, mode)
	for _, step := range []func() error{c.createArchive, c.installNodes, c.installRelease, c.createCluster, c.createResource} {
		if err := step(); err != nil {
			return c, err
		}
	}
	return c, nil
}

func (c *cluster) remove() error {
	return errors.Join(c.Down(), os.RemoveAll(c.shared), os.RemoveAll(c.imageDir))
}

func (c *cluster) installNodes() error {
	for _, node := range c.Nodes() {
		if _, err := c.Sh(node, c.install); err != nil {
			return err
		}
	}
	if c.dropsWrites {
		return c.useStateImages()
	}
	return nil
}

// useStateImages makes each host lose its unflushed writes in a power loss.
func (c *cluster) useStateImages() (err error) {
	if c.soakTime > 0 {
		if c.imageDir, err = os.MkdirTemp("/var/tmp", "nemesis-disks-"); err != nil {
			return err
		}
	}
	for _, host := range c.Sandbox.Nodes() {
		_, err := c.Kill(host)
		if c.imageDir != "" {
			err = errors.Join(err, c.putImageOnDisk(host))
		}
		if err = errors.Join(err, c.UseStateImage(host), c.Boot(host)); err != nil {
			return err
		}
	}
	return nil
}

func (c *cluster) configure(lines ...string) error {
	_, err := c.Sh("node1", strings.Join(lines, " && "))
	return err
}

func (c *cluster) createCluster() error {
	l := failover.Layout{HasQuorumDevice: c.hasWitness}
	if !c.isTuned() && !c.isProtected {
		l.Options = "totem token=1500"
	}
	if err := c.Form(l); err != nil {
		return err
	}
	if c.isProtected {
		if err := c.protect(); err != nil {
			return err
		}
		return c.Resources()
	}
	if err := c.FenceByBMC("", ""); err != nil {
		return err
	}
	// Fenced nodes stay off, so that the scenario decides in which order they return.
	return c.configure("pcs property set stonith-action=off")
}

func (c *cluster) createResource() error {
	params := fmt.Sprintf(" bindir=%s synchronous=%s max_wal_keep=64MB", c.programs, c.mode)
	create := "pcs postgresql create " + resource + " ip=" + c.databaseIP() + params
	switch {
	case c.isProtected && !c.hasAdmin:
		return c.configure(create)
	case c.isTuned():
		return c.configure(create, "pcs resource meta "+resource+"-clone failure-timeout=10s")
	}
	return c.configure("pcs resource create " + resource + " ocf:gpcs:postgresql pgdata=" + disk + "/" + dataDir + params +
		" promotable meta notify=true failure-timeout=10s --future")
}
