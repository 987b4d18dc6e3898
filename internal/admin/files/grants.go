package files

import (
	"encoding/binary"
	"encoding/hex"
	"fmt"
	"slices"
	"strings"

	"gpcs/internal/api"
)

// capabilityNames has the names of capabilities(7), by number.
var capabilityNames = strings.Fields(`chown dac_override dac_read_search fowner fsetid kill setgid setuid setpcap linux_immutable
	net_bind_service net_broadcast net_admin net_raw ipc_lock ipc_owner sys_module sys_rawio sys_chroot sys_ptrace sys_pacct sys_admin
	sys_boot sys_nice sys_resource sys_time sys_tty_config mknod lease audit_write audit_control setfcap mac_override mac_admin syslog
	wake_alarm block_suspend audit_read perfmon bpf checkpoint_restore`)

// listCapabilities returns an item such as "cap_net_raw=ep" for each capability in a value of api.FileGrants.Capabilities.
func listCapabilities(value string) (items []string) {
	var data struct { // struct vfs_cap_data
		Flags uint32
		Sets  [2]struct{ Permitted, Inheritable uint32 }
	}
	raw, _ := hex.DecodeString(value)
	if _, err := binary.Decode(raw, binary.LittleEndian, &data); err != nil {
		return nil
	}
	for number := range 64 {
		set, name := data.Sets[number/32], fmt.Sprint(number)
		if number < len(capabilityNames) {
			name = capabilityNames[number]
		}
		if flags := strings.Repeat("i", int(set.Inheritable>>(number%32)&1)) + strings.Repeat("p", int(set.Permitted>>(number%32)&1)); flags != "" {
			items = append(items, "cap_"+name+"="+strings.Repeat("e", int(data.Flags&1))+flags)
		}
	}
	return items
}

// grantList is one of the lists in api.FileGrants. Each item ends with its permissions, which follow the last colon or equals sign.
type grantList struct {
	name  string
	items []string
}

func listGrants(g api.FileGrants) []grantList {
	split := func(acl string) []string { return strings.FieldsFunc(acl, func(r rune) bool { return r == ',' }) }
	return []grantList{{"the ACL", split(g.ACL)}, {"the default ACL", split(g.DefaultACL)}, {"the capabilities", listCapabilities(g.Capabilities)}}
}

// describeGrants returns a phrase such as "the ACL group::---,user:www-data:r--", or "".
func describeGrants(lists []grantList) string {
	var phrases []string
	for _, list := range lists {
		if len(list.items) > 0 {
			phrases = append(phrases, list.name+" "+strings.Join(list.items, ","))
		}
	}
	return strings.Join(phrases, " and ")
}

// removedGrants describes the ACL entries and capabilities that a file loses by a change. It returns "" if there are none.
func removedGrants(c api.FileChange) string {
	if c.Old == nil || c.New == nil || c.Old.FileGrants == c.New.FileGrants {
		return ""
	}
	subject := func(item string) string { return item[:strings.LastIndexAny(item, ":=")+1] }
	lists, kept := listGrants(c.Old.FileGrants), listGrants(c.New.FileGrants)
	for i := range lists {
		lists[i].items = slices.DeleteFunc(lists[i].items, func(item string) bool {
			return slices.ContainsFunc(kept[i].items, func(other string) bool { return subject(other) == subject(item) })
		})
	}
	return describeGrants(lists)
}

// InvolvesGrants reports whether the old or the new file has an ACL or capabilities.
func InvolvesGrants(c api.FileChange) bool {
	return c.Old != nil && c.Old.FileGrants != api.FileGrants{} || c.New != nil && c.New.FileGrants != api.FileGrants{}
}
