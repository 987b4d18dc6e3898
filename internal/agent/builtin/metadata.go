package builtin

import "gpcs/internal/cib/option"

// IPaddr2Metadata is the metadata of the built-in ocf:heartbeat:IPaddr2: the
// parameters, defaults and actions of the agent in resource-agents 4.16, and
// check_link_status of later releases. It is used if that agent is not installed.
const IPaddr2Metadata = `<?xml version="1.0"?>
<!DOCTYPE resource-agent SYSTEM "ra-api-1.dtd">
<resource-agent name="IPaddr2" version="1.0">
  <version>1.0</version>
  <longdesc lang="en">
Adds a virtual IPv4 or IPv6 address to a network interface and removes it on
stop. After a start, the address is announced to the local network with
gratuitous ARP (IPv4) or unsolicited neighbour advertisements (IPv6).

The cluster daemon manages plain addresses itself. Load sharing between
clone instances, network namespaces and options for the ARP sender program
require the agent from the resource-agents package.
  </longdesc>
  <shortdesc lang="en">Manages virtual IPv4 and IPv6 addresses (Linux specific version)</shortdesc>
  <parameters>
` + addressParameters + arpParameters + lvsParameters + `  </parameters>
  <actions>
    <action name="start" timeout="20s"/>
    <action name="stop" timeout="20s"/>
    <action name="status" depth="0" timeout="20s" interval="10s"/>
    <action name="monitor" depth="0" timeout="20s" interval="10s"/>
    <action name="meta-data" timeout="5s"/>
    <action name="validate-all" timeout="20s"/>
  </actions>
</resource-agent>
`

// Metadata returns the metadata XML of a built-in agent, or "" if the agent is not built in.
func Metadata(class, provider, typ string) string {
	if Has(class, provider, typ) {
		return IPaddr2Metadata
	}
	if option.IsCheckAgent(class, provider, typ) {
		return CheckMetadata
	}
	if _, known := IPMIAgent(typ); known && class == "stonith" {
		return ipmiMetadata(typ)
	}
	if typ == SBDAgent && class == "stonith" {
		return sbdMetadata()
	}
	if typ == WatchdogAgent && class == "stonith" {
		return watchdogMetadata()
	}
	return ""
}

const addressParameters = `    <parameter name="ip" unique="1" required="1">
      <longdesc lang="en">The IPv4 address in dotted notation ("192.168.1.1") or the IPv6 address in hexadecimal notation ("2001:db8::1").</longdesc>
      <shortdesc lang="en">IPv4 or IPv6 address</shortdesc>
      <content type="string" default=""/>
    </parameter>
    <parameter name="nic" unique="0">
      <longdesc lang="en">The interface to add the address to. The default is the interface whose network contains the address.
Specify the base interface, not an alias such as eth0:1; use iflabel for aliases. The interface must have a
static address that the cluster does not manage.</longdesc>
      <shortdesc lang="en">Network interface</shortdesc>
      <content type="string"/>
    </parameter>
    <parameter name="cidr_netmask">
      <longdesc lang="en">The network prefix length, such as 24 (not 255.255.255.0). The default is the prefix length of the matching route.</longdesc>
      <shortdesc lang="en">CIDR netmask</shortdesc>
      <content type="string" default=""/>
    </parameter>
    <parameter name="broadcast">
      <longdesc lang="en">Broadcast address. "+" sets all host bits of the address, "-" clears them. The default is the broadcast
address of the interface.</longdesc>
      <shortdesc lang="en">Broadcast address</shortdesc>
      <content type="string" default=""/>
    </parameter>
    <parameter name="proto">
      <longdesc lang="en">Only routes of this protocol, such as "kernel", are used to find the interface and the netmask.</longdesc>
      <shortdesc lang="en">Proto</shortdesc>
      <content type="string" default=""/>
    </parameter>
    <parameter name="iflabel">
      <longdesc lang="en">A label for the address, appended to the interface name. The interface name, colon and label together
must not exceed 15 characters.</longdesc>
      <shortdesc lang="en">Interface label</shortdesc>
      <content type="string" default=""/>
    </parameter>
    <parameter name="noprefixroute">
      <longdesc lang="en">Do not create a network route for this address.</longdesc>
      <shortdesc lang="en">Use noprefixroute flag</shortdesc>
      <content type="string" default="false"/>
    </parameter>
    <parameter name="nodad">
      <longdesc lang="en">IPv6: do not wait for duplicate address detection.</longdesc>
      <shortdesc lang="en">Use nodad flag</shortdesc>
      <content type="string" default="false"/>
    </parameter>
    <parameter name="preferred_lft">
      <longdesc lang="en">IPv6: preferred lifetime of the address in seconds, or "forever". If 0, the node does not use it as the
source address of outgoing connections (RFC 4862, section 5.5.4).</longdesc>
      <shortdesc lang="en">IPv6 preferred lifetime</shortdesc>
      <content type="string" default="forever"/>
    </parameter>
    <parameter name="flush_routes">
      <longdesc lang="en">Flush the kernel's routing cache after a stop.</longdesc>
      <shortdesc lang="en">Flush kernel routing table on stop</shortdesc>
      <content type="boolean" default="false"/>
    </parameter>
    <parameter name="network_namespace">
      <longdesc lang="en">The network namespace. It must exist and contain the interface. Requires the agent from resource-agents.</longdesc>
      <shortdesc lang="en">Network namespace to use</shortdesc>
      <content type="string" default=""/>
    </parameter>
    <parameter name="check_link_status">
      <longdesc lang="en">Whether the resource fails if its interface is down or has no carrier.</longdesc>
      <shortdesc lang="en">Fail if the link is down</shortdesc>
      <content type="string" default="true"/>
    </parameter>
    <parameter name="run_arping">
      <longdesc lang="en">IPv4: check before the start whether another host has the address. The check takes two seconds.</longdesc>
      <shortdesc lang="en">Run arping for IPv4 collision detection check</shortdesc>
      <content type="string" default="false"/>
    </parameter>
`

