package main

import (
	"fmt"
	"slices"

	"gpcs/test/internal/failover"
)

// keepalived implements stack for keepalived, which moves only the virtual IP, so nginx runs on all nodes.
type keepalived struct {
	tracksNginx bool // give up the virtual IP when nginx exits
}

const keepalivedConf = `global_defs {
    vrrp_version 3
    script_user root
}
%svrrp_instance site {
    state BACKUP
    nopreempt
    interface eth0
    virtual_router_id 51
    priority %d
    advert_int 1
    virtual_ipaddress {
        %s/24
    }
%s}
`

// keepalivedScript has no weight, so a master whose script fails gives up the address at once. That is keepalived's
// fastest mode. A backup then waits for (256 - priority) / 256 of the advertisement interval.
const keepalivedScript = `vrrp_script site {
    script %q
    interval %g
    timeout 1
    fall %d
    rise %d
}
`

// keepalivedTrackFile stands in for track_process, which needs the kernel's process events. Those are not available in a
// network or PID namespace. keepalived watches the file with inotify, and reacts as it does to a missing process.
const keepalivedTrackFile = `track_file nginx {
    file /run/nginx-exited
    weight 0
    init_file 0
}
`

// superviseNginx writes the tracked file as soon as nginx exits, and starts nginx again after the takeover.
const superviseNginx = `sh -c 'while :; do nginx -g "daemon off;"; echo 1 >/run/nginx-exited; sleep 5; echo 0 >/run/nginx-exited; done'`

func (k keepalived) create(c *cluster) error {
	for _, node := range c.Nodes() {
		if err := k.join(c, node); err != nil {
			return err
		}
	}
	return nil
}

// join writes the configuration and starts nginx and keepalived. A backup takes over after three advertisement
// intervals plus (256 - priority) / 256 of an interval.
func (k keepalived) join(c *cluster, node string) error {
	var script, track string
	if c.checkInterval > 0 {
		script = fmt.Sprintf(keepalivedScript, checkScript, c.checkInterval.Seconds(), checkFall, checkRise)
		track = "    track_script {\n        site\n    }\n"
	}
	nginx := "nginx >/dev/null 2>&1"
	if k.tracksNginx {
		script, track, nginx = keepalivedTrackFile, "    track_file {\n        nginx\n    }\n", background(superviseNginx)
	}
	conf := fmt.Sprintf(keepalivedConf, script, 200-slices.Index(c.Nodes(), node), failover.VIP, track)
	if err := c.run(node, "echo '"+conf+"' >/etc/keepalived/keepalived.conf && "+nginx); err != nil {
		return err
	}
	return k.undrain(c, node)
}

// checkSettled checks that the VRRP process of each node has opened its raw socket, for IP protocol 112.
func (keepalived) checkSettled(c *cluster) error {
	return c.onAllNodes("grep -q ':0070 ' /proc/net/raw")
}

// drain stops keepalived, which then tells the other nodes to take over at once.
func (keepalived) drain(c *cluster, node string) error {
	return c.run(node, "kill $(cat /run/keepalived.pid)")
}

func (keepalived) undrain(c *cluster, node string) error {
	return c.run(node, "while [ -e /run/keepalived.pid ]; do sleep 0.1; done; "+background("keepalived --dont-fork --vrrp"))
}
