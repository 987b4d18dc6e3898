// Package paths defines the files and directories that gpcs uses, relative to a root directory. It writes nothing.
// Sandboxes, tests and images use a root other than "/" to keep all files of a node under one directory.
//
// The locations match the distribution packages of pcs, Corosync and Pacemaker, so that existing tools and scripts keep
// working.
package paths

import (
	"os"
	"path/filepath"
)

// Env is the environment variable that names the root directory.
const Env = "GPCS_ROOT"

// Root is the directory that is used in place of "/". The zero value is the real root directory.
type Root string

// FromEnv returns the root named by GPCS_ROOT, or the real root directory if the variable is not set.
func FromEnv() Root { return Root(os.Getenv(Env)) }

// Join returns the location of an absolute path, such as "/etc/hosts", under the root.
func (r Root) Join(name string) string {
	if r == "" || r == "/" {
		return filepath.Clean(name)
	}
	return filepath.Join(string(r), name)
}

// CorosyncConf returns the path of corosync.conf(5).
func (r Root) CorosyncConf() string { return r.Join("/etc/corosync/corosync.conf") }

// CorosyncAuthkey returns the path of the cluster key, which has 256 random bytes and mode 0400.
func (r Root) CorosyncAuthkey() string { return r.Join("/etc/corosync/authkey") }

// PacemakerAuthkey returns the path of the key for remote nodes. It has mode 0400 and belongs to hacluster:haclient.
func (r Root) PacemakerAuthkey() string { return r.Join("/etc/pacemaker/authkey") }

// CIBDir returns the directory that holds cib.xml, its digest and its earlier versions.
func (r Root) CIBDir() string { return r.Join("/var/lib/pacemaker/cib") }

// CIB returns the path of the stored CIB.
func (r Root) CIB() string { return r.Join("/var/lib/pacemaker/cib/cib.xml") }

// SchedulerInputs returns the directory that holds the saved scheduler inputs.
func (r Root) SchedulerInputs() string { return r.Join("/var/lib/pacemaker/pengine") }

// PcsdDir returns the pcsd state directory, which holds the certificate, known hosts and tokens.
func (r Root) PcsdDir() string { return r.Join("/var/lib/pcsd") }

// KnownHosts returns the path of root's list of hosts, with their addresses and tokens, in the pcsd format.
func (r Root) KnownHosts() string { return r.Join("/var/lib/pcsd/known-hosts") }

// PcsUsers returns the path of the list of tokens that this node has issued, in the pcsd format.
func (r Root) PcsUsers() string { return r.Join("/var/lib/pcsd/pcs_users.conf") }

// PcsSettings returns the path of the pcsd permissions file.
func (r Root) PcsSettings() string { return r.Join("/var/lib/pcsd/pcs_settings.conf") }

// Certificate returns the path of the daemon's TLS certificate.
func (r Root) Certificate() string { return r.Join("/var/lib/pcsd/pcsd.crt") }

// CertificateKey returns the path of the private key for Certificate. The file has mode 0600.
func (r Root) CertificateKey() string { return r.Join("/var/lib/pcsd/pcsd.key") }

// Socket returns the path of the daemon's Unix socket. Clients are identified by their peer credentials.
func (r Root) Socket() string { return r.Join("/run/pcsd.socket") }

// RemoteSocket returns the path of the Unix socket through which Pacemaker tools on a remote node reach the cluster.
func (r Root) RemoteSocket() string { return r.Join("/run/gpcs/remote.socket") }

// StateDir returns the directory for persistent gpcsd state that has no equivalent in Pacemaker, Corosync or pcsd.
func (r Root) StateDir() string { return r.Join("/var/lib/gpcs") }

// RunDir returns the directory for gpcsd state that lasts until the next boot.
func (r Root) RunDir() string { return r.Join("/run/gpcs") }

// OCFRoot returns the value of OCF_ROOT. Agents are in its subdirectory resource.d, and shell libraries in lib.
func (r Root) OCFRoot() string { return r.Join("/usr/lib/ocf") }

// ExpectedVotesTracking returns the path of the file in which expected_votes_tracking stores its value. See
// votequorum(5).
func (r Root) ExpectedVotesTracking() string { return r.Join("/var/lib/corosync/ev_tracking") }

// UIDGIDDir returns the directory that lists the users and groups that may connect to Corosync. See corosync.conf(5).
func (r Root) UIDGIDDir() string { return r.Join("/etc/corosync/uidgid.d") }

// BoothDir returns the directory that holds the booth configurations and keys. See boothd(8).
func (r Root) BoothDir() string { return r.Join("/etc/booth") }

// DisasterRecovery returns the path of the list of disaster recovery sites, in the pcs format.
func (r Root) DisasterRecovery() string { return r.Join("/var/lib/pcsd/disaster-recovery") }

// UnitDirs returns the systemd unit directories in order of precedence. See systemd.unit(5).
func (r Root) UnitDirs() []string {
	var dirs []string
	for _, dir := range []string{"/run/systemd/generator.early", "/etc/systemd/system", "/run/systemd/system", "/run/systemd/generator",
		"/usr/local/lib/systemd/system", "/usr/lib/systemd/system", "/lib/systemd/system", "/run/systemd/generator.late"} {
		dirs = append(dirs, r.Join(dir))
	}
	return dirs
}

// StartedAtBoot returns the path of the symbolic link that enables a unit, such as "pcsd.service". The unit is disabled
// if the link does not exist.
func (r Root) StartedAtBoot(unit string) string {
	return r.Join("/etc/systemd/system/multi-user.target.wants/" + unit)
}

// SharedMemory returns the directory for the memory that libcorosync clients share with the daemon.
func (r Root) SharedMemory() string { return r.Join("/dev/shm") }