const arpParameters = `    <parameter name="arp_interval">
      <longdesc lang="en">Interval between announcements, in milliseconds.</longdesc>
      <shortdesc lang="en">ARP/NA packet interval in ms (deprecated)</shortdesc>
      <content type="integer" default="200"/>
    </parameter>
    <parameter name="arp_count">
      <longdesc lang="en">How many times the address is announced after a start.</longdesc>
      <shortdesc lang="en">ARP/NA packet count sent during initialization</shortdesc>
      <content type="integer" default="5"/>
    </parameter>
    <parameter name="arp_count_refresh">
      <longdesc lang="en">How many times the address is announced at each monitor. This refreshes stale ARP
entries on other hosts after a network partition.</longdesc>
      <shortdesc lang="en">ARP packet count sent during monitoring</shortdesc>
      <content type="integer" default="0"/>
    </parameter>
    <parameter name="arp_bg">
      <longdesc lang="en">Whether to send announcements in the background. If true (the default), the start action returns after the first one.</longdesc>
      <shortdesc lang="en">ARP/NA from background</shortdesc>
      <content type="string" default=""/>
    </parameter>
    <parameter name="arp_sender">
      <longdesc lang="en">The program that the agent from resource-agents uses to send ARP: send_arp, ipoibarping, iputils_arping or
libnet_arping. The built-in agent does not need any of them.</longdesc>
      <shortdesc lang="en">ARP sender</shortdesc>
      <content type="string" default=""/>
    </parameter>
    <parameter name="send_arp_opts">
      <longdesc lang="en">Extra options for the arp_sender program. Requires the agent from resource-agents.</longdesc>
      <shortdesc lang="en">Options for ARP sender</shortdesc>
      <content type="string" default=""/>
    </parameter>
`

const lvsParameters = `    <parameter name="lvs_support">
      <longdesc lang="en">LVS direct routing: if the loopback interface has this address, remove it on start and restore
it on stop.</longdesc>
      <shortdesc lang="en">Enable support for LVS DR</shortdesc>
      <content type="boolean" default="false"/>
    </parameter>
    <parameter name="lvs_ipv6_addrlabel">
      <longdesc lang="en">IPv6: add an address label, so that the node does not use the address as the source of its own traffic.</longdesc>
      <shortdesc lang="en">Enable adding IPv6 address label.</shortdesc>
      <content type="boolean" default="true"/>
    </parameter>
    <parameter name="lvs_ipv6_addrlabel_value">
      <longdesc lang="en">The label value for lvs_ipv6_addrlabel. Choose a value that is not used in the address selection policy table.</longdesc>
      <shortdesc lang="en">IPv6 address label value.</shortdesc>
      <content type="integer" default="99"/>
    </parameter>
    <parameter name="mac">
      <longdesc lang="en">The MAC address of an IP address that clone instances share. Requires the agent from resource-agents.</longdesc>
      <shortdesc lang="en">Cluster IP MAC address</shortdesc>
      <content type="string" default=""/>
    </parameter>
    <parameter name="clusterip_hash">
      <longdesc lang="en">The hash function that distributes connections among clone instances. Requires the agent from resource-agents.</longdesc>
      <shortdesc lang="en">Cluster IP hashing function</shortdesc>
      <content type="string" default="sourceip-sourceport"/>
    </parameter>
    <parameter name="unique_clone_address">
      <longdesc lang="en">Add the clone instance number to the address. Requires the agent from resource-agents.</longdesc>
      <shortdesc lang="en">Create a unique address for cloned instances</shortdesc>
      <content type="boolean" default="false"/>
    </parameter>
`
