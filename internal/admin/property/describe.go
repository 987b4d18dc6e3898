package property

import (
	"sort"
	"strings"

	"gpcs/internal/cib/edit"
	"gpcs/internal/cib/option"
)

// Known returns the metadata of the named cluster properties, sorted by name, and the names that are not
// properties. If names is empty, it returns all properties, but the advanced ones only if advanced is true.
func Known(names []string, advanced bool) (known []option.Property, unknown []string) {
	wanted := map[string]bool{}
	for _, n := range names {
		wanted[n] = true
	}
	for _, p := range option.Properties() {
		if wanted[p.Name] || len(names) == 0 && (advanced || !p.Advanced) {
			known = append(known, p)
		}
		delete(wanted, p.Name)
	}
	for n := range wanted {
		unknown = append(unknown, n)
	}
	sort.Slice(known, func(i, j int) bool { return known[i].Name < known[j].Name })
	sort.Strings(unknown)
	return known, unknown
}

// DefaultLines formats the default values of the properties as NAME=VALUE lines.
func DefaultLines(list []option.Property) []string {
	var lines []string
	for _, p := range list {
		if p.Default = shownDefault(p); p.Default != "" {
			lines = append(lines, p.Name+"="+p.Default)
		}
	}
	return lines
}

// DescriptionLines formats the properties as "pcs property describe" prints them.
func DescriptionLines(list []option.Property) []string {
	var lines []string
	for _, p := range list {
		head := p.Name
		switch {
		case p.ReplacedBy != "":
			head += " (deprecated by " + p.ReplacedBy + ")"
		case p.Deprecated:
			head += " (deprecated)"
		}
		if p.Advanced {
			head += " (advanced use only)"
		}
		lines = append(lines, head, "  Description: "+p.Description)
		if p.Values != nil {
			lines = append(lines, "  Allowed values: "+edit.QuoteSorted(p.Values))
		} else {
			lines = append(lines, "  Type: "+p.Type)
		}
		if p.Default = shownDefault(p); p.Default != "" {
			lines = append(lines, "  Default: "+p.Default)
		}
	}
	return lines
}

// propertyMetadata is one property in the JSON output of 'pcs property describe'.
type propertyMetadata struct {
	Name           string   `json:"name"`
	ShortDesc      string   `json:"shortdesc"`
	LongDesc       string   `json:"longdesc"`
	Type           string   `json:"type"`
	Default        *string  `json:"default"`
	EnumValues     []string `json:"enum_values"`
	Required       bool     `json:"required"`
	Advanced       bool     `json:"advanced"`
	Deprecated     bool     `json:"deprecated"`
	DeprecatedBy   []string `json:"deprecated_by"`
	DeprecatedDesc *string  `json:"deprecated_desc"`
	UniqueGroup    *string  `json:"unique_group"`
	Reloadable     bool     `json:"reloadable"`
}

// Metadata describes all cluster properties in the JSON form of pcs.
type Metadata struct {
	Properties []propertyMetadata `json:"properties_metadata"`
	ReadOnly   []string           `json:"readonly_properties"`
}

// Describe returns the metadata of all cluster properties, in Pacemaker's order.
func Describe() Metadata {
	all := Metadata{ReadOnly: []string{"last-lrm-refresh"}}
	for _, p := range option.Properties() {
		m := propertyMetadata{Name: p.Name, ShortDesc: p.Description, LongDesc: p.Description, Type: p.Type, EnumValues: p.Values,
			Advanced: p.Advanced, Deprecated: p.Deprecated || p.ReplacedBy != "", DeprecatedBy: []string{}}
		if p.Default = shownDefault(p); p.Default != "" {
			m.Default = &p.Default
		}
		if p.ReplacedBy != "" {
			m.DeprecatedBy = []string{p.ReplacedBy}
		}
		all.Properties = append(all.Properties, m)
		if p.Generated || p.Name == edit.ClusterNameProperty {
			all.ReadOnly = append(all.ReadOnly, p.Name)
		}
	}
	sort.Strings(all.ReadOnly)
	return all
}

// readableNames maps the most commonly used properties to their labels in the web UI.
var readableNames = map[string]string{
	"no-quorum-policy": "No Quorum Policy", "enable-acl": "Enable ACLs", "symmetric-cluster": "Symmetric",
	"start-failure-is-fatal": "Start Failure is Fatal", "fencing-enabled": "Fencing Enabled", "stonith-enabled": "Stonith Enabled",
	"stonith-action": "Stonith Action", "cluster-delay": "Cluster Delay", "batch-limit": "Batch Limit",
	"stop-removed-resources": "Stop Removed Resources", "stop-orphan-resources": "Stop Orphan Resources",
	"cancel-removed-actions": "Cancel Removed Actions", "stop-orphan-actions": "Stop Orphan Actions",
	"pe-error-series-max": "PE Error Storage", "pe-warn-series-max": "PE Warning Storage", "pe-input-series-max": "PE Input Storage",
}

// propertyDefinition is a property in the format that the pcsd web UI reads.
type propertyDefinition struct {
	Name     string   `json:"name"`
	Short    string   `json:"shortdesc"`
	Long     string   `json:"longdesc"`
	Type     string   `json:"type"`
	Default  string   `json:"default"`
	Advanced bool     `json:"advanced"`
	Readable string   `json:"readable_name"`
	Source   string   `json:"source"`
	Values   []string `json:"enum,omitempty"`
}

// Definitions returns the definitions of all settable properties as a JSON object keyed by name.
func Definitions() string {
	var members []string
	for _, p := range option.Properties() {
		if p.Generated && p.Name != "have-watchdog" {
			continue
		}
		d := propertyDefinition{
			Name: p.Name, Short: p.Description, Type: p.Type, Default: p.Default, Advanced: p.Advanced || readableNames[p.Name] == "",
			Readable: readableNames[p.Name], Source: "cluster-options", Values: p.Values,
		}
		if d.Readable == "" {
			d.Readable = p.Name
		}
		if p.Values != nil {
			d.Type = "enum"
		}
		members = append(members, edit.JSONLine(p.Name)+": "+edit.JSONLine(d))
	}
	return "{" + strings.Join(members, ", ") + "}"
}
