package configcmd

import (
	"context"
	"encoding/json"
	"fmt"

	"gpcs/internal/admin/alert"
	"gpcs/internal/admin/command"
	"gpcs/internal/admin/command/param"
	"gpcs/internal/admin/constraint"
	"gpcs/internal/admin/listing"
	"gpcs/internal/admin/node"
	"gpcs/internal/admin/property"
	"gpcs/internal/admin/stonith"
	"gpcs/internal/admin/tag"
	"gpcs/internal/api"
	"gpcs/internal/auth"
)

var _ = command.Declare(command.Plain, func(r *ReadConfig) command.Descriptor {
	query := func(name string, section ConfigSection) command.API {
		// pcs evaluates rules only on request. gpcs always evaluates them, so it accepts and ignores both parameters.
		return command.NewAPI(name, auth.Read, command.SetParam(&r.Section, section),
			param.Custom("evaluate_expired", api.ParamJSON, nil).Optional(),
			param.Custom("evaluate_rules", api.ParamJSON, nil).Optional())
	}
	return command.Descriptor{
		API: []command.API{
			query("alert.get_config_dto", Alerts), query("cluster.get_corosync_conf_struct", Corosync),
			query("cluster_property.get_properties", Properties), query("constraint.get_config", Constraints),
			query("fencing_topology.get_config_dto", FencingLevels), query("node.get_config_dto", Nodes),
			query("resource.get_configured_resources", Resources), query("tag.get_config_dto", Tags),
		},
	}
})

// ConfigSection is a part of the configuration that ReadConfig returns.
type ConfigSection string

// The sections of the configuration.
const (
	Alerts        ConfigSection = "alerts"
	Constraints   ConfigSection = "constraints"
	Corosync      ConfigSection = "corosync"
	FencingLevels ConfigSection = "fencing-levels"
	Nodes         ConfigSection = "nodes"
	Properties    ConfigSection = "properties"
	Resources     ConfigSection = "resources"
	Tags          ConfigSection = "tags"
)

// ReadConfig returns a part of the configuration in the form of "pcs ... config --output-format=json".
type ReadConfig struct{ Section ConfigSection }

// Query implements Query.
func (r ReadConfig) Query(ctx context.Context, env command.Env) (any, error) {
	if r.Section == Corosync {
		_, cluster, err := command.ReadCorosyncConf(env)
		if err != nil {
			return nil, err
		}
		return json.RawMessage(cluster.JSON()), nil
	}
	doc, err := env.ReadCIB(ctx)
	if err != nil {
		return nil, err
	}
	switch now := env.Clock(); r.Section {
	case Alerts:
		return alert.Read(doc, now), nil
	case Constraints:
		return constraint.ReadConstraints(doc, now).Only("").WithoutExpired(), nil
	case FencingLevels:
		return stonith.ReadLevels(doc), nil
	case Nodes:
		return node.Read(doc, now), nil
	case Properties:
		return property.Read(doc, now), nil
	case Resources:
		all, reports := listing.ReadResources(doc, now)
		env.Report(reports...)
		resources, _ := all.Filter(nil).WithoutStonith()
		return resources, nil
	case Tags:
		tags, reports := tag.Read(doc, nil)
		return tags, env.Conclude(reports)
	}
	return nil, fmt.Errorf("unknown configuration section %q", r.Section)
}
