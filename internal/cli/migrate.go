package cli

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"gpcs/internal/admin/command/opt"
	"gpcs/internal/admin/migration"
	"gpcs/internal/agent/catalog"
	"gpcs/internal/api/client"
	"gpcs/internal/auth"
	"gpcs/internal/base/bounded"
	"gpcs/internal/base/machine"
	"gpcs/internal/cib"
	"gpcs/internal/cli/console"
	"gpcs/internal/cli/subcommand"
	"gpcs/internal/cluster/qnetd/certs"
	"gpcs/internal/conf"
)

func newMigrate() *subcommand.Command {
	return subcommand.Group(subcommand.Spec{
		Use:      "migrate",
		Summary:  "Migrate a Corosync and Pacemaker cluster to gpcs.",
		NotInPcs: true,
	}, subcommand.New(subcommand.Spec{
		Use:     "check [--output-format text|json] [--corosync_conf <path>]",
		Summary: "Report which parts of this node's cluster gpcs can take over.",
		Details: "The command only reads files, so the cluster may be running. With -f or --corosync_conf, it " +
			"checks only those files, which may come from another machine. The exit status is 0 if " +
			"everything is supported, 2 if something is not, and 1 on an error.",
		Options:    opt.List{opt.File, opt.CorosyncConf, opt.TextOrJSON},
		Examples:   []string{"", "-f cib.xml --corosync_conf corosync.conf"},
		Permission: subcommand.Root,
		Prose:      true,
		Plan:       subcommand.PlanCIB,
		Run:        subcommand.WithoutArgs(migrateCheck),
	}))
}

// exitUnsupported is the exit status of "pcs migrate check" if the cluster uses a feature that gpcs does not support.
const exitUnsupported = 2

func migrateCheck(_ context.Context, c *console.Call) error {
	format, given := c.Value("--output-format")
	if given && format != "text" && format != "json" {
		return console.Fail("Unknown value '%s' for '--output-format' option. Supported values are: 'json', 'text'", format)
	}
	facts, err := migrationFacts(c)
	if err != nil {
		return err
	}
	m := migration.Check(facts)
	text := m.Text()
	if format == "json" {
		if text, err = m.JSON(); err != nil {
			return err
		}
	}
	fmt.Fprint(c.Stdout, text)
	if !m.Complete {
		return console.ExitError{Code: exitUnsupported}
	}
	return nil
}

// migrationFacts reads the files given with -f and --corosync_conf. If neither is given, it reads this node's files and
// inspects the node.
func migrationFacts(c *console.Call) (f migration.Facts, err error) {
	cib, givenCIB := c.Value("-f")
	corosync, givenCorosync := c.Value("--corosync_conf")
	all := !givenCIB && !givenCorosync
	if all {
		cib, corosync = c.Root.CIB(), c.Root.CorosyncConf()
	}
	if all || givenCorosync {
		if f.Corosync, err = readFact(corosync, all); err != nil {
			return f, err
		}
	}
	if all || givenCIB {
		if f.CIB, err = readFact(cib, all); err != nil {
			return f, err
		}
	}
	if all {
		if f.Node, err = nodeFacts(c); err != nil {
			return f, err
		}
		sig, _ := os.ReadFile(cib + ".sig") // without a signature, the CIB is accepted as it is
		f.CIB.Digest = strings.TrimSpace(string(sig))
	}
	return f, nil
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
	n.IsLocal = func(node conf.Node, soleNode bool) bool {
		var addresses []string
		for _, a := range node.Addrs {
			addresses = append(addresses, a.Addr)
		}
		return node.Name == host || client.IsLocal(machine.Local, addresses, soleNode)
	}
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
