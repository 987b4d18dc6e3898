package main

import (
	"fmt"
	"slices"

	"gpcs/test/failover"
)

// keepalived implements stack for keepalived, which moves only the virtual IP, so nginx runs on all nodes.
type keepalived struct{}

const keepalivedConf = `global_defs {
    vrrp_version 3
}
vrrp_instance site {
    state BACKUP
    nopreempt
    interface eth0
    virtual_router_id 51
    priority %d
    advert_int 1
    virtual_ipaddress {
        %s/24
    }
}
`

func (k keepalived) create(c *cluster) error {
	for _, node := range c.Nodes() {
		if err := k.join(c, node); err != nil {
			return err
		}
	}
	return nil
}

// join writes the configuration and starts nginx and keepalived. A backup takes over after three advertisement
// intervals plus (256 - priority) / 256 of an which is about one second with an interval of 0.3 s.
func (k keepalived) join(c *cluster, node string) error {
	conf := fmt.Sprintf(keepalivedConf, 200-slices.Index(c.Nodes(), node), failover.VIP)
	if err := c.run(node, "echo '"+conf+"' >/etc/keepalived/keepalived.conf && nginx >/dev/null 2>&1"); err != nil {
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
