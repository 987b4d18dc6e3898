package fence

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"gpcs/internal/cib"
)

// fence_scsi and fence_mpath remove the reservation key that they derive for their target now, and report success even
// if the target has registered another one. Each unfencing therefore records where its keys came from, in Record.Keys.

// The beginnings of the sources of keys.
const (
	positionalKey = "position=" // the key depends on the node's position in the node list
	explicitKey   = "key="
)

// deviceMark joins an explicit key to the ID of its device, because the devices of a node can have different keys for
// different disks. The key is also recorded alone, for a device that gets another ID.
const deviceMark = "@"

// anyPosition is passed to keySource if only the kind of the source matters.
const anyPosition = 0

// keySource returns what determines the reservation key of a node at a position in the node list, which starts at 1. It
// returns "" if the agent has no keys.
func (d Device) keySource(node string, position int) string {
	argument := func(name string) string { // as the agent receives it, without white space
		return strings.Join(strings.Fields(d.rawParam(node, []string{name})), "")
	}
	switch {
	case d.Agent == "fence_mpath":
		return explicitKey + cmp.Or(argument("key"), argument("port"), argument("plug"))
	case d.Agent != "fence_scsi":
		return ""
	case argument("key") != "":
		return explicitKey + argument("key")
	case d.Params["key_value"] != "hash":
		return positionalKey + strconv.Itoa(position)
	}
	return "hash" // of the node's name, which takes precedence over the plug
}

// KeyFollowsPosition reports whether the agent derives a node's reservation key from its position in the node list.
func (d Device) KeyFollowsPosition() bool {
	return strings.HasPrefix(d.keySource("any-node", anyPosition), positionalKey)
}

// keyedDevices returns the devices that register a key for a node when they unfence it, with the parameters that they
// have there.
func keyedDevices(doc *cib.Document, node string) []Device {
	if !MayUnfence(doc) {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(DevicesOf(doc, unknownTime).On(node)), func(d Device) bool {
		return !d.Unfences || d.keySource(node, anyPosition) == "" || d.CanFence(node) == No
	})
}

// registeredKeys returns the sources of the keys that a node has registered. isComplete is false if they are unknown,
// or if the record is from a release that stored only the position.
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

// OutdatedKeys returns the IDs of the devices that would remove a key which the node has not registered. Their agents
// would report success and leave the node its access.
func OutdatedKeys(doc *cib.Document, node string, position int) (ids []string) {
	devices := keyedDevices(doc, node)
	if len(devices) == 0 {
		return nil
	}
	registered, isComplete := registeredKeys(doc, node)
	if len(registered) == 0 { // nothing is known
		return nil
	}
	for _, d := range devices {
		if !isComplete && !d.KeyFollowsPosition() { // the record has only the position
			continue
		}
		source := d.keySource(node, position)
		isOfDevice := func(s string) bool { return strings.HasSuffix(s, deviceMark+d.ID) }
		if strings.HasPrefix(source, explicitKey) && slices.ContainsFunc(registered, isOfDevice) {
			source += deviceMark + d.ID // the same key of another device may be for other disks
		}
		if !slices.Contains(registered, source) {
			ids = append(ids, d.ID)
		}
	}
	return ids
}

// UnfencedKeys returns Record.Keys for an unfencing of a node with all its devices. The agents can report success
// without a registration if the disk has the new key already. A key that another node may have had therefore never
// replaces an earlier one.
func UnfencedKeys(doc *cib.Document, node string, position int) string {
	var sources []string
	for _, d := range keyedDevices(doc, node) {
		source := d.keySource(node, position)
		earlier, isComplete := registeredKeys(doc, node)
		earlierPosition := slices.IndexFunc(earlier, func(s string) bool { return strings.HasPrefix(s, positionalKey) })
		switch {
		case earlierPosition >= 0 && d.KeyFollowsPosition(): // another node may have had the new position
			sources = append(sources, earlier[earlierPosition])
		case isComplete && wasKeyOfAnother(doc, node, source):
			sources = append(sources, earlier...)
		case strings.HasPrefix(source, explicitKey):
			sources = append(sources, source, source+deviceMark+d.ID)
		default:
			sources = append(sources, source)
		}
	}
	slices.Sort(sources)
	return strings.Join(slices.Compact(sources), " ")
}

// wasKeyOfAnother reports whether source is an explicit key with which another node has been unfenced.
func wasKeyOfAnother(doc *cib.Document, node, source string) bool {
	return strings.HasPrefix(source, explicitKey) && slices.ContainsFunc(Records(doc), func(r Record) bool {
		return r.Target != node && slices.Contains(strings.Fields(r.Keys), source)
	})
}
