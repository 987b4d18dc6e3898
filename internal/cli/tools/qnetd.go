package tools

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"time"

	"gpcs/internal/base/atomicfile"
	"gpcs/internal/base/bounded"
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
func qnetdTool(ctx context.Context, t *toolCall) int {
	if err := t.parse(qnetdToolOptions); err != nil {
		return t.usageErrorWithStatus(exitError, err)
	}
	request := ""
	for _, command := range []string{"shutdown", "list", "status"} {
		if t.has(command) {
			request = command
		}
	}
	if request == "" || len(t.rest) > 0 {
		return t.errorf(exitError, "specify a command: -s shows the qnetd server's status, -l lists its clusters, -H stops it")
	}
	if t.has("verbose") {
		request += " verbose"
	}
	if cluster, ok := t.value("cluster"); ok {
		request += " cluster " + qnetd.Quote(cluster)
	}
	socket := t.Root.QnetdSocket()
	if path, ok := t.value("socket"); ok {
		socket = path
	}
	text, err := qnetd.Query(ctx, socket, request)
	switch {
	case errors.Is(err, qnetd.ErrNotRunning):
		return t.errorf(exitCannotConnect, "Can't connect to QNetd socket (is QNetd running?): %v", err)
	case errors.Is(err, qnetd.ErrRefused):
		return t.errorf(exitCommandFailed, "%v", err)
	case err != nil:
		return t.errorf(exitInternal, "%v", err)
	}
	fmt.Fprint(t.Stdout, text)
	return exitOK
}

const qnetdCertutilOptions = `
init|i          Create the CA and the server certificate.
sign|s          Sign a cluster's certificate request.
request|c=FILE  The certificate request to sign.
name|n=CLUSTER  The name of the cluster.
no-group|G      Accepted for compatibility. Has no effect.
`

// qnetdCertutil implements corosync-qnetd-certutil(8), which manages the certificates of the qnetd server on this host.
func qnetdCertutil(ctx context.Context, t *toolCall) int {
	if err := t.parse(qnetdCertutilOptions); err != nil {
		return t.usageErrorWithStatus(exitError, err)
	}
	store := certs.Store(t.Root.QnetdStore())
	switch {
	case t.has("init") && store.Ready():
		return t.errorf(exitError, "Certificate database already exists. Delete it to initialize new db: pcs qdevice destroy net")
	case t.has("init"):
		if err := store.Ensure(ctx, time.Now()); err != nil {
			return t.errorf(exitError, "%v", err)
		}
		fmt.Fprintf(t.Stdout, "QNetd CA certificate is exported as %s\n", filepath.Join(string(store), "qnetd-cacert.crt"))
		return exitOK
	case t.has("sign"):
		file, named := t.value("request")
		cluster, known := t.value("name")
		if !named || !known {
			return t.errorf(exitError, "specify the request file and the cluster name: -s -c FILE -n CLUSTER")
		}
		request, err := bounded.ReadFile(file, bounded.SmallFile)
		if err != nil {
			return t.errorf(exitError, "%v", err)
		}
		cert, err := store.Sign(request, cluster, time.Now())
		if err == nil {
			err = atomicfile.Write(store.ClusterFile(cluster), cert, 0o644)
		}
		if err != nil {
			return t.errorf(exitError, "%v", err)
		}
		fmt.Fprintf(t.Stdout, "Certificate stored in %s\n", store.ClusterFile(cluster))
		return exitOK
	}
	return t.errorf(exitError, "specify a command: -i creates the qnetd server's certificates, -s signs a cluster's certificate request")
}
