package e2e

import (
	"fmt"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"gpcs/test/internal/failover"
)

// needPodman skips the test if containers cannot be run.
func needPodman(t *testing.T) {
	t.Helper()
	for _, program := range []string{"podman", "busybox"} {
		if _, err := exec.LookPath(program); err != nil {
			t.Skipf("NOT RUN: %v; 'scripts/setup podman' installs it", err)
		}
	}
	needAgents(t, "/usr/lib/ocf/resource.d/heartbeat/podman")
}

// makeImage builds an image that contains only busybox.
const makeImage = `set -e
dir=$(mktemp -d); mkdir $dir/bin; cp $(command -v busybox) $dir/bin/busybox
for p in $(busybox --list); do [ $p = busybox ] || ln -s busybox $dir/bin/$p; done
tar c -C $dir . | podman import -q - localhost/busybox:latest; rm -r $dir`

func buildImages(t *testing.T, c *failover.Cluster) {
	t.Helper()
	for _, node := range c.Nodes() {
		sh(t, c, node, makeImage)
	}
}

// containerTimeout replaces the default timeout of operations, and stepTimeout. podman copies and flushes the whole image
// for each container, which has taken 20 s next to other tests.
const containerTimeout = 2 * time.Minute

// newContainerCluster creates a cluster of three nodes that have the image.
func newContainerCluster(t *testing.T) *failover.Cluster {
	t.Helper()
	c := newCluster(t, 3)
	buildImages(t, c)
	sh(t, c, "node1", fmt.Sprintf("pcs resource op defaults update timeout=%.0fs", containerTimeout.Seconds()))
	return c
}

// replicaLine matches a replica in the status output. It captures the state and the container's node.
var replicaLine = regexp.MustCompile(`(?m)^    \* .*\t\(.*\):\t ([A-Z]\w+)(?: (node\d))?`)

// awaitReplicas waits until a bundle's replicas have the given states, in any order. It returns a node whose replica
// has the first state.
func awaitReplicas(t *testing.T, c *failover.Cluster, by, bundle string, want ...string) (node string) {
	t.Helper()
	within(t, containerTimeout, func() error {
		var got []string
		output := sh(t, c, by, "pcs resource status "+bundle)
		for _, m := range replicaLine.FindAllStringSubmatch(output, -1) {
			if got = append(got, m[1]); m[1] == want[0] {
				node = m[2]
			}
		}
		if !slices.Equal(slices.Sorted(slices.Values(got)), slices.Sorted(slices.Values(want))) {
			return fmt.Errorf("want the replicas of %s to be %q:\n%s", bundle, want, output)
		}
		return nil
	})
	return node
}

// killContainer kills a bundle's container on a node and waits for its replacement. followUp is appended to the kill
// command, for example to trigger a probe.
func killContainer(t *testing.T, c *failover.Cluster, node, bundle, followUp string) {
	t.Helper()
	running := func() string { return sh(t, c, node, "podman ps -q --filter name=^"+bundle+"-") }
	before := running()
	sh(t, c, node, "podman kill "+before+followUp)
	within(t, 50*time.Second, func() error { // the container's monitor would notice it after a minute
		if now := running(); now == "" || now == before {
			return fmt.Errorf("%s has no new container on %s", bundle, node)
		}
		return nil
	})
}

// A promotable resource runs in busybox containers, with bridge and with host networking. It recovers after its
// container is killed, and after its node is killed.
func TestBundle_RecoversPromotableResource(t *testing.T) {
	slowTier(t)
	needPodman(t)
	c := newContainerCluster(t)
	bundles := []string{"bridge", "host"}
	for i, options := range []string{
		`run-command="/usr/sbin/gpcsd remote" network ip-range-start=192.168.1.50 host-netmask=24`, "network=host network control-port=3122",
	} {
		sh(t, c, "node1", "pcs resource bundle create "+bundles[i]+" container podman image=busybox replicas=3 promoted-max=1 "+options+
			" && pcs resource create db-"+bundles[i]+" ocf:pacemaker:Stateful bundle "+bundles[i])
	}
	all := []string{"Promoted", "Unpromoted", "Unpromoted"}
	victim := ""
	for _, bundle := range bundles {
		killContainer(t, c, awaitReplicas(t, c, "node1", bundle, all...), bundle, "")
		victim = awaitReplicas(t, c, "node1", bundle, all...)
	}
	if _, err := c.Kill(victim); err != nil {
		t.Fatal(err)
	}
	other := slices.DeleteFunc(slices.Clone(c.Nodes()), func(n string) bool { return n == victim })[0]
	for _, bundle := range bundles {
		awaitReplicas(t, c, other, bundle, "Promoted", "Unpromoted", "Stopped")
	}
	if err := c.Boot(victim); err != nil {
		t.Fatal(err)
	}
	for _, bundle := range bundles {
		awaitReplicas(t, c, other, bundle, all...)
	}
}

// dockerByPodman installs a docker command that runs podman, which accepts the same arguments. It imitates the two
// Docker outputs that the agent parses: the image list and the error for a missing container.
const dockerByPodman = `cat >/usr/local/sbin/docker <<'END'
#!/bin/sh
[ "$1" != images ] || exec podman images --format '{{.Repository}} {{.Tag}}' | sed 's,^localhost/,,'
errors=$(mktemp); podman "$@" 2>$errors; status=$?
sed 's/no such container/No such container/' $errors >&2; rm $errors; exit $status
END
chmod 755 /usr/local/sbin/docker`

// A bundle without a resource works with podman and with docker. Its port and storage mappings apply, and it recovers
// from the same faults as in TestBundle_RecoversPromotableResource.
func TestBundle_WithoutResource(t *testing.T) {
	slowTier(t)
	needPodman(t)
	needAgents(t, "/usr/lib/ocf/resource.d/heartbeat/docker")
	c := newContainerCluster(t)
	for _, node := range c.Nodes() {
		sh(t, c, node, dockerByPodman+`
mkdir -p /srv/site; hostname >/srv/site/index.html`)
	}
	ports := map[string]string{"podman": "8080", "docker": "8081"}
	for engine, port := range ports {
		sh(t, c, "node1", "pcs resource bundle create "+engine+" container "+engine+` image=busybox replicas=2 run-command="httpd -f -p 80 -h /site" `+
			"port-map port="+port+" internal-port=80 storage-map source-dir=/srv/site target-dir=/site options=ro storage-map source-dir-root=/srv target-dir=/own")
	}
	for engine, port := range ports {
		first := awaitReplicas(t, c, "node1", engine, "Started", "Started")
		killContainer(t, c, first, engine, " && pcs resource refresh "+engine) // the monitor runs only once a minute
		awaitReplicas(t, c, "node1", engine, "Started", "Started")
		if got := sh(t, c, first, "curl -s http://"+first+":"+port+"/"); got != first {
			t.Errorf("%s on %s responded with %q, want the node name", engine, first, got)
		}
		if got := sh(t, c, first, "ls /srv"); !strings.Contains(got, engine+"-") {
			t.Errorf("%s: a replica has no directory of its own: %s", engine, got)
		}
	}
	victim := awaitReplicas(t, c, "node1", "podman", "Started", "Started")
	if _, err := c.Kill(victim); err != nil {
		t.Fatal(err)
	}
	other := slices.DeleteFunc(slices.Clone(c.Nodes()), func(n string) bool { return n == victim })[0]
	for engine := range ports {
		within(t, containerTimeout, func() error {
			if node := awaitReplicas(t, c, other, engine, "Started", "Started"); node == victim {
				return fmt.Errorf("%s is still shown as running on %s", engine, victim)
			}
			return nil
		})
	}
}
