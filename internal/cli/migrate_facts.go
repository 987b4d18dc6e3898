package cli

import (
	"bytes"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"gpcs/internal/admin/migration"
	"gpcs/internal/agent/catalog"
	"gpcs/internal/agent/metadata"
	"gpcs/internal/api/client"
	"gpcs/internal/auth"
	"gpcs/internal/base/bounded"
	"gpcs/internal/base/machine"
	"gpcs/internal/cib"
	"gpcs/internal/cib/store"
	"gpcs/internal/cli/console"
	"gpcs/internal/cluster/qnetd/certs"
	"gpcs/internal/conf"
	"gpcs/internal/fence/watchdog"
)

// migrationFacts reads the files given with -f and --corosync_conf. If neither is given, it reads this node's files and
// inspects the node.
func migrationFacts(c *console.Call) (f migration.Facts, err error) {
	f, all, err := migrationFiles(c)
	if err == nil && all {
		f.Node, err = nodeFacts(c)
	}
	return f, err
}

// migrationBackFacts is like migrationFacts, for a migration back to Pacemaker.
func migrationBackFacts(c *console.Call) (f migration.BackFacts, err error) {
	if f.Pacemaker, err = pacemakerVersion(c); err != nil {
		return f, err
	}
	files, all, err := migrationFiles(c)
	if f.Corosync, f.CIB = files.Corosync, files.CIB; err != nil || !all {
		return f, err
	}
	f.Node = &migration.BackNodeFacts{HasProgram: func(name metadata.Name) bool {
		_, err := c.Agents().Program(name)
		return err == nil
	}}
	if f.Node.Name, err = os.Hostname(); err != nil {
		return f, console.Fail("get hostname: %v", err)
	}
	sbd, _ := watchdog.Load(c.Root) // invalid settings still show whether SBD is enabled
	f.Node.SBD = sbd.Enabled
	for _, pattern := range []string{"apt/archives/*.deb", "dnf/*/packages/*.rpm", "libdnf5/*/packages/*.rpm"} {
		for _, file := range filesIn(c, c.Root.Join("/var/cache"), pattern) {
			f.Node.Packages = append(f.Node.Packages, filepath.Base(file))
		}
	}
	return f, nil
}

// pacemakerVersion returns the release that --pacemaker-version names, or "" without that option.
func pacemakerVersion(c *console.Call) (string, error) {
	text, given := c.Value("--pacemaker-version")
	if !given {
		return "", nil
	}
	return migration.ParsePacemakerVersion(text)
}

// migrationFiles reads the files for a check. all is true if they are this node's own.
func migrationFiles(c *console.Call) (f migration.Facts, all bool, err error) {
	cib, givenCIB := c.Value("-f")
	corosync, givenCorosync := c.Value("--corosync_conf")
	all = !givenCIB && !givenCorosync
	if all {
		cib, corosync = c.Root.CIB(), c.Root.CorosyncConf()
	}
	if all || givenCorosync {
		if f.Corosync, err = readFact(corosync, all); err != nil {
			return f, all, err
		}
	}
	if all || givenCIB {
		if f.CIB, err = readFact(cib, all); err != nil {
			return f, all, err
		}
	}
	if all {
		sig, _ := os.ReadFile(cib + ".sig") // without a signature, the CIB is accepted as it is
		f.CIB.Digest = strings.TrimSpace(string(sig))
		// gpcsd writes a change to its journal first. The signature describes only the older cib.xml.
		if newest, err := store.Newest(c.Root.CIBDir()); err == nil && !bytes.Equal(newest, f.CIB.Text) {
			f.CIB = &migration.FileFact{Name: cib, Text: newest}
		}
	}
	return f, all, nil
}

