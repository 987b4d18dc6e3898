package e2e

import (
	"fmt"
	"strings"
	"testing"
)

// The Pacemaker tools on a remote node reach the cluster, also after the DC dies, and an agent there can set its
// promotion score. When the remote daemon is restarted cleanly, its resources move away first and then return.
func TestRemoteNode_ToolsReachCluster(t *testing.T) {
	slowTier(t)
	f := newRemoteCluster(t, 1)
	remote, member := f.remote[0], f.members()[0]
	for _, c := range []struct{ line, want string }{
		{"crm_node -n", remote},
		{"attrd_updater -n color -U red && attrd_updater -n color -Q", `name="color" host="` + remote + `" value="red"`},
		{"attrd_updater -n lsn -U 17 -p && attrd_updater -n lsn -Q", `name="lsn" host="` + remote + `" value="17"`},
		{"crm_attribute -N " + remote + " -n lasting -v 7 && crm_attribute -N " + remote + " -n lasting -G -q", "7"},
		{"crm_resource -W -r " + remote + " >/dev/null && crm_resource -W -r web_server", "resource web_server is running on: " + remote},
		{"crm_failcount -r web_server -D >/dev/null && crm_failcount -r web_server -G -q", "0"},
	} {
		if got := sh(t, f.Cluster, remote, c.line); got != c.want {
			t.Errorf("%s: %q, want %q", c.line, got, c.want)
		}
	}
	if got := sh(t, f.Cluster, member, "attrd_updater -n lsn -Q -N "+remote); !strings.Contains(got, `value="17"`) {
		t.Errorf("a member returns %s, want the value 17", got)
	}
	sh(t, f.Cluster, member, "pcs resource create db ocf:pacemaker:Stateful promotable promoted-max=1 clone-max=1 && pcs "+
		"constraint location db-clone prefers "+remote)
	eventually(t, func() error {
		if status := sh(t, f.Cluster, member, "pcs status resources"); !strings.Contains(status, "Promoted: [ "+remote+" ]") {
			return fmt.Errorf("not promoted on the remote node:\n%s", status)
		}
		return nil
	})

	// The resource is enabled again if the command that restarts it is killed.
	sh(t, f.Cluster, member, "pcs resource create slow ocf:pacemaker:Dummy op_sleep=3 --wait")
	sh(t, f.Cluster, remote, "crm_resource --restart -r slow >/dev/null 2>&1 & "+
		"until cibadmin -Q -o status | grep -q owner-node; do sleep 0.05; done; kill -9 $!")
	eventually(t, func() error {
		if config := sh(t, f.Cluster, member, "pcs resource config slow"); strings.Contains(config, "target-role=Stopped") {
			return fmt.Errorf("still disabled after the command was killed:\n%s", config)
		}
		return nil
	})

	dc := strings.TrimPrefix(sh(t, f.Cluster, remote, "crmadmin -D"), "Designated Controller is: ")
	if _, err := f.Kill(dc); err != nil {
		t.Fatal(err)
	}
	// If the DC hosted the connection, another member needs a moment to take it over.
	eventually(t, func() error {
		r, err := f.Do(remote, "sh", "-c", "attrd_updater -n color -U blue && attrd_updater -n color -Q")
		if err != nil || !strings.Contains(r.Stdout, `value="blue"`) {
			return fmt.Errorf("%v, %s%s", err, r.Stdout, r.Stderr)
		}
		return nil
	})
	f.awaitSettled()

	sh(t, f.Cluster, remote, "P=$(cat /run/gpcs/remote.pid); kill $P; while kill -0 $P 2>/dev/null; do sleep 0.05; done")
	if r, err := f.AwaitSite(stepTimeout); err != nil || r.Body == remote {
		t.Errorf("after the host has left: %q, %v", r.Body, err)
	}
	remoteOn(remote).start(t, f.Cluster, "gpcsd remote")
	f.awaitSettled()
}
