package main

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"gpcs/internal/agent/postgresql"
	"gpcs/internal/cib"
	"gpcs/internal/cib/model"
	"gpcs/internal/sandbox"
	"gpcs/test/internal/failover"
)

const (
	resource = "db"
	// disk is where a node sees the small disk that holds the database, the agent's files and the cluster's state.
	disk      = "/run/gpcs-sandbox-state"
	diskBytes = 600 << 20
	dataDir   = "pg/data" // except in Debian's layout
	agentDir  = "pg/gpcs/" + resource
)

// cluster is the sandbox with its database.
type cluster struct {
	*failover.Cluster
	options
	layout
	programs string // the directory of PostgreSQL's programs
	shared   string // the host's path of sandbox.SharedMount
	imageDir string // holds the images of the state disks in a soak, and is "" otherwise

	oldHosts map[string]bool // the hosts that have the last release
}

// hostPath returns the path of a file on a node's disk, whether or not the node is running.
func (c *cluster) hostPath(node string, name ...string) string {
	return filepath.Join(append([]string{c.StatePath(node)}, name...)...)
}

func (c *cluster) isOn(node string) bool {
	state, err := c.Sandbox.State(node)
	return err == nil && state != sandbox.Off
}

func (c *cluster) boot(node string) error {
	if c.isOn(node) {
		return nil
	}
	err := c.Boot(node)
	if err == nil && node == c.QnetdNode && c.hasWitness {
		err = c.StartQnetd(node)
	}
	return err
}

// view returns the database as a node's CIB describes it.
func (c *cluster) view(node string) (postgresql.Cluster, error) {
	text, err := c.Sh(node, "timeout 5 cibadmin --query")
	if err != nil {
		return postgresql.Cluster{}, err
	}
	doc, err := cib.Parse([]byte(text))
	if err != nil {
		return postgresql.Cluster{}, err
	}
	unpacked, err := model.Unpack(doc, time.Now().Unix())
	if err != nil {
		return postgresql.Cluster{}, err
	}
	return postgresql.ReadCluster(unpacked, resource)
}

// checkRedundancy returns the primary if all other nodes are current, synchronous standbys that can be promoted.
func (c *cluster) checkRedundancy() (primary string, err error) {
	v, err := c.view("node1")
	if err != nil {
		return "", err
	}
	isRedundant := v.HasRunningPrimary() && len(v.Record.Standbys) == len(v.Nodes)-1
	text := "record: " + v.Record.String()
	for _, n := range v.Nodes {
		isRedundant = isRedundant && n.Request == "" && (n.Name == v.Record.Primary || n.Status.State == postgresql.Streaming && n.Score == postgresql.CurrentScore)
		text += fmt.Sprintf("\n%s: online=%t score=%d %s", n.Name, n.Online, n.Score, n.Status)
	}
	if !isRedundant {
		return "", errors.New(text)
	}
	return v.Record.Primary, nil
}

// removeLeftovers deletes what the agent has kept for an administrator, and returns the numbers of copies and rewinds.
func (c *cluster) removeLeftovers() (copies, rewinds int, err error) {
	for _, node := range c.Nodes() {
		replaced, _ := filepath.Glob(c.hostPath(node, c.data+".replaced-*")) // the patterns are valid
		diverged, _ := filepath.Glob(c.hostPath(node, agentDir, "wal.diverged-*"))
		copies, rewinds = copies+len(replaced), rewinds+len(diverged)
		for _, dir := range append(replaced, diverged...) {
			err = errors.Join(err, os.RemoveAll(dir), failover.Flush(filepath.Dir(dir)))
		}
	}
	return copies, rewinds, err
}

func (c *cluster) saveLogs() error {
	dir, err := os.MkdirTemp("", "nemesis-postgresql-")
	if err != nil {
		return err
	}
	if text, readErr := os.ReadFile(filepath.Join(c.shared, "archive.log")); readErr == nil {
		err = os.WriteFile(filepath.Join(dir, "archive.log"), text, 0o600)
	}
	for _, node := range c.Sandbox.Nodes() {
		status, _ := c.Sh(node, "timeout 10 pcs status --full; timeout 10 pcs history") // the node may be off
		err = errors.Join(err, os.WriteFile(filepath.Join(dir, node+"-status.txt"), []byte(status), 0o600))
		files, _ := filepath.Glob(c.hostPath(node, c.logs)) // the pattern is valid
		files = append(files, c.DiskPath(node, "/var/log/gpcsd.log"), c.DiskPath(node, "/var/log/gpcsd-qnetd.log"),
			c.hostPath(node, agentDir, "postgresql.log"))
		for _, file := range files {
			if text, readErr := os.ReadFile(file); readErr == nil {
				err = errors.Join(err, os.WriteFile(filepath.Join(dir, node+"-"+filepath.Base(file)), text, 0o600))
			}
		}
	}
	fmt.Println("the logs are in", dir)
	return err
}