// readFact reads a file for the migration check. A missing file is an error unless mayBeAbsent is true, which is the
// case for files that the user did not name.
func readFact(name string, mayBeAbsent bool) (*migration.FileFact, error) {
	text, err := bounded.ReadFile(name, cib.MaxSize)
	switch {
	case errors.Is(err, fs.ErrNotExist) && mayBeAbsent:
		return &migration.FileFact{Name: name, Absent: true}, nil
	case errors.Is(err, fs.ErrPermission):
		return nil, console.Fail("unable to read '%s': permission denied. Run the check as root", name)
	case err != nil:
		return nil, console.Fail("unable to read '%s': %v", name, err)
	}
	return &migration.FileFact{Name: name, Text: text}, nil
}

func nodeFacts(c *console.Call) (*migration.NodeFacts, error) {
	host, err := os.Hostname()
	if err != nil {
		return nil, console.Fail("get hostname: %v", err)
	}
	n := &migration.NodeFacts{Name: host, CorosyncKey: -1, Installed: c.Agents().Installed,
		Enabled: enabledUnits(c), DropIns: dropIns(c), SBD: sbdSettings(c), Environment: stackSettings(c),
		Booth: len(filesIn(c, c.Root.BoothDir(), "*.conf")) > 0}
	n.IsLocal = func(node conf.Node, soleNode bool) bool { return isLocalNode(host, node, soleNode) }
	n.Monitors = findMonitors(c)
	if info, err := os.Stat(c.Root.CorosyncAuthkey()); err == nil {
		n.CorosyncKey = int(info.Size())
	}
	n.RemoteKey = hasRemoteKey(c)
	known, err := auth.LoadKnownHosts(c.Root.KnownHosts())
	if err != nil {
		n.HostsError = err.Error()
	} else {
		n.Hosts = known.Names()
	}
	n.Certificate = certificateProblem(c)
	n.QDeviceCertError = certs.Node(c.Root.QdeviceStore()).AdoptionProblem()
	_, _, n.Account = auth.IDs(c.Root)
	return n, nil
}

// isLocalNode reports whether a nodelist entry is this host, whose name is host.
func isLocalNode(host string, node conf.Node, soleNode bool) bool {
	var addresses []string
	for _, a := range node.Addrs {
		addresses = append(addresses, a.Addr)
	}
	return node.Name != "" && node.Name == host || client.IsLocal(machine.Local, addresses, soleNode)
}

// maxMonitorFiles limits the search for monitors, because a monitoring server can have any number of files.
const maxMonitorFiles = 5000

// findMonitors returns the files of monitoring agents that look for Pacemaker's daemons. It skips what it cannot read,
// because the check gives the general advice in any case.
func findMonitors(c *console.Call) (found []migration.Monitor) {
	count := 0
	visit := func(name string, _ fs.DirEntry, _ error) error {
		if count++; count > maxMonitorFiles {
			return fs.SkipAll
		}
		if info, err := os.Stat(name); err != nil || !info.Mode().IsRegular() {
			return nil
		}
		if text, err := bounded.ReadFile(name, bounded.SmallFile); err == nil && !bytes.ContainsRune(text, 0) {
			if monitor, ok := migration.FindMonitor(name, text); ok {
				found = append(found, monitor)
			}
		}
		return nil
	}
	for _, pattern := range migration.MonitorPaths {
		for _, top := range filesIn(c, c.Root.Join("/"), pattern) {
			_ = filepath.WalkDir(top, visit) // visit returns no error
		}
	}
	return found
}

// certificateProblem returns why gpcsd could not take over the TLS certificate of pcsd, or "" if it can. The text
// continues a sentence whose subject is the certificate file.
func certificateProblem(c *console.Call) string {
	_, certErr := os.Stat(c.Root.Certificate())
	_, keyErr := os.Stat(c.Root.CertificateKey())
	switch {
	case certErr != nil && keyErr != nil:
		return "does not exist, so a new certificate will be created. Run 'pcs host auth' on the other nodes afterwards"
	case certErr != nil || keyErr != nil:
		return "and pcsd.key must both exist, but one of them is missing. Restore the missing file or remove the other"
	}
	return ""
}

