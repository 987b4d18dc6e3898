package e2e

import (
	"fmt"
	"strings"
	"testing"

	"gpcs/test/internal/failover"
	"gpcs/test/testutil/tier"
)

// witnessAgent is a promotable agent that logs what it sees in its container.
const witnessAgent = `#!/bin/sh
. "$OCF_ROOT/lib/heartbeat/ocf-shellfuncs"
state=/run/witness
case $1 in
meta-data) echo '<resource-agent name="witness"><version>1.0</version><parameters/><actions/></resource-agent>' ;;
start)
	ocf_log info "path: $(image-tool) home: $HOME file: $FROM_FILE"
	ocf_log info "node: $(crm_node -n) target: $(ocf_attribute_target) quorum: $(crm_node -q) members: $(crm_node -p | wc -w)"
	crm_master -l reboot -v 10 && crm_attribute -l reboot -n by-attribute -v 1 && crm_attribute -l forever -n permanent -v 2 &&
		attrd_updater -n by-updater -U 3 && attrd_updater -p -n private -U 4 || exit 1
	ocf_log info "read: $(crm_master -l reboot -G -q) $(crm_attribute -l forever -n permanent -G -q) $(attrd_updater -n by-updater -Q)"
	ocf_log info "private: $(attrd_updater -n private -Q)"
	ocf_log info "meta: $(crm_resource -r witness --meta -g notify) replicas: $(crm_mon --output-as=xml | grep -c '<replica ')"
	echo 0 >$state ;;
promote) echo 8 >$state ;;
demote) echo 0 >$state ;;
stop) rm -f $state ;;
monitor) exit $(cat $state 2>/dev/null || echo 7) ;;
notify)
	ocf_log info "$OCF_RESKEY_CRM_meta_notify_type-$OCF_RESKEY_CRM_meta_notify_operation" \
		"promoted on $(ocf_attribute_target $OCF_RESKEY_CRM_meta_notify_promote_uname)." ;;
esac
`

// witnessImage builds a busybox image with its own PATH and HOME, an environment file and a sample corosync.conf.
const witnessImage = `set -e
dir=$(mktemp -d); cd $dir; mkdir -p bin opt/bin etc/pacemaker etc/corosync; cp $(command -v busybox) bin/busybox
for p in $(busybox --list); do [ $p = busybox ] || ln -s busybox bin/$p; done
printf '#!/bin/sh\necho found\n' >opt/bin/image-tool; chmod 755 opt/bin/image-tool
echo 'FROM_FILE="a b"' >etc/pacemaker/pcmk-init.env; touch etc/corosync/corosync.conf
tar c . | podman import -q -c 'ENV PATH=/opt/bin:/bin' -c 'ENV HOME=/opt' - localhost/witness:1; cd /; rm -r $dir`

// witnessContainer describes the container in which witnessAgent runs.
type witnessContainer struct {
	image, command string
	build          string // builds the image
	fromStack      bool   // build needs the Debian root as its argument
}

var (
	gpcsdAsInit      = witnessContainer{image: "witness", command: "/usr/sbin/gpcsd remote", build: witnessImage}
	gpcsdAsChild     = witnessContainer{image: "witness", command: "/bin/time /usr/sbin/gpcsd remote", build: witnessImage}
	pacemakerRemoted = witnessContainer{image: "pacemaker", command: "/usr/sbin/pacemaker-remoted", build: stackImage, fromStack: true}
)

// newWitnessBundle runs witnessAgent in the bundle "box", with a replica on each of two nodes. It returns the host of
// the promoted replica.
func newWitnessBundle(t *testing.T, container witnessContainer) (c *failover.Cluster, promoted string) {
	t.Helper()
	needPodman(t)
	build := []string{"sh", "-c", container.build}
	if container.fromStack {
		build = append(build, "sh", stackRoot(t))
	}
	c = newCluster(t, 2)
	for _, node := range c.Nodes() {
		must(t, c, node, build...)
		must(t, c, node, "mkdir", "-p", "/usr/lib/ocf/resource.d/test")
		install(t, c, node, "/usr/lib/ocf/resource.d/test/witness", witnessAgent)
	}
	sh(t, c, "node1", `set -e
pcs property set stonith-enabled=false
pcs resource bundle create box container podman image=localhost/`+container.image+`:1 replicas=2 promoted-max=1 network=host \
	run-command="`+container.command+`" network control-port=3122 \
	storage-map source-dir=/usr/lib/ocf/resource.d/test target-dir=/usr/lib/ocf/resource.d/test
pcs resource create witness ocf:test:witness meta notify=true container-attribute-target=host bundle box`)
	return c, awaitReplicas(t, c, "node1", "box", "Promoted", "Unpromoted")
}

