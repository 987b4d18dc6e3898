package main

import (
	"fmt"
	"strings"

	"gpcs/internal/sandbox"
	"gpcs/test/internal/failover"
)

// cibStack implements the stack operations for which gpcs and Pacemaker use the same commands.
type cibStack struct{}

func (cibStack) drain(c *cluster, node string) error {
	return c.run(node, "crm_attribute --node "+node+" --name standby --update on")
}

func (cibStack) undrain(c *cluster, node string) error {
	return c.run(node, "crm_attribute --node "+node+" --name standby --delete")
}

// setupCommand returns the pcs command that creates the cluster.
func (cibStack) setupCommand(c *cluster) string {
	command := "pcs cluster setup compare"
	for i, node := range c.Nodes() {
		command += " " + node + " addr=" + sandbox.Address(i+1)
	}
	if c.token == tokenLong {
		command += " totem token=30000"
	}
	return command
}

// configureSite adds the web site and the fence devices to the CIB.
func (cibStack) configureSite(c *cluster) error {
	resources := virtualIP() +
		primitive("web_server", `class="ocf" provider="heartbeat" type="nginx"`, "10s", "configfile=/etc/nginx/nginx.conf")
	return c.configure(resources, `<rsc_colocation id="together" rsc="web_server" with-rsc="virtual_ip" score="INFINITY"/>`+
		`<rsc_order id="in-order" first="virtual_ip" then="web_server"/>`)
}

func virtualIP() string {
	return primitive("virtual_ip", `class="ocf" provider="heartbeat" type="IPaddr2"`, "30s", "ip="+failover.VIP, "cidr_netmask=24")
}

// configure adds the XML of resources and constraints to the CIB, together with the fence devices.
func (c *cluster) configure(resources, constraints string) error {
	properties := []string{fmt.Sprintf("stonith-enabled=%t", c.hasBMC())}
	if c.hasBMC() {
		for i, node := range c.Nodes() {
			resources += fenceDevice(node, sandbox.BMCAddress(i+1), c.fencing)
			constraints += fmt.Sprintf(`<rsc_location id="avoid-%[1]s" rsc="fence-%[1]s" node="%[1]s" score="-INFINITY"/>`, node)
		}
	}
	// The stickiness keeps a resource from moving back when a node rejoins.
	return c.cibadmin("--modify", "<configuration>"+
		"<crm_config>"+nvset("cluster_property_set", "cib-bootstrap-options", properties...)+"</crm_config>"+
		"<resources>"+resources+"</resources><constraints>"+constraints+"</constraints>"+
		"<rsc_defaults>"+nvset("meta_attributes", "defaults", "resource-stickiness=100")+"</rsc_defaults></configuration>")
}

func fenceDevice(node, address, fencing string) string {
	parameters := []string{"ip=" + address, "lanplus=1", "username=" + sandbox.BMCUser, "password=" + sandbox.BMCPassword, "pcmk_host_list=" + node}
	if fencing == fencingAgent {
		// Setting ipmitool_path, even to its default, makes gpcs run the installed agent instead of its built-in client.
		parameters = append(parameters, "ipmitool_path=/usr/bin/ipmitool")
	}
	return primitive("fence-"+node, `class="stonith" type="fence_ipmilan"`, "60s", parameters...)
}

// primitive returns the XML of a resource with a monitor. agent holds the XML attributes that name the agent.
func primitive(id, agent, interval string, parameters ...string) string {
	return fmt.Sprintf(`<primitive id="%[1]s" %[2]s>%[3]s<operations><op id="%[1]s-monitor" name="monitor" `+
		`interval="%[4]s" timeout="20s"/></operations></primitive>`,
		id, agent, nvset("instance_attributes", id+"-parameters", parameters...), interval)
}

// nvset returns the XML of a set of NAME=VALUE pairs, or "" if there are none.
func nvset(tag, id string, pairs ...string) string {
	if len(pairs) == 0 {
		return ""
	}
	var text strings.Builder
	for _, pair := range pairs {
		name, value, _ := strings.Cut(pair, "=")
		fmt.Fprintf(&text, `<nvpair id="%s-%s" name="%s" value="%s"/>`, id, name, name, value)
	}
	return fmt.Sprintf(`<%s id="%s">%s</%s>`, tag, id, text.String(), tag)
}

// cibadmin runs cibadmin on the first node, with xml as its input.
func (c *cluster) cibadmin(operation, xml string) error {
	node := c.Nodes()[0]
	cmd := c.Command(node, "cibadmin", operation, "--xml-pipe")
	cmd.Stdin = strings.NewReader(xml)
	result, err := c.DoCommand(node, cmd)
	if err == nil && result.Code != 0 {
		err = fmt.Errorf("cibadmin %s: status %d: %s", operation, result.Code, result.Stderr)
	}
	return err
}
