package conn

import (
	"cmp"
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"time"

	"gpcs/internal/base/machine"
	"gpcs/internal/base/paths"
	"gpcs/internal/cib/nonce"
	"gpcs/internal/cluster/qdevice"
	"gpcs/internal/cluster/qnetd/wire"
)

// readConnectTimeout limits how long a read delays the agent's monitor if the server has failed, and the quorum device
// client has not noticed that yet.
const readConnectTimeout = time.Second

// SendNonce sends a request about a database's nonce to the qnetd server of a quorum device client. It opens a
// connection of its own, so that it cannot delay a vote or a heartbeat; see wire.NonceConnection.
func SendNonce(ctx context.Context, m machine.Network, root paths.Root, device qdevice.Status,
	r nonce.Request) nonce.Reply {
	// The address needs no name server, which may have failed together with the other node.
	dial := qdevice.Dial{Host: cmp.Or(device.Address, device.Config.Host), IPVersion: device.Config.IPVersion}
	if r.Op == nonce.Read {
		dial.Timeout = readConnectTimeout
	}
	switch {
	case device.Config.TLS == wire.TLSUnsupported:
		return nonce.Failure(nonce.Unsupported, "the quorum device has the option tls=off")
	case r.Op == nonce.Read && device.State != qdevice.Connected:
		return nonce.Failure(nonce.Unreachable, "this node is not connected to the witness")
	}
	ctx, cancel := context.WithTimeout(ctx, r.Timeout())
	defer cancel()
	plain, err := connect(ctx, m, dial)
	if err != nil {
		return unreachable(ctx, err)
	}
	defer plain.Close()
	defer context.AfterFunc(ctx, func() { _ = plain.Close() })()

	offer, err := requestNonceConnection(plain, device.Config.Cluster)
	if err != nil {
		return unreachable(ctx, err)
	}
	if !offer.Has(wire.NonceConnection) {
		return nonce.Failure(nonce.Unsupported, whyUnsupported(offer))
	}
	config, err := loadTLSConfig(ctx, root)
	if err != nil {
		return unreachable(ctx, err)
	}
	reply, err := exchangeNonce(tls.Client(plain, config), r)
	if err != nil {
		return unreachable(ctx, err)
	}
	return reply
}

func unreachable(ctx context.Context, err error) nonce.Reply {
	switch {
	case ctx.Err() != nil:
		return nonce.Failure(nonce.Unreachable, "the witness does not respond")
	case errors.Is(err, io.EOF), errors.Is(err, io.ErrUnexpectedEOF):
		return nonce.Failure(nonce.Unreachable, "the witness has closed the connection")
	}
	return nonce.Failure(nonce.Unreachable, stableError(err).Error())
}

// requestNonceConnection sends Preinit, and returns the server's PreinitReply.
func requestNonceConnection(plain net.Conn, cluster string) (*wire.Message, error) {
	preinit := wire.New(wire.Preinit, 1).Add(wire.ClusterName, []byte(cluster)).Add(wire.NonceConnection, nil)
	if _, err := plain.Write(preinit.Bytes()); err != nil {
		return nil, err
	}
	reply, err := wire.Read(plain)
	if err == nil && reply.Type != wire.PreinitReply {
		return nil, errors.New("the witness does not respond as a qnetd server")
	}
	return reply, err
}

// whyUnsupported explains a PreinitReply that does not offer a nonce connection.
func whyUnsupported(offer *wire.Message) string {
	switch {
	case wire.TLS(offer.Number(wire.TLSSupported)) == wire.TLSUnsupported:
		return "the qnetd server runs without TLS"
	case offer.Number(wire.NeedCertificate) == 0:
		return "the qnetd server does not require client certificates"
	}
	return "the witness runs corosync-qnetd, or a gpcs release before 0.6"
}

// exchangeNonce sends the request as often as the server asks for it, and returns the reply.
func exchangeNonce(secured net.Conn, r nonce.Request) (nonce.Reply, error) {
	requests, replies := json.NewEncoder(secured), json.NewDecoder(io.LimitReader(secured, wire.MaxNonceBytes))
	for {
		if err := requests.Encode(r); err != nil {
			return nonce.Reply{}, err
		}
		var reply *nonce.Reply
		switch err := replies.Decode(&reply); {
		case err != nil:
			return nonce.Reply{}, err
		case reply == nil:
		case !reply.Fits(r):
			return nonce.Reply{}, fmt.Errorf("the witness has sent an invalid reply with the outcome %.20q", reply.Outcome)
		default:
			return *reply, nil
		}
	}
}
