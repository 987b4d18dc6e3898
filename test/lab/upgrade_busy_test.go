package lab

import (
	"os"
	"strings"
	"sync"
	"testing"
)

// recordingAgent is a promotable agent that logs each action other than a monitor. The start of the resource "slow" lasts until
// /run/release exists.
const recordingAgent = `#!/bin/sh
state=/run/$OCF_RESOURCE_INSTANCE.role
case $1 in
meta-data)
	echo '<resource-agent name="recording"><version>1.1</version><parameters/><actions>'
	for action in start stop promote demote notify monitor; do echo "<action name='$action' timeout='600s'/>"; done
	echo '</actions></resource-agent>'; exit ;;
validate-all) exit ;;
monitor) exit "$(cat "$state" 2>/dev/null || echo 7)" ;;
esac
echo "$OCF_RESOURCE_INSTANCE $1" >>/run/actions
case $1 in
start) while [ "$OCF_RESOURCE_INSTANCE" = slow ] && [ ! -e /run/release ]; do sleep 0.1; done; echo 0 >"$state" ;;
demote) echo 0 >"$state" ;;
promote) echo 8 >"$state" ;;
stop) rm -f "$state" ;;
esac
[ "$1 $OCF_RESKEY_CRM_meta_promotable" != "start true" ] || crm_attribute --promotion --lifetime reboot --update 10
`

// openBrowser does what an open page of the web UI does: it logs in, and opens the event stream again whenever that ends.
const openBrowser = `systemd-run --unit=browser sh -c 'while :; do
	curl() { command curl -sk -b /run/cookies -c /run/cookies -H "X-Requested-With: XMLHttpRequest" "$@"; }
	curl --json "{\"user\":\"hacluster\",\"password\":\"hacluster\"}" https://localhost:2224/api/gpcs/v1/session
	curl -N -D /run/stream https://localhost:2224/api/gpcs/v1/events; sleep 0.2; done'
until grep -qs ' 200' /run/stream; do sleep 0.1; done`

// node3 is a remote node with the promoted instance. Installing the package again runs the same scripts as an upgrade.
func TestUpgrade_ChangesNothingInBusyCluster(t *testing.T) {
	const upgrade = "apt-get install -y --reinstall -o Dpkg::Use-Pty=0 /root/gpcs.deb"
	l := up(t, 3)
	members, agent := l.names[:2], t.TempDir()+"/recording"
	if err := os.WriteFile(agent, []byte(recordingAgent), 0o755); err != nil {
		t.Fatal(err)
	}
	for _, n := range l.names {
		l.lab("copy", n, agent, "/usr/lib/ocf/resource.d/heartbeat/recording")
	}
	l.tutorial()
	l.on("node1", `set -e
pcs constraint location virtual_ip rule score=-INFINITY '#kind' ne cluster
pcs host auth node3 -u hacluster -p hacluster
pcs cluster node add-remote node3
pcs status wait 60
pcs resource create db ocf:heartbeat:recording op monitor interval=3s op monitor interval=2s role=Promoted promotable notify=true --disabled
pcs constraint location db-clone rule role=Promoted score=1000 '#uname' eq node3
pcs resource enable db
pcs status wait 60
pcs resource create slow ocf:heartbeat:recording --disabled
pcs constraint location slow prefers node2`)
	l.wantOutput("node3", "cat /run/db.role", "8")
	state := func() (text string) {
		for _, n := range l.names {
			text += n + ":\n" + l.on(n, "cat /run/actions; cat /run/nginx.pid || true") + "\n"
		}
		return text
	}
	for _, n := range members {
		l.on(n, openBrowser)
	}

	for name, rounds := range map[string][][]string{"one by one": {{"node1"}, {"node2"}, {"node3"}}, "all at once": {l.names}} {
		l.on("node2", "rm -f /run/release && pcs resource enable slow && until tail -1 /run/actions | grep -q 'slow start'; do sleep 0.1; done")
		for _, n := range members {
			l.on(n, "rm -f /run/waited; systemd-run sh -c 'pcs status wait 600 >/run/waited 2>&1; echo status $? >>/run/waited'")
		}
		before, requests := state(), l.watch(name)
		daemons := l.on("node1", "pgrep -xo gpcsd")
		for _, nodes := range rounds {
			var installs sync.WaitGroup
			for _, n := range nodes {
				installs.Go(func() {
					if out, err := l.try(n, upgrade); err != nil {
						t.Errorf("%s: %v\n%s", n, err, out)
					}
				})
			}
			installs.Wait()
			l.awaitAllOnline()
		}
		if l.on("node1", "pgrep -xo gpcsd") == daemons {
			t.Fatalf("%s: the package has not restarted gpcsd", name)
		}
		for _, n := range members {
			l.wantOutput(n, "grep ^status /run/waited", "") // the command is still waiting
		}
		l.on("node2", "touch /run/release")
		for _, n := range members {
			if out := l.on(n, "until grep -q ^status /run/waited; do sleep 0.1; done; cat /run/waited"); !strings.HasSuffix(out, "status 0") {
				t.Errorf("%s: pcs status wait on %s failed:\n%s", name, n, out)
			}
		}
		requests.wantNoneLost()
		if after := state(); after != before {
			t.Errorf("%s: the agents' actions and the PID of nginx changed from\n%s\nto\n%s", name, before, after)
		}
		l.wantOutput("node1", "pcs resource failcount show", "No failcounts")
		l.on("node1", "pcs resource disable slow --wait=60")
	}
}
