package paths

import "os"

// HasRedHatLayout reports whether the system uses the paths of Red Hat's and SUSE's cluster packages, and not Debian's.
func (r Root) HasRedHatLayout() bool {
	_, notDebian := os.Stat(r.Join("/etc/debian_version"))
	_, noSysconfig := os.Stat(r.Join("/etc/sysconfig"))
	return notDebian != nil && noSysconfig == nil
}

// CorosyncLog returns the log file that the distribution's pcs names in a new corosync.conf. It is not below r.
func (r Root) CorosyncLog() string {
	if r.HasRedHatLayout() {
		return "/var/log/cluster/corosync.log"
	}
	return "/var/log/corosync/corosync.log"
}
