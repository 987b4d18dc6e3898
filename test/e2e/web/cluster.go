package web

import (
	"errors"
	"os"

	"gpcs/internal/sandbox"
	"gpcs/test/internal/failover"
)

// WithCluster builds the binaries, creates the sample cluster, starts a browser and calls f. It removes everything
// afterwards. Benchmarks should disable fencing, because many nodes on few processors can be slow enough to get fenced.
func WithCluster(name string, nodes, resources int, fencing bool, f func(*failover.Cluster, *Browser) error) (err error) {
	binDir, err := BuildBinaries()
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, sandbox.Down(name), os.RemoveAll(binDir)) }()
	c, err := failover.Up(sandbox.Options{BinDir: binDir, Name: name, Nodes: nodes, BMC: fencing})
	if err != nil {
		return err
	}
	defer c.Client.Close()
	if err := CreateSample(c, resources, fencing); err != nil {
		return err
	}
	b, err := Launch(c)
	if err != nil {
		return err
	}
	defer b.Close()
	return f(c, b)
}
