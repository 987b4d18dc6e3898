package lab

import "testing"

// corosync-qdevice.service shows the state of the quorum device client, and systemctl can stop and start the client.
func TestQdeviceUnit_ControlsClient(t *testing.T) {
	l := up(t, 3)
	for _, n := range l.names {
		l.on(n, "systemctl enable --now pcsd")
	}
	l.on("node3", "pcs qdevice setup model net --enable --start")
	l.wantOutput("node3", "systemctl is-active corosync-qnetd; systemctl is-enabled corosync-qnetd", "active\nenabled")
	l.on("node1", "pcs host auth node1 node2 node3 -u hacluster -p hacluster")
	l.on("node1", "pcs cluster setup c node1 node2 --start --wait --enable")
	client := func(node, want string) {
		t.Helper()
		l.await("the client on "+node+" to be "+want, func() bool {
			got, _ := l.try(node, "systemctl is-active corosync-qdevice")
			return got == want
		})
	}
	client("node1", "inactive")
	l.on("node1", "pcs quorum device add model net host=node3 algorithm=ffsplit")
	client("node1", "active")
	client("node2", "active")
	l.on("node2", "until [ $(pcs quorum status | grep -c A,V,NMW) = 2 ]; do sleep 0.2; done")

	l.on("node2", "systemctl stop corosync-qdevice")
	l.wantOutput("node2", "corosync-qdevice-tool -s >/dev/null 2>&1; echo $?", "3")
	l.on("node2", "systemctl restart corosync-qdevice")
	l.await("the vote", func() bool {
		_, err := l.try("node2", "pcs quorum status | grep -q 'A,V,NMW node2'")
		return err == nil
	})

	l.wantOutput("node2", "systemctl -q enable corosync-qdevice; systemctl is-enabled corosync-qdevice", "enabled")
	l.reboot("node2")
	client("node2", "active")
	l.wantOutput("node2", "pcs cluster disable; systemctl is-enabled corosync-qdevice || true", "disabled")
	l.on("node2", "pcs cluster stop")
	client("node2", "inactive")
	l.on("node2", "systemctl start corosync")
	client("node2", "active")
	l.on("node1", "pcs quorum device remove")
	client("node1", "inactive")
	client("node2", "inactive")
	l.wantOutput("node2", "systemctl is-active corosync pacemaker | xargs", "active active")
}
