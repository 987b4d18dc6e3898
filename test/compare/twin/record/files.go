package record

import (
	"embed"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"gpcs/internal/auth"
	"gpcs/internal/base/paths"
	"gpcs/internal/sandbox"
	"gpcs/test/compare/twin/sequence"
)

//go:embed files
var scripts embed.FS

// Files returns the files to install on the nodes for seq, keyed by name. A recording is valid only for the same files.
func Files(seq sequence.Sequence) (map[string]string, error) {
	files := map[string]string{
		"corosync.conf": corosyncConf(seq.Members, seq.Token, seq.Qnetd),
		"cib.xml":       emptyCIB(seq.Members),
		"authkey":       strings.Repeat("twin", 64),
	}
	entries, err := scripts.ReadDir("files")
	for _, entry := range entries {
		text, readErr := scripts.ReadFile("files/" + entry.Name())
		files[entry.Name()], err = string(text), errors.Join(err, readErr)
	}
	return files, err
}

// fillSharedDir creates the files and directories that the scripts expect.
func fillSharedDir(dir string, seq sequence.Sequence) error {
	files, err := Files(seq)
	for name, text := range files {
		err = errors.Join(err, os.WriteFile(filepath.Join(dir, name), []byte(text), 0o755))
	}
	for _, node := range slices.Concat(seq.Hosts(), seq.GuestNodes()) {
		err = errors.Join(err, os.MkdirAll(filepath.Join(dir, "state", node), 0o755))
	}
	for _, name := range []string{"fail", "off", "devices"} {
		err = errors.Join(err, os.Mkdir(filepath.Join(dir, name), 0o755))
	}
	timeline := filepath.Join(dir, "timeline") // alert agents do not run as root
	return errors.Join(err, os.WriteFile(filepath.Join(dir, "calls"), nil, 0o644),
		os.WriteFile(timeline, nil, 0o644), os.Chmod(timeline, 0o666))
}

// certificate returns the TLS certificate and the key that all gpcs nodes use. On a busy host, generating an RSA
// key on each node could exceed the boot timeout.
var certificate = sync.OnceValues(func() (pair [2][]byte, err error) {
	pair[0], pair[1], err = auth.NewCertificate("twin", time.Now())
	return pair, err
})

// gpcsdCommand writes the certificate to the shared directory dir, and returns a command that installs it and runs
// gpcsd.
func gpcsdCommand(dir string) ([]string, error) {
	pair, err := certificate()
	script := ""
	for i, target := range []string{paths.Root("/").Certificate(), paths.Root("/").CertificateKey()} {
		name := filepath.Base(target)
		err = errors.Join(err, os.WriteFile(filepath.Join(dir, name), pair[i], 0o600))
		script += fmt.Sprintf("install -D -m 600 %s/%s %s && ", sandbox.SharedMount, name, target)
	}
	return []string{"sh", "-c", script + "exec gpcsd"}, err
}

// corosyncConf returns the corosync.conf for the given members and, unless it is empty, the qnetd server. A node's ID
// is the number in its name. Corosync gets no real-time priority, because many clusters share the host.
func corosyncConf(members []string, token time.Duration, qnetd string) string {
	nodes, tokenLine := "", ""
	if token != 0 {
		tokenLine = fmt.Sprintf(" token: %d\n", token.Milliseconds())
	}
	for _, name := range slices.Sorted(slices.Values(members)) {
		id := nodeID(name)
		nodes += fmt.Sprintf(" node {\n  ring0_addr: %s\n  name: %s\n  nodeid: %d\n }\n", sandbox.Address(id), name, id)
	}
	return fmt.Sprintf(`totem {
 version: 2
 cluster_name: twin
 transport: knet
%s}
system {
 sched_rr: no
 move_to_root_cgroup: no
}
quorum {
 provider: corosync_votequorum
%s}
nodelist {
%s}
`, tokenLine, quorumOptions(len(members), qnetd), nodes)
}

// quorumOptions returns the lines of the quorum section that pcs would write for a cluster of that size.
func quorumOptions(size int, qnetd string) string {
	const device = " device {\n  model: net\n%s  net {\n   host: %s\n   algorithm: %s\n   tls: off\n  }\n }\n"
	switch {
	case qnetd != "" && size == 2:
		return fmt.Sprintf(device, "  votes: 1\n", sandbox.Address(nodeID(qnetd)), "ffsplit")
	case qnetd != "":
		return fmt.Sprintf(device, "", sandbox.Address(nodeID(qnetd)), "lms")
	case size == 2:
		return " two_node: 1\n"
	}
	return " two_node: 0\n"
}

func nodeID(name string) int {
	id, _ := strconv.Atoi(strings.TrimPrefix(name, "node")) // the sandbox names all nodes in this way
	return id
}

func emptyCIB(members []string) string {
	var nodes string
	for i, name := range members {
		nodes += fmt.Sprintf(`<node id="%d" uname="%s"/>`, i+1, name)
	}
	return `<cib validate-with="pacemaker-4.0" admin_epoch="0" epoch="1" num_updates="0"><configuration>
<crm_config><cluster_property_set id="cib-bootstrap-options">
<nvpair id="cib-bootstrap-options-stonith-enabled" name="stonith-enabled" value="false"/>
<nvpair id="cib-bootstrap-options-dc-deadtime" name="dc-deadtime" value="5s"/>
</cluster_property_set></crm_config>
<nodes>` + nodes + `</nodes><resources/><constraints/></configuration><status/></cib>
`
}
