package corosync

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"time"

	"gpcs/internal/base/atomicfile"
	"gpcs/internal/base/bounded"
	"gpcs/internal/cli/tools/tool"
	"gpcs/internal/cluster/qnetd"
	"gpcs/internal/cluster/qnetd/certs"
)

// Exit statuses of corosync-qnetd-tool.
const (
	exitInternal      = 2
	exitCannotConnect = 3
	exitCommandFailed = 4
)

const qnetdToolOptions = `
shutdown|H         Stop the qnetd server.
list|l             List the connected clusters and nodes.
status|s           Show the state of the qnetd server.
verbose|v          Show more details.
cluster|c=CLUSTER  With --list, show only this cluster.
socket|p=PATH      Connect to the qnetd server through this socket.
`

// qnetdTool implements corosync-qnetd-tool(8), which queries or stops the qnetd server on this host.
func qnetdTool(ctx context.Context, t *tool.Invocation) int {
	if err := t.Parse(qnetdToolOptions); err != nil {
		return t.UsageErrorWithStatus(tool.ExitError, err)
	}
	request := ""
	for _, command := range []string{"shutdown", "list", "status"} {
		if t.HasOption(command) {
			request = command
		}
	}
	if request == "" || len(t.Operands) > 0 {
		return t.Errorf(tool.ExitError, "specify a command: -s shows the qnetd server's status, -l lists its clusters, -H stops it")
	}
	if t.HasOption("verbose") {
		request += " verbose"
	}
	if cluster, ok := t.Option("cluster"); ok {
		request += " cluster " + qnetd.Quote(cluster)
	}
	socket := t.Root.QnetdSocket()
	if path, ok := t.Option("socket"); ok {
		socket = path
	}
	text, err := qnetd.Query(ctx, t.Machine, socket, request)
	switch {
	case errors.Is(err, qnetd.ErrNotRunning):
		return t.Errorf(exitCannotConnect, "Can't connect to QNetd socket (is QNetd running?): %v", err)
	case errors.Is(err, qnetd.ErrRefused):
		return t.Errorf(exitCommandFailed, "%v", err)
	case err != nil:
		return t.Errorf(exitInternal, "%v", err)
	}
	fmt.Fprint(t.Stdout, text)
	return tool.ExitOK
}

const qnetdCertutilOptions = `
init|i          Create the CA and the server certificate.
sign|s          Sign a cluster's certificate request.
request|c=FILE  The certificate request to sign.
name|n=CLUSTER  The name of the cluster.
no-group|G      Accepted for compatibility. Has no effect.
`

// qnetdCertutil implements corosync-qnetd-certutil(8), which manages the certificates of the qnetd server on this host.
func qnetdCertutil(ctx context.Context, t *tool.Invocation) int {
	if err := t.Parse(qnetdCertutilOptions); err != nil {
		return t.UsageErrorWithStatus(tool.ExitError, err)
	}
	store := certs.Store(t.Root.QnetdStore())
	switch {
	case t.HasOption("init") && store.Ready():
		return t.Errorf(tool.ExitError, "Certificate database already exists. Delete it to initialize new db: pcs qdevice destroy net")
	case t.HasOption("init"):
		if err := store.Ensure(ctx, time.Now()); err != nil {
			return t.Errorf(tool.ExitError, "%v", err)
		}
		fmt.Fprintf(t.Stdout, "QNetd CA certificate is exported as %s\n", filepath.Join(string(store), "qnetd-cacert.crt"))
		return tool.ExitOK
	case t.HasOption("sign"):
		file, named := t.Option("request")
		cluster, known := t.Option("name")
		if !named || !known {
			return t.Errorf(tool.ExitError, "specify the request file and the cluster name: -s -c FILE -n CLUSTER")
		}
		request, err := bounded.ReadFile(file, bounded.SmallFile)
		if err != nil {
			return t.Errorf(tool.ExitError, "%v", err)
		}
		cert, err := store.Sign(request, cluster, time.Now())
		if err == nil {
			err = atomicfile.Write(store.ClusterFile(cluster), cert, 0o644)
		}
		if err != nil {
			return t.Errorf(tool.ExitError, "%v", err)
		}
		fmt.Fprintf(t.Stdout, "Certificate stored in %s\n", store.ClusterFile(cluster))
		return tool.ExitOK
	}
	return t.Errorf(tool.ExitError, "specify a command: -i creates the qnetd server's certificates, -s signs a cluster's certificate request")
}
