package corosync

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os/exec"
	"strings"

	"gpcs/internal/api"
	"gpcs/internal/base/bounded"
	"gpcs/internal/cib/nonce"
	"gpcs/internal/cli/console"
	"gpcs/internal/cli/tools/tool"
	"gpcs/internal/cluster/qdevice"
	"gpcs/internal/cluster/qnetd"
	"gpcs/internal/cluster/qnetd/certs"
)

const qdeviceToolOptions = `
shutdown|H     Stop the quorum device client on this node.
status|s       Show the state of the quorum device client.
verbose|v      Show more details.
socket|p=PATH  Query the corosync-qdevice that listens on this socket.
nonce=REQUEST  Send a request of the PostgreSQL agent to the qnetd server. Only for use by that agent.
`

// qdeviceTool implements corosync-qdevice-tool(8), which shows or stops this node's quorum device client. With -p, it
// sends the command to the corosync-qdevice process that listens on that socket.
func qdeviceTool(ctx context.Context, t *tool.Invocation) int {
	if err := t.Parse(qdeviceToolOptions); err != nil {
		return t.UsageErrorWithStatus(tool.ExitError, err)
	}
	if request, ok := t.Option(nonce.ToolOption); ok {
		return sendNonceRequest(ctx, t, request)
	}
	command := t.LastOf("shutdown", "status")
	if command == "" || len(t.Operands) > 0 {
		return t.Errorf(tool.ExitError, "specify a command: -s shows the status of the quorum device client, -H stops it")
	}
	const absent = "Can't connect to QDevice socket (is QDevice running?): %v"
	if socket, ok := t.Option("socket"); ok {
		if t.HasOption("verbose") {
			command += " verbose"
		}
		text, err := qnetd.Query(ctx, t.Machine, socket, command)
		switch {
		case errors.Is(err, qnetd.ErrRefused):
			return t.Errorf(exitCommandFailed, "%v", err)
		case err != nil:
			return t.Errorf(exitCannotConnect, absent, err)
		}
		fmt.Fprint(t.Stdout, text)
		return tool.ExitOK
	}
	state, err := t.LocalState(ctx)
	switch {
	case errors.Is(err, console.ErrNoDaemon):
		return t.Errorf(exitCannotConnect, absent, err)
	case err != nil:
		return t.Errorf(exitInternal, "%v", err)
	case !state.Running:
		return t.Errorf(exitCannotConnect, absent, t.StoppedHint())
	case state.Device == nil:
		return t.Errorf(exitCannotConnect, absent, "corosync.conf has no quorum device, or its client is stopped")
	case command == "status":
		fmt.Fprint(t.Stdout, qdevice.StatusFromAPI(state.Device).Text(t.HasOption("verbose")))
		return tool.ExitOK
	}
	if err := t.RunOnLocalNode(ctx, api.ClusterCommand{Do: "stop", Component: api.Qdevice}, "cannot stop the quorum device client"); err != nil {
		return t.Errorf(exitCommandFailed, "%v", err)
	}
	return tool.ExitOK
}

// exitNoFile is the exit status of corosync-qdevice-net-certutil if the input file or the cluster name is missing.
const exitNoFile = 2

const qdeviceCertutilOptions = `
init|i              Create the certificate store from the qnetd server's CA certificate.
request|r           Create a certificate request for the cluster.
complete|M          Import the signed certificate, and export it with its key for the other nodes.
import|m            Import the certificate and key that another node exported.
quick|Q             Run all steps over ssh. The arguments are the qnetd server and the nodes.
certificate|c=FILE  The input file.
name|n=CLUSTER      The name of the cluster.
`

