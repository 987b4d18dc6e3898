package sandbox

import "testing"

// A bridge keeps its initial MAC address when a port is added.
func TestNode_BridgeKeepsMACAddress(t *testing.T) {
	s := up(t, 1)
	shell(t, s, "node1", `set -e; cd /sys/class/net
ip link add bridge1 type bridge
timeout 10 sh -c 'until [ $(cat bridge1/addr_assign_type) = 3 ]; do sleep 0.01; done' # 3: it was set
before=$(cat bridge1/address)
ip link add port1 address 00:00:00:00:00:02 type veth peer name port2
ip link set port1 master bridge1
[ $(cat bridge1/address) = $before ]`)
}
