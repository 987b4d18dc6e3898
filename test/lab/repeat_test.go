package lab

import "testing"

func TestCommands_SucceedIfHostIsInTheState(t *testing.T) {
	l := up(t, 2)
	l.tutorial()
	l.on("node1", "pcs qdevice setup model net")
	for _, command := range []string{
		"host auth node1 node2 -u hacluster -p hacluster", "cluster auth -u hacluster -p hacluster",
		"qdevice enable net", "qdevice start net", "qdevice kill net", "qdevice stop net", "qdevice disable net", "qdevice destroy net",
		"booth stop", "booth disable", "stonith sbd disable",
		"node standby", "node unstandby", "node maintenance", "node unmaintenance", "cluster node clear node9",
		"cluster disable", "cluster enable", "cluster disable --all", "cluster enable --all",
		"cluster stop --force", "cluster kill", "cluster start --wait", "cluster stop node2 --force", "cluster start node2 --wait",
		"cluster stop --all", "stonith sbd disable", "cluster stop node2", "cluster start --all --wait", "cluster destroy",
	} {
		l.wantOutput("node1", "{ pcs "+command+" && pcs "+command+"; } >/root/out 2>&1 || cat /root/out - <<<failed", "")
	}
	l.on("node1", "systemctl stop gpcsd && pcs cluster stop && pcs cluster disable && pcs cluster destroy")
}
