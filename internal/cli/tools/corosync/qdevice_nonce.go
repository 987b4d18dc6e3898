package corosync

import (
	"context"
	"encoding/json"
	"os"

	"gpcs/internal/base/machine"
	"gpcs/internal/cib/nonce"
	"gpcs/internal/cli/tools/tool"
	"gpcs/internal/cluster/qdevice"
	"gpcs/internal/cluster/qdevice/conn"
	"gpcs/internal/conf"
)

// sendNonceRequest implements "corosync-qdevice-tool --nonce", which nonce.Send runs.
func sendNonceRequest(ctx context.Context, t *tool.Invocation, text string) int {
	var request nonce.Request
	err := json.Unmarshal([]byte(text), &request)
	if err == nil {
		err = request.Check()
	}
	if err != nil {
		return t.Errorf(tool.ExitError, "invalid --%s request: %v", nonce.ToolOption, err)
	}
	ctx, cancel := context.WithTimeout(ctx, request.Timeout())
	defer cancel()
	if err := json.NewEncoder(t.Stdout).Encode(askWitness(ctx, t, request)); err != nil {
		return t.Errorf(exitInternal, "%v", err)
	}
	return tool.ExitOK
}

// askWitness sends a request to the qnetd server that this node's daemon uses.
func askWitness(ctx context.Context, t *tool.Invocation, request nonce.Request) nonce.Reply {
	state, err := t.LocalState(ctx)
	switch {
	case err != nil:
		return nonce.Failure(nonce.Unreachable, "gpcsd does not respond: "+err.Error())
	case !state.Running:
		return nonce.Failure(nonce.Unreachable, "cluster services are not running on this node")
	case state.Device != nil:
		return conn.SendNonce(ctx, machine.Or(t.Machine), t.Root, qdevice.StatusFromAPI(state.Device), request)
	}
	// The agent gives up its nonce if there is no witness. A stopped client must not have that effect.
	var cluster *conf.Corosync
	text, err := os.ReadFile(t.Root.CorosyncConf())
	if err == nil {
		cluster, err = conf.ParseCorosync(text)
	}
	switch {
	case err != nil:
		return nonce.Failure(nonce.Unreachable, "read corosync.conf: "+err.Error())
	case cluster.Device() != nil:
		return nonce.Failure(nonce.Unreachable, "the quorum device client is not running on this node")
	}
	return nonce.Failure(nonce.NoWitness, "the cluster has no quorum device")
}
