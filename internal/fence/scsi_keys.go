package fence

import (
	"slices"
	"strconv"
	"strings"

	"gpcs/internal/cib"
)

// fence_scsi and fence_mpath remove the reservation key that they derive for their target now, and report success even if the
// target has registered another one. Each unfencing therefore records where its keys came from, in Record.Keys.

// positionalKey begins the source of a key that depends on a node's position in the node list.
const positionalKey = "position="

// keySource returns what determines the reservation key of a node at a position in the node list, which starts at 1. It returns ""
// if the agent has no keys.
func (d Device) keySource(node string, position int) string {
	word := func(text string) string { return strings.Join(strings.Fields(text), "") }
	switch {
	case d.Agent != "fence_scsi" && d.Agent != "fence_mpath":
		return ""
	case d.Params["key"] != "":
		return "key=" + word(d.Params["key"])
	case d.Agent == "fence_mpath":
		return "key=" + word(d.Plug(node))
	case d.Params["key_value"] != "hash":
		return positionalKey + strconv.Itoa(position)
	case d.Plug(node) != node:
		return "hash=" + word(d.Plug(node))
	}
	return "hash"
}

// KeyFollowsPosition reports whether the agent derives a node's reservation key from its position in the node list.
func (d Device) KeyFollowsPosition() bool {
	return strings.HasPrefix(d.keySource("", 0), positionalKey)
}

// keyedDevices returns the devices that register a key for a node when they unfence it, with the parameters that they have there.
func keyedDevices(doc *cib.Document, node string) []Device {
	if !MayUnfence(doc) {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(DevicesOf(doc, 0).On(node)), func(d Device) bool {
		return !d.Unfences || d.keySource(node, 0) == "" || d.CanFence(node) == No
	})
}

// registeredKeys returns the sources of the keys that a node has registered. isComplete is false if they are unknown, or if the
// record is from a release that stored only the position.
func registeredKeys(doc *cib.Document, node string) (sources []string, isComplete bool) {
	for _, r := range slices.Backward(Records(doc)) {
		switch {
		case !r.isUnfencingOf(node):
		case r.Keys != "":
			return strings.Fields(r.Keys), true
		case r.Position > 0:
			return []string{positionalKey + strconv.Itoa(r.Position)}, false
		}
	}
	return nil, false
}

// OutdatedKeys returns the IDs of the devices that would remove a key which the node has not registered.
func OutdatedKeys(doc *cib.Document, node string, position int) (ids []string) {
	devices := keyedDevices(doc, node)
	if len(devices) == 0 {
		return nil
	}
	sources, isComplete := registeredKeys(doc, node)
	for _, d := range devices {
		if len(sources) > 0 && (isComplete || d.KeyFollowsPosition()) && !slices.Contains(sources, d.keySource(node, position)) {
			ids = append(ids, d.ID)
		}
	}
	return ids
}

// UnfencedKeys returns Record.Keys for an unfencing of a node with all its devices. An earlier position is never replaced by
// another one. The agent skips the registration if the disk is reserved under the new key, which another node has had.
func UnfencedKeys(doc *cib.Document, node string, position int) string {
	var sources []string
	for _, d := range keyedDevices(doc, node) {
		source := d.keySource(node, position)
		earlier, _ := registeredKeys(doc, node)
		if i := slices.IndexFunc(earlier, func(s string) bool { return strings.HasPrefix(s, positionalKey) }); i >= 0 && d.KeyFollowsPosition() {
			source = earlier[i]
		}
		sources = append(sources, source)
	}
	slices.Sort(sources)
	return strings.Join(slices.Compact(sources), " ")
}
