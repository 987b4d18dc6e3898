package sequence

import (
	"fmt"
	"slices"
	"strings"
	"time"
)

// Device is a fence device of a fencing sequence. It can fence every node.
type Device struct {
	ID string `json:"id"`
	// Partner is set for a PDU. A node loses power only while both this device and its partner are off.
	Partner string `json:"partner,omitempty"`
	// OnOff is true for method=onoff, with which gpcs runs off and on instead of reboot.
	OnOff bool `json:"onoff,omitempty"`
	// Trusted is true for trust-power-status=true, with which gpcs can fence before the tolerance has ended.
	Trusted bool `json:"trusted,omitempty"`
}

// String returns the ID and the options of the device.
func (d Device) String() string {
	text := d.ID
	if d.OnOff {
		text += " onoff"
	}
	if d.Trusted {
		text += " trusted"
	}
	return text
}

func describeLevels(levels [][]Device) string {
	var texts []string
	for _, level := range levels {
		var devices []string
		for _, d := range level {
			devices = append(devices, d.String())
		}
		texts = append(texts, strings.Join(devices, " + "))
	}
	return strings.Join(texts, ", then ")
}

// Defect is the way in which a fence device fails.
type Defect string

// The defects.
const (
	Fails Defect = "fails" // off and reboot return an error; status works
	Hangs Defect = "hangs" // off, on, reboot and status never return
)

// Behaviour describes how a fence device responds during one step. The zero value is a device that works at once. A reboot takes
// as long as off and on together.
type Behaviour struct {
	Defect Defect `json:"defect,omitempty"`
	// OnlyFrom, if set, is the only member that can reach the device. On other members, the agent fails at once.
	OnlyFrom string `json:"only_from,omitempty"`
	// Before is how long the agent runs before it cuts the power or fails.
	Before time.Duration `json:"before,omitempty"`
	// AfterOff and AfterOn are how long the agent keeps running after it has cut and restored the power.
	AfterOff time.Duration `json:"after_off,omitempty"`
	AfterOn  time.Duration `json:"after_on,omitempty"`
	// PausedAsOff is true if the device reports a paused machine as off, and therefore does not cut its power.
	PausedAsOff bool `json:"paused_as_off,omitempty"`
}

// String describes how the behaviour differs from the zero value.
func (b Behaviour) String() string {
	var parts []string
	add := func(applies bool, text ...any) {
		if applies {
			parts = append(parts, fmt.Sprint(text...))
		}
	}
	add(b.OnlyFrom != "", "works only from ", b.OnlyFrom)
	add(b.Defect != "" && b.Before == 0, b.Defect)
	add(b.Defect != "" && b.Before != 0, b.Defect, " after ", b.Before)
	add(b.Defect == "" && b.Before != 0, "acts after ", b.Before)
	add(b.AfterOff != 0, "answers ", b.AfterOff, " after off")
	add(b.AfterOn != 0, "answers ", b.AfterOn, " after on")
	add(b.PausedAsOff, "reports a pause as off")
	return strings.Join(parts, ", ")
}

// fencingXML returns the properties, the devices, the topology and the alert of a fencing sequence.
func (g *generator) fencingXML() string {
	// Without a configured delay, gpcs adds one to a cluster of two nodes, and Pacemaker does not.
	delay := ""
	if len(g.Members) == 2 {
		delay = "pcmk_delay_base=node1:2s"
	}
	var resources, constraints, topology string
	for i, level := range g.Levels {
		var ids []string
		for _, d := range level {
			ids = append(ids, d.ID)
			resources += g.deviceXML(d, delay)
			// Both stacks prefer to use a device on the member on which it is started.
			for rank, node := range g.Members {
				constraints += fmt.Sprintf(`<rsc_location id="%[1]s-%[2]s" rsc="%[1]s" node="%[2]s" score="%[3]d"/>`,
					d.ID, node, 10+10*rank)
			}
		}
		for _, node := range g.Members {
			topology += fmt.Sprintf(`<fencing-level id="level-%[1]s-%[2]d" target="%[1]s" index="%[2]d" devices="%[3]s"/>`,
				node, i+1, strings.Join(ids, ","))
		}
	}
	xml := `<crm_config><cluster_property_set id="cib-bootstrap-options">` +
		nvpairs("cib-bootstrap-options", "stonith-enabled=true", fmt.Sprint("stonith-timeout=", deviceTimeout)) +
		`</cluster_property_set></crm_config><resources>` + resources + `</resources>` +
		`<constraints>` + constraints + `</constraints>` +
		`<alerts><alert id="log" path="/usr/sbin/alert_twin"><select><select_nodes/><select_fencing/></select></alert></alerts>`
	if len(slices.Concat(g.Levels...)) > 1 {
		xml += `<fencing-topology>` + topology + `</fencing-topology>`
	}
	return xml
}

func (g *generator) deviceXML(d Device, delay string) string {
	parameters := []string{"device=" + d.ID, "pcmk_host_list=" + strings.Join(g.Members, ","), delay}
	if d.Partner != "" {
		parameters = append(parameters, "partner="+d.Partner)
	}
	if d.OnOff {
		parameters = append(parameters, "method=onoff")
	}
	meta := ""
	if d.Trusted {
		meta = attributeSet("meta_attributes", d.ID, "trust-power-status=true")
	}
	return `<primitive id="` + d.ID + `" class="stonith" type="fence_twin">` +
		attributeSet("instance_attributes", d.ID, parameters...) + meta + `</primitive>`
}