// filesIn returns the paths of the files in dir whose names match pattern.
func filesIn(c *console.Call, dir, pattern string) []string {
	found, _ := filepath.Glob(filepath.Join(dir, pattern)) // callers pass only valid patterns
	return found
}

const unitDir = "/etc/systemd/system"

func enabledUnits(c *console.Call) []string {
	var units []string
	for _, kind := range []string{"wants", "requires"} { // on Debian, sbd.service is in corosync.service.requires
		for _, link := range filesIn(c, c.Root.Join(unitDir), "*."+kind+"/*.service") {
			units = append(units, filepath.Base(link))
		}
	}
	slices.Sort(units)
	return slices.Compact(units)
}

func dropIns(c *console.Call) []string {
	var files []string
	for _, unit := range []string{"corosync", "pacemaker", "pcsd", "sbd"} {
		for _, f := range filesIn(c, c.Root.Join(unitDir+"/"+unit+".service.d"), "*.conf") {
			files = append(files, filepath.Join(unitDir, unit+".service.d", filepath.Base(f)))
		}
	}
	return files
}

func settings(c *console.Call, name string) []conf.Attr {
	text, err := os.ReadFile(c.Root.Join(name))
	if err != nil {
		return nil
	}
	return conf.ParseEnvironment(text)
}

func sbdSettings(c *console.Call) []conf.Attr {
	return append(settings(c, "/etc/sysconfig/sbd"), settings(c, "/etc/default/sbd")...)
}

// harmlessVariables lists the variables that the migration check does not report. Distributions set some of them by
// default although nothing depends on them. The others have the same meaning in gpcsd.
var harmlessVariables = []string{"PCSD_DEBUG", "PCSD_DISABLE_GUI", "PCSD_SESSION_LIFETIME", "RACK_ENV", "VALGRIND_OPTS", "COROSYNC_OPTIONS",
	"PCMK_node_start_state", "PCMK_node_action_limit"}

// remoteAuthVariables lists the variables that configure connections to remote nodes. Pacemaker and gpcsd both use
// them.
var remoteAuthVariables = []string{"PCMK_authkey_location", "PCMK_ca_file", "PCMK_cert_file", "PCMK_key_file", "PCMK_crl_file"}

// hasRemoteKey reports whether this node has a key with which it can authenticate to remote nodes.
func hasRemoteKey(c *console.Call) bool {
	files := []string{c.Root.PacemakerAuthkey()}
	for _, a := range append(settings(c, "/etc/sysconfig/pacemaker"), settings(c, "/etc/default/pacemaker")...) {
		if a.Name == "PCMK_authkey_location" || a.Name == "PCMK_key_file" {
			files = append(files, c.Root.Join(a.Value))
		}
	}
	return slices.ContainsFunc(files, func(name string) bool { info, err := os.Stat(name); return err == nil && info.Size() > 0 })
}

// stackSettings returns the variables in the environment files of Corosync, Pacemaker and pcsd that the migration check
// must report.
func stackSettings(c *console.Call) []migration.Setting {
	var list []migration.Setting
	for _, dir := range []string{"/etc/sysconfig", "/etc/default"} {
		for _, file := range []string{"corosync", "pacemaker", "pcsd"} {
			for _, a := range settings(c, dir+"/"+file) {
				// gpcsd passes proxy settings and other non-Pacemaker variables on to the agents.
				if a.Name == "PCMK_panic_action" || file == "pacemaker" && !strings.HasPrefix(a.Name, "PCMK_") && catalog.IsInherited(a.Name) {
					continue
				}
				if a.Value != "" && !slices.Contains(harmlessVariables, a.Name) && !slices.Contains(remoteAuthVariables, a.Name) {
					list = append(list, migration.Setting{File: dir + "/" + file, Name: a.Name})
				}
			}
		}
	}
	return list
}
