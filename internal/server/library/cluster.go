package library

import (
	"strings"

	"gpcs/internal/admin/command"
	"gpcs/internal/admin/stonith"
	"gpcs/internal/auth"
	"gpcs/internal/conf"
)

func clusterCommands() []Command {
	return inV1(auth.Full, []Command{
		{Name: "cluster.add_nodes", Params: "nodes wait? start? enable? no_watchdog_validation? force_flags?", rollout: addNodes},
		{Name: "cluster.remove_nodes", Params: "node_list force_flags?", rollout: removeNodes, precheck: func(p *params) command.Query {
			return command.CheckNodeRemoval{Nodes: p.list("node_list"), Force: p.nodeOverrides().Force}
		}},
		{Name: "cluster.setup", Need: auth.Super, rollout: setup,
			Params: "cluster_name nodes transport_type? transport_options? link_list? compression_options? crypto_options? " +
				"totem_options? quorum_options? wait? start? enable? no_keys_sync? no_cluster_uuid? force_flags?"},
		{Name: "cluster.node_clear", Need: auth.Write, Params: "node_name allow_clear_cluster_node?", decode: func(p *params) command.Request {
			return command.ClearNode{Node: p.id("node_name"), AllowMember: p.allow("allow_clear_cluster_node")}
		}},
		{Name: "cluster.generate_cluster_uuid", Need: auth.Super, Params: "force_flags?", decode: func(p *params) command.Request {
			return command.GenerateUUID{NodeOverrides: p.nodeOverrides()}
		}},
		{Name: "cluster_property.set_properties", Need: auth.Write, Params: "cluster_properties force_flags? for?", decode: func(p *params) command.Request {
			return command.SetProperties{Values: p.requiredPairs("cluster_properties"), Force: p.nodeOverrides().Force, For: p.expiry()}
		}},
	})
}

// clusterServiceCommands returns the commands that start, stop, enable and disable cluster services. pcs offers these
// only in its CLI, not in its API. An empty list of nodes selects all nodes.
func clusterServiceCommands() []Command {
	selection := func(p *params) command.NodeSelection {
		nodes := p.list("nodes")
		return command.NodeSelection{Nodes: nodes, All: len(nodes) == 0}
	}
	return notInV1(auth.Write, []Command{
		{Name: "cluster.start", Params: "nodes", decode: func(p *params) command.Request { return command.StartCluster{NodeSelection: selection(p)} }},
		{Name: "cluster.stop", Params: "nodes", decode: func(p *params) command.Request {
			return command.StopCluster{NodeSelection: selection(p), AllowQuorumLoss: p.force}
		}},
		{Name: "cluster.enable", Params: "nodes", decode: func(p *params) command.Request {
			return command.SetClusterAutostart{NodeSelection: selection(p), Enabled: true}
		}},
		{Name: "cluster.disable", Params: "nodes", decode: func(p *params) command.Request {
			return command.SetClusterAutostart{NodeSelection: selection(p)}
		}},
	})
}

func nodeCommands() []Command {
	commands := notInV1(auth.Write, []Command{
		{Name: "node.attribute", Params: "node attributes", decode: func(p *params) command.Request {
			return command.SetNodeAttributes{Node: p.id("node"), Values: p.requiredPairs("attributes"), AllowMissing: p.force}
		}},
		{Name: "node.utilization", Params: "node utilization", decode: func(p *params) command.Request {
			return command.SetNodeUtilization{Node: p.id("node"), Values: p.requiredPairs("utilization")}
		}},
	})
	for _, mode := range []string{"maintenance", "standby"} {
		name := "node." + mode + "_un" + mode
		commands = append(commands, inV1(auth.Write, []Command{
			{Name: name + "_all", Params: mode + " wait? for?", decode: func(p *params) command.Request {
				return command.SetNodeMode{Mode: mode, On: p.isTrue(mode), All: true, Wait: p.wait(), For: p.expiry()}
			}},
			{Name: name + "_list", PathV1: PathV1(name), Params: mode + " node_names wait? for?", decode: func(p *params) command.Request {
				return command.SetNodeMode{Mode: mode, On: p.isTrue(mode), Nodes: p.ids("node_names"), Wait: p.wait(), For: p.expiry()}
			}},
		})...)
	}
	return commands
}

