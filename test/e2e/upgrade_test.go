package e2e

import (
	"bytes"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"gpcs/internal/base/version"
	"gpcs/internal/cluster"
	"gpcs/test/internal/failover"
)

// The nodes are upgraded one at a time. The cluster stays at the old feature level until the last node has the new
// gpcsd, and both versions replicate each change. Downgrading a node lowers the level again.
func TestUpgrade_Rolling(t *testing.T) {
	fullTier(t)
	newer := buildNextGpcsd(t)
	c := newTutorialCluster(t, 3)
	work := func(level int) {
		t.Helper()
		if err := c.AwaitSettled(stepTimeout); err != nil {
			t.Fatal(err)
		}
		for i, n := range c.Nodes() {
			state, err := c.State(n)
			if err != nil || state.View.Level != level {
				t.Errorf("%s works at level %d, want %d; %v", n, state.View.Level, level, err)
			}
			must(t, c, n, "pcs", "property", "set", fmt.Sprintf("cluster-delay=%ds", 60+i))
		}
		eventually(t, func() error { return checkSameCIB(c) })
		survivor := activeNode(t, c)
		eventually(t, func() error { return checkHealthy(c, survivor) })
	}
	work(cluster.FeatureLevel)
	site := watchSite(c.Client)
	for i, n := range c.Nodes() {
		other := c.Nodes()[(i+1)%3]
		must(t, c, other, "pcs", "cluster", "stop", n)
		replaceProgram(t, c, n, newer)
		restartDaemon(t, c, n)
		must(t, c, other, "pcs", "cluster", "start", n, "--wait=60")
		if output := must(t, c, other, "pcs", "status", "--full"); strings.Count(output, ": "+nextVersion) != i+1 ||
			strings.Count(output, ": "+version.Version) != 2-i {
			t.Errorf("after %s was upgraded the status does not show each node's version:\n%s", n, output)
		}
		work(cluster.FeatureLevel + i/2)
	}
	back, other := c.Nodes()[0], c.Nodes()[1]
	must(t, c, other, "pcs", "cluster", "stop", back)
	sh(t, c, back, "umount -l $(readlink -f $(command -v gpcsd))")
	restartDaemon(t, c, back)
	must(t, c, other, "pcs", "cluster", "start", back, "--wait=60")
	work(cluster.FeatureLevel)
	t.Logf("outage during the moves: %+v", failover.FindOutage(site.Stop()))
}

// restartDaemon terminates a node's gpcsd and waits until its replacement responds.
func restartDaemon(t *testing.T, c *failover.Cluster, node string) {
	t.Helper()
	before := sh(t, c, node, "pgrep -xo gpcsd")
	sh(t, c, node, "kill "+before)
	eventually(t, func() error {
		r, err := c.Do(node, "pgrep", "-xo", "gpcsd")
		if now := strings.TrimSpace(r.Stdout); err != nil || now == "" || now == before {
			return fmt.Errorf("%s: gpcsd is process %q, was %s; %v", node, now, before, err)
		}
		_, err = c.State(node)
		return err
	})
}

// allowSlowRestarts makes the lease outlast a restart of gpcsd on a busy machine. With the short default, a node whose
// daemon is away for a second removes its virtual IPs and fails its health checks.
func allowSlowRestarts(t *testing.T, c *failover.Cluster) {
	t.Helper()
	sh(t, c, "node1", "pcs cluster config update totem token=30000 && pcs status wait 30")
}

const nextVersion = "99.0"

// buildNextGpcsd builds a gpcsd with the next feature level and returns its path.
func buildNextGpcsd(t *testing.T) string {
	t.Helper()
	const file = "internal/cluster/options.go"
	line, next := fmt.Sprintf("FeatureLevel = %d\n", cluster.FeatureLevel), fmt.Sprintf("FeatureLevel = %d\n", cluster.FeatureLevel+1)
	text, err := os.ReadFile(filepath.Join(repository(t), file))
	if err != nil {
		t.Fatal(err)
	}
	if !strings.Contains(string(text), line) {
		t.Fatalf("%s does not contain %q", file, line)
	}
	dir := t.TempDir()
	source, overlay, program := filepath.Join(dir, "options.go"), filepath.Join(dir, "overlay.json"), filepath.Join(dir, "gpcsd")
	index, err := json.Marshal(map[string]map[string]string{"Replace": {filepath.Join(repository(t), file): source}})
	if err != nil {
		t.Fatal(err)
	}
	for name, content := range map[string][]byte{source: []byte(strings.Replace(string(text), line, next, 1)), overlay: index} {
		if err := os.WriteFile(name, content, 0o644); err != nil {
			t.Fatal(err)
		}
	}
	// The build runs at a low priority, so that it does not delay the nodes of parallel tests.
	build := exec.Command("nice", "go", "build", "-overlay", overlay,
		"-ldflags", "-X gpcs/internal/base/version.Version="+nextVersion, "-o", program, "gpcs/cmd/gpcsd")
	if output, err := build.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, output)
	}
	return program
}

// replaceProgram replaces a node's gpcs or gpcsd with the given file of the same name.
func replaceProgram(t *testing.T, c *failover.Cluster, node, program string) {
	t.Helper()
	text, err := os.ReadFile(program)
	if err != nil {
		t.Fatal(err)
	}
	cmd := c.Command(node, "sh", "-c", `cat > /root/$0 && chmod 755 /root/$0 && mount --bind /root/$0 $(readlink -f $(command -v $0))`, filepath.Base(program))
	cmd.Stdin = bytes.NewReader(text)
	if r, err := c.DoCommand(node, cmd); err != nil || r.Code != 0 {
		t.Fatalf("%+v, %v", r, err)
	}
}
