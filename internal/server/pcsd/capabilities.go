package pcsd

import "strings"

// Capabilities returns the sorted pcs names of the features that this node offers over the network. A feature is listed
// only if gpcsd serves all of its endpoints. The exception is pcmk.cib.get, which pcsd 0.12 and all releases of gpcs
// list without having its endpoint get_cib.
//
// corosync.quorum.device.client.model.net.certificates.local is left out although its commands exist. If it is listed,
// the Ansible role ha_cluster calls them through the Python library of pcs, which a gpcs host does not have.
func Capabilities() []string { return strings.Fields(capabilityNames) }

const capabilityNames = `
booth.get-config booth.set-config booth.set-config.multiple cluster.config.restore-local cluster.config.uuid
cluster.create cluster.create.enable cluster.create.no-keys-sync cluster.create.separated-name-and-address
cluster.create.start cluster.create.start.wait cluster.create.transport.knet cluster.create.transport.udp-udpu
cluster.create.transport.udp-udpu.no-rrp cluster.destroy cluster.destroy.all corosync.config.get
corosync.config.get.struct corosync.config.set corosync.qdevice.model.net.certificates corosync.quorum.device.client
corosync.quorum.device.client.model.net.certificates corosync.quorum.status corosync.totem.block_unlisted_ips node.add
node.add.enable node.add.separated-name-and-address node.add.start node.add.start.wait node.attributes
node.maintenance node.maintenance.all node.maintenance.list node.maintenance.wait node.remove node.remove-from-caches
node.remove.list node.standby node.standby.all node.standby.list node.standby.wait node.start-stop-enable-disable
node.start-stop-enable-disable.stop-component node.utilization pcmk.acl.group pcmk.acl.role
pcmk.acl.role.create-with-permissions pcmk.acl.role.delete-with-users-groups pcmk.acl.user pcmk.alert
pcmk.alert.config.rest-api.v2 pcmk.cib.get pcmk.cib.roles.promoted-unpromoted pcmk.constraint.colocation.set
pcmk.constraint.colocation.set.options pcmk.constraint.colocation.simple pcmk.constraint.config.output-formats
pcmk.constraint.location.simple pcmk.constraint.location.simple.rule pcmk.constraint.no-autocorrect
pcmk.constraint.order.set pcmk.constraint.order.set.options pcmk.constraint.order.simple pcmk.constraint.ticket.set
pcmk.constraint.ticket.set.options pcmk.constraint.ticket.simple pcmk.constraint.ticket.simple.constraint-id
pcmk.node.config.rest-api.v2 pcmk.properties.cluster pcmk.properties.cluster.describe
pcmk.properties.cluster.get_properties.rest-api.v2 pcmk.properties.cluster.set_properties.rest-api.v2
pcmk.resource.ban-move-clear pcmk.resource.ban-move-clear.bundles pcmk.resource.ban-move-clear.clear-expired
pcmk.resource.ban-move-clear.clone pcmk.resource.cleanup.one-resource pcmk.resource.cleanup.strict
pcmk.resource.config.rest-api.v2 pcmk.resource.create pcmk.resource.create.clone.custom-id pcmk.resource.create.meta
pcmk.resource.create.no-master pcmk.resource.create.operations pcmk.resource.create.operations.onfail-demote
pcmk.resource.create.promotable pcmk.resource.create.promotable.custom-id pcmk.resource.create.wait
pcmk.resource.disable.safe pcmk.resource.enable-disable pcmk.resource.enable-disable.list
pcmk.resource.enable-disable.wait pcmk.resource.manage-unmanage pcmk.resource.manage-unmanage.list
pcmk.resource.manage-unmanage.tag pcmk.resource.manage-unmanage.with-monitor pcmk.resource.move.autoclean
pcmk.resource.refresh.one-resource pcmk.resource.refresh.strict pcmk.resource.update pcmk.resource.update-meta
pcmk.resource.utilization pcmk.stonith.cleanup.one-resource pcmk.stonith.cleanup.strict pcmk.stonith.create
pcmk.stonith.create.meta pcmk.stonith.create.operations pcmk.stonith.create.operations.onfail-demote
pcmk.stonith.create.wait pcmk.stonith.levels pcmk.stonith.levels.add-remove-devices-list pcmk.stonith.levels.clear
pcmk.stonith.levels.config.output-formats pcmk.stonith.levels.node-attr pcmk.stonith.levels.node-regexp
pcmk.stonith.levels.verify pcmk.stonith.refresh.one-resource pcmk.stonith.refresh.strict
pcmk.stonith.scsi-unfence-node-mpath pcmk.stonith.scsi-unfence-node-v2 pcmk.stonith.update
pcmk.tag.output-formats pcs.auth.export-cluster-known-hosts pcs.auth.known-host-change pcs.auth.no-bidirectional
pcs.auth.separated-name-and-address pcs.auth.server pcs.permissions pcs.rest-api.v1.1 pcs.rest-api.v2
resource-agents.describe resource-agents.list resource-agents.list.detailed resource-agents.ocf.version-1-0
resource-agents.ocf.version-1-1 resource-agents.self-validation resource-agents.simplified-query-api sbd sbd-node
sbd-node.shared-block-device sbd.option-timeout-action status.pcmk.full-cluster-status-plaintext
status.pcmk.local-node stonith-agents.describe stonith-agents.list stonith-agents.list.detailed
stonith-agents.ocf.version-1-0 stonith-agents.ocf.version-1-1 stonith-agents.self-validation
`

func (s *Server) capabilities(Call) Response {
	return Response{JSON: map[string][]string{"pcsd_capabilities": Capabilities()}}
}