func fencingCommands() []Command {
	return inV1(auth.Write, []Command{
		{Name: "fencing_topology.add_level", Params: "level target_type target_value devices force_device? force_node?",
			decode: func(p *params) command.Request {
				return command.AddLevel{Level: stonith.Level{Index: p.id("level"), Target: p.levelTarget(), Devices: p.ids("devices")},
					Allow: stonith.LevelOverrides{UnknownNode: p.allow("force_node"), UnknownDevice: p.allow("force_device")}}
			}},
		{Name: "fencing_topology.remove_all_levels", decode: constant(command.DeleteLevels{})},
		{Name: "fencing_topology.remove_levels_by_params",
			Params: "level? target_type? target_value? devices? ignore_if_missing? target_may_be_a_device?",
			decode: func(p *params) command.Request {
				filter := stonith.Level{Index: p.text("level"), Devices: p.list("devices")}
				if p.values["target_value"] != nil {
					filter.Target = p.levelTarget()
				}
				return command.DeleteLevels{Filter: filter, IgnoreMissing: p.isTrue("ignore_if_missing"), TargetMayBeDevice: p.isTrue("target_may_be_a_device")}
			}},
		{Name: "fencing_topology.verify", decode: constant(command.VerifyLevels{})},
		{Name: "sbd.disable_sbd", Params: "ignore_offline_nodes?", decode: func(p *params) command.Request {
			return command.DisableSBD{NodeOverrides: p.sbdOverrides()}
		}},
		{Name: "sbd.enable_sbd", decode: enableSBD, Params: "default_watchdog watchdog_dict sbd_options default_device_list? node_device_dict? " +
			"allow_unknown_opts? ignore_offline_nodes? no_watchdog_validation? allow_invalid_option_values?"},
	})
}

func (p *params) levelTarget() *stonith.LevelTarget {
	switch p.text("target_type") {
	case "regexp":
		return &stonith.LevelTarget{Kind: "regexp", Value: p.id("target_value")}
	case "attribute":
		pair := p.list("target_value")
		if len(pair) != 2 || !validName(pair[0]) {
			p.wrongType("target_value", "list of a name and a value")
		}
		return &stonith.LevelTarget{Kind: "attrib", Value: strings.Join(pair, "=")}
	case "node", "":
	default:
		p.wrongType("target_type", "node, regexp or attribute")
	}
	return &stonith.LevelTarget{Kind: "node", Value: p.id("target_value")}
}

func (p *params) sbdOverrides() command.NodeOverrides {
	return command.NodeOverrides{Force: p.force, SkipOffline: p.isTrue("ignore_offline_nodes") || p.skipOffline}
}

func enableSBD(p *params) command.Request {
	sbd := conf.SBD{
		Watchdog: p.text("default_watchdog"), Watchdogs: p.stringMap("watchdog_dict"),
		Devices: p.list("default_device_list"), NodeDevs: map[string][]string{}, Options: map[string]string{},
		AllowUnknownOptions: p.allow("allow_unknown_opts"), AllowInvalidValues: p.allow("allow_invalid_option_values"),
	}
	for _, option := range p.pairs("sbd_options") {
		sbd.Options[strings.ToUpper(option.Name)] = option.Value
	}
	nested := &params{values: typed[map[string]any](p, "node_device_dict", "dict of lists")}
	for node := range nested.values {
		if devices := nested.list(node); len(devices) > 0 {
			sbd.NodeDevs[node] = devices
		}
	}
	if nested.err != nil {
		p.wrongType("node_device_dict", "dict of lists")
	}
	return command.EnableSBD{SBD: sbd, NoWatchdogValidation: p.isTrue("no_watchdog_validation"), NodeOverrides: p.sbdOverrides()}
}
