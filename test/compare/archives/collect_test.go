package archives

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"

	"gpcs/test/testutil/tier"
)

// archiveDir holds the archives. The tests share it, so that each incident is collected once.
var archiveDir = os.Getenv("GPCS_ARCHIVE_DIR")

// archiveOf returns the path of the scenario's archive, and collects it if necessary.
func archiveOf(t *testing.T, s scenario) string {
	tier.Full(t)
	archive := filepath.Join(archiveDir, s.name+".tar")
	if _, err := os.Stat(archive); err == nil {
		return archive
	}
	root := os.Getenv("GPCS_STACK_ROOT")
	if root == "" || os.Geteuid() != 0 {
		t.Skip("run as root, and set GPCS_STACK_ROOT to a Debian root directory")
	}
	since, members := time.Now(), cmp.Or(s.members, 3)
	c := startCluster(t, root, members, s.hasRemote)
	c.sh("node1", "f=/root/cib.xml; cibadmin -Q >$f; CIB_file=$f cibadmin --modify --allow-create -o configuration -X '"+configuration(s)+"'\n"+
		s.setup+"\ncibadmin --replace -o configuration -X \"$(CIB_file=$f cibadmin -Q -o configuration)\"")
	c.await("node1", "web.*Started "+s.home)
	time.Sleep(3 * time.Second) // separates the incident from the setup in the logs
	s.inject(c)
	c.collect(members, since.Add(-time.Minute), archive)
	return archive
}

// configuration returns the part of the CIB that all scenarios have. pcs would need several seconds to create it.
func configuration(s scenario) string {
	const service = `<primitive id="%[1]s" class="ocf" provider="test" type="Service">
<instance_attributes id="%[1]s-instance_attributes"><nvpair id="%[1]s-password" name="password" value="Xk3vQ9zz"/></instance_attributes>
<operations><op id="%[1]s-monitor" name="monitor" interval="2s" timeout="8s"/><op id="%[1]s-stop" name="stop" interval="0" timeout="8s"/></operations>
</primitive>`
	device := `<primitive id="power" class="stonith" type="fence_test"><instance_attributes id="power-instance_attributes">
<nvpair id="power-hosts" name="pcmk_host_list" value="node1 node2 node3 node4"/></instance_attributes></primitive>`
	if s.noFencing {
		device = ""
	}
	return fmt.Sprintf(`<configuration><crm_config><cluster_property_set id="cib-bootstrap-options">
<nvpair id="cib-bootstrap-options-stonith-enabled" name="stonith-enabled" value="%t"/></cluster_property_set></crm_config>
<resources>%s<group id="shop">%s%s</group></resources>
<constraints><rsc_location id="home" rsc="shop" node="%s" score="100"/></constraints></configuration>`,
		!s.noFencing, device, fmt.Sprintf(service, "db"), fmt.Sprintf(service, "web"), s.home)
}
