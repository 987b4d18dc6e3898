package lab

import "testing"

func TestUfw_ProfilesAndAdviceOpenTheClustersPorts(t *testing.T) {
	l := bootPairProfile(t, 3).install()
	l.onAll("ufw logging off && ufw --force enable")
	const auth = "pcs host auth node1 node2 node3 -u hacluster -p hacluster --request-timeout=5"

	advice := l.submatch(`'(ufw [^']*)'`, l.on("node1", "! "+auth))
	l.on("node1", "ufw allow gpcs")
	l.on("node2", advice)
	l.on("node3", advice)
	l.on("node1", auth+" && pcs cluster setup my_cluster node1 node2 --start --enable --wait")
	l.on("node3", "pcs qdevice setup model net --enable --start")
	l.on("node1", "pcs property set stonith-enabled=false")
	l.on("node1", "pcs quorum device add model net host=node3 algorithm=ffsplit")
	l.await("the vote", func() bool {
		_, err := l.try("node2", "pcs quorum status | grep -q 'A,V,NMW node2'")
		return err == nil
	})

	l.on("node2", "ufw delete allow high-availability")
	l.on("node1", "! pcs pcsd status node2 --request-timeout=5")
	l.on("node2", l.submatch(`(?s)tcp-blocked.*on the node: (ufw [^\n]*)`, l.doctor("")))
	l.on("node1", "pcs pcsd status node2")
}