// An agent in a container gets the image's environment and its notifications, can use the Pacemaker tools on behalf of
// its host, and logs to a file on the host. It makes no difference whether gpcsd is process 1, or whether the
// image has Pacemaker's own daemon and tools.
func TestBundle_AgentEnvironment(t *testing.T) {
	tier.Full(t)
	for name, container := range map[string]witnessContainer{"init": gpcsdAsInit, "child": gpcsdAsChild, "pacemaker": pacemakerRemoted} {
		t.Run(name, func(t *testing.T) {
			c, promoted := newWitnessBundle(t, container)
			if err := c.AwaitSettled(stepTimeout); err != nil {
				t.Fatal(err)
			}
			for _, host := range c.Nodes() {
				guest := sh(t, c, host, "ls /var/log/pacemaker/bundles")
				log := sh(t, c, host, "grep INFO: /var/log/pacemaker/bundles/"+guest+"/pcmk-init.log")
				if want := "path: found home: /opt file: a b"; !container.fromStack && !strings.Contains(log, want) {
					t.Errorf("the log of %s on %s lacks %q:\n%s", guest, host, want, log)
				}
				for _, want := range []string{
					"node: " + guest + " target: " + host + " quorum: 1 members: 2",
					`read: 10 2 name="by-updater" host="` + host + `" value="3"`,
					`private: name="private" host="` + host + `" value="4"`,
					"meta: true replicas: 2",
					"post-start",
					"post-promote promoted on " + promoted + ".",
				} {
					if !strings.Contains(log, want) {
						t.Errorf("the log of %s on %s lacks %q:\n%s", guest, host, want, log)
					}
				}
				const query = "for a in master-witness by-attribute by-updater; do crm_attribute -l reboot -N $(hostname) -n $a -G -q; done"
				if got := strings.Join(strings.Fields(sh(t, c, host, query)), " "); got != "10 1 3" {
					t.Errorf("the attributes of %s are %q, want 10 1 3", host, got)
				}
			}
		})
	}
}

// The commands that restart, clean up, move and ban resources work on a running bundle and its parts.
func TestBundle_ResourceCommands(t *testing.T) {
	tier.Full(t)
	c, promoted := newWitnessBundle(t, gpcsdAsInit)
	other := peerOf(promoted)
	container := func(node string) string { return sh(t, c, node, "podman ps -q") }
	for _, test := range []struct {
		command                 string
		newPromoted, newReplica bool // whether the containers on the two hosts are replaced
	}{
		{"pcs resource restart box " + other, false, true},
		{"pcs resource refresh box && crm_resource --wait", false, false},
		{"pcs resource restart box-podman-0", true, true},
		{"crm_resource --restart -r witness -N " + other, false, true},
	} {
		first, second := container(promoted), container(other)
		sh(t, c, "node1", test.command)
		awaitReplicas(t, c, "node1", "box", "Promoted", "Unpromoted")
		if a, b := container(promoted) != first, container(other) != second; a != test.newPromoted || b != test.newReplica {
			t.Errorf("%s replaced the container on %s: %v, on %s: %v; want %v and %v", test.command, promoted, a, other, b,
				test.newPromoted, test.newReplica)
		}
	}

	promoted = awaitReplicas(t, c, "node1", "box", "Promoted", "Unpromoted")
	other = peerOf(promoted)
	sh(t, c, "node1", "pcs resource ban box "+promoted+" --wait")
	if got := awaitReplicas(t, c, "node1", "box", "Promoted", "Stopped"); got != other {
		t.Errorf("the promoted replica is on %s after the ban, want %s", got, other)
	}
	sh(t, c, "node1", "pcs resource clear box")
	awaitReplicas(t, c, "node1", "box", "Promoted", "Unpromoted")

	for _, id := range []string{"box", "witness"} {
		if r := runOn(t, c, "node1", "pcs", "resource", "debug-start", id); r.Code == 0 || !strings.Contains(r.Stdout+r.Stderr, "bundle") {
			t.Errorf("pcs resource debug-start %s = %+v, want a refusal", id, r)
		}
	}

	killContainer(t, c, other, "box", "")
	awaitReplicas(t, c, "node1", "box", "Promoted", "Unpromoted")
	if out := sh(t, c, "node1", "pcs resource failcount show"); !strings.Contains(out, "'box-") {
		t.Fatalf("the killed container left no fail count: %s", out)
	}
	sh(t, c, "node1", "pcs resource cleanup box")
	eventually(t, func() error {
		if out := sh(t, c, "node1", "pcs resource failcount show"); out != "No failcounts" {
			return fmt.Errorf("fail counts are left after the cleanup of the bundle: %s", out)
		}
		return nil
	})

	// Commands without a node need a bundle that is active on one host.
	sh(t, c, "node1", "pcs resource bundle update box container replicas=1 && pcs resource meta box resource-stickiness=100")
	host := func() string {
		return sh(t, c, "node1", "crm_resource --wait && crm_resource --locate -Q -r box-podman-0")
	}
	for _, command := range []string{"pcs resource move box", "pcs resource ban box"} {
		before := host()
		sh(t, c, "node1", command)
		if after := host(); after != peerOf(before) {
			t.Errorf("after %s, the replica is on %q, want %s", command, after, peerOf(before))
		}
	}
}