// qdeviceCertutil implements corosync-qdevice-net-certutil(8), which manages the certificate that a cluster's nodes
// present to their qnetd server.
func qdeviceCertutil(ctx context.Context, t *tool.Invocation) int {
	if err := t.Parse(qdeviceCertutilOptions); err != nil {
		return t.UsageErrorWithStatus(tool.ExitError, err)
	}
	node := certs.Node(t.Root.QdeviceStore())
	command := t.LastOf("init", "request", "complete", "import", "quick")
	cluster := t.LastValue("name")
	var data []byte
	switch command {
	case "":
		return t.Errorf(tool.ExitError, "specify a command: -i -c FILE imports the qnetd server's CA certificate, -r -n CLUSTER creates a request, "+
			"-M -c FILE imports the signed certificate, -m -c FILE imports another node's certificate and key, "+
			"-Q -n CLUSTER QNETD_HOST NODE... runs all steps over ssh")
	case "request", "quick":
		if cluster == "" {
			return t.Errorf(exitNoFile, "You have to specify cluster name")
		}
	default:
		var err error
		if data, err = bounded.ReadFile(t.LastValue("certificate"), bounded.SmallFile); err != nil {
			return t.Errorf(exitNoFile, "Can't open certificate file %s", t.LastValue("certificate"))
		}
	}
	file, err := "", error(nil)
	switch command {
	case "init":
		if node.Initialized() {
			return t.Errorf(tool.ExitError, "Certificate database already exists. Delete it to continue: pcs qdevice net-client destroy")
		}
		err = node.Init(data)
	case "request":
		file, err = node.Request(cluster)
	case "complete":
		file, err = node.Complete(data)
	case "import":
		err = node.Import(data)
	case "quick":
		err = qdeviceQuickStart(ctx, t, cluster)
	}
	switch {
	case err != nil:
		return t.Errorf(tool.ExitError, "%v", err)
	case command == "request":
		fmt.Fprintln(t.Stdout, "Certificate request stored in", file)
	case command == "complete":
		fmt.Fprintln(t.Stdout, "Certificate stored in", file)
	}
	return tool.ExitOK
}

// qdeviceQuickStart obtains a certificate from a qnetd server and installs it on the nodes, using ssh as root. The
// server and the nodes can run either gpcs or Corosync.
func qdeviceQuickStart(ctx context.Context, t *tool.Invocation, cluster string) error {
	if len(t.Operands) < 2 {
		return errors.New("specify the qnetd server and the nodes: -Q -n CLUSTER QNETD_HOST NODE")
	}
	qnetdHost, nodes := t.Operands[0], t.Operands[1:]
	runOn := func(host string, stdin []byte, script string) ([]byte, error) {
		var out, stderr bytes.Buffer
		cmd := exec.CommandContext(ctx, "ssh", "root@"+host, script)
		cmd.Stdin, cmd.Stdout, cmd.Stderr = bytes.NewReader(stdin), &out, &stderr
		if err := cmd.Run(); err != nil {
			return nil, fmt.Errorf("%s: %w: %s", host, err, strings.TrimSpace(stderr.String()))
		}
		return out.Bytes(), nil
	}
	const server, client = "/etc/corosync/qnetd/nssdb", "/etc/corosync/qdevice/net/nssdb"
	for _, node := range nodes {
		if _, err := runOn(node, nil, "! test -d "+client); err != nil {
			return fmt.Errorf("node %s already has certificates or is unreachable; nothing was changed. To remove the certificates, run on that node: "+
				"pcs qdevice net-client destroy (%w)", node, err)
		}
	}
	ca, err := runOn(qnetdHost, nil, "corosync-qnetd-certutil -i >/dev/null 2>&1; cat "+server+"/qnetd-cacert.crt")
	if err != nil {
		return err
	}
	request, key, err := certs.NewRequest(cluster)
	if err != nil {
		return err
	}
	name := "'" + strings.ReplaceAll(cluster, "'", `'\''`) + "'"
	signed, err := runOn(qnetdHost, request,
		`f=$(mktemp) && cat >"$f" && corosync-qnetd-certutil -s -c "$f" -n `+name+` >&2 && rm "$f" && cat `+server+`/cluster-`+name+`.crt`)
	if err != nil {
		return err
	}
	bag, err := certs.NewBag(signed, key, ca)
	if err != nil {
		return err
	}
	for _, node := range nodes {
		for _, step := range []struct {
			option string
			data   []byte
		}{{"-i", ca}, {"-m", bag}} {
			if _, err := runOn(node, step.data, `f=$(mktemp) && cat >"$f" && corosync-qdevice-net-certutil `+step.option+` -c "$f" >&2 && rm "$f"`); err != nil {
				return err
			}
		}
	}
	return nil
}
