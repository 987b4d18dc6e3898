package client

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"net/http"
	"os"
	"strings"
	"syscall"
	"time"
)

// Layer identifies the stage at which a request failed.
type Layer int

// The layers, from lowest to highest.
const (
	LayerName       Layer = iota // the host name cannot be resolved
	LayerRoute                   // there is no route to the address
	LayerPort                    // the port is closed
	LayerTimeout                 // the request timed out
	LayerTLS                     // the port does not speak TLS, or the connection broke
	LayerPin                     // the certificate differs from the one pinned by "host auth"
	LayerToken                   // the token is not accepted
	LayerPermission              // the user lacks the permission
	LayerRequest                 // the daemon rejected the request or failed to run it
)

// Failure is the error for a failed request.
type Failure struct {
	Node   string
	Layer  Layer
	Reason string // one line that gives the problem and the remedy
	Status int    // the HTTP status; 0 if there was no response
	Body   string // the response body, for LayerRequest
	Code   string // the api.Error code; empty for pcsd endpoints
	Cause  string // the cause of a failed fencing; see api.Error
	Err    error

	sent bool // the connection was established, so the request may have arrived
}

// Error formats the failure as pcs's library commands do.
func (f *Failure) Error() string {
	if f.interrupted() {
		return f.Node + ": " + f.Reason
	}
	switch f.Layer {
	case LayerToken:
		return fmt.Sprintf("Unable to authenticate to %s (HTTP error: 401), try running 'pcs host auth %s'", f.Node, f.Node)
	case LayerPermission:
		return fmt.Sprintf("%s: Permission denied (HTTP error: 403)%s", f.Node, f.denialReason())
	case LayerTimeout:
		return fmt.Sprintf("%s: Connection timeout (%s)", f.Node, f.Reason)
	case LayerRequest:
		return fmt.Sprintf("%s: %s", f.Node, f.Reason)
	}
	return fmt.Sprintf("Unable to connect to %s (%s)", f.Node, f.Reason)
}

// Legacy formats the failure like pcs's older commands, such as cluster start, stop, enable and sync. These commands
// print the node name before the message.
func (f *Failure) Legacy() string {
	if f.interrupted() {
		return f.Reason
	}
	switch f.Layer {
	case LayerToken:
		return fmt.Sprintf("Unable to authenticate to %s - (HTTP error: 401), try running 'pcs host auth %s'", f.Node, f.Node)
	case LayerPermission:
		return fmt.Sprintf("%s: Permission denied - (HTTP error: 403)%s", f.Node, f.denialReason())
	case LayerRequest:
		if f.Reason == "" {
			return fmt.Sprintf("Error connecting to %s - (HTTP error: %d)", f.Node, f.Status)
		}
		return fmt.Sprintf("Error connecting to %s - (HTTP error: %d): %s", f.Node, f.Status, f.Reason)
	}
	return fmt.Sprintf("Unable to connect to %s, check if pcsd is running there or try setting higher timeout with "+
		"--request-timeout option (%s)", f.Node, f.Reason)
}

// interrupted reports whether the caller cancelled the request. A cancellation does not indicate a node or network
// failure.
func (f *Failure) interrupted() bool { return errors.Is(f.Err, context.Canceled) }

// interruptedReason is the Reason of a request that the caller cancelled.
const interruptedReason = "interrupted before a response arrived; the node may still complete the request"

// denialReason returns ": " and the explanation that follows "Permission denied" in a /remote response, if there is one.
func (f *Failure) denialReason() string {
	if reason, ok := strings.CutPrefix(f.Body, "Permission denied\n"); ok && reason != "" {
		return ": " + firstLine(reason)
	}
	return ""
}

// Unwrap returns the cause.
func (f *Failure) Unwrap() error { return f.Err }

// errPin is returned by the TLS handshake if the certificate does not match the pin.
var errPin = errors.New("certificate does not match the pinned certificate")

// firewallHint returns advice for a node whose firewall may be blocking the connection. The command needs a zone,
// because the default zone may face a public network. It avoids a reload, which discards runtime rules and bindings.
func firewallHint(node string) string {
	return "If " + node + " uses firewalld, run 'firewall-cmd --zone=ZONE --add-service=high-availability' there, and again " +
		"with --permanent. ZONE is the zone that 'firewall-cmd --get-active-zones' lists for the cluster's network or " +
		"interface, or else the default zone. If it uses ufw, run 'ufw allow high-availability' there"
}

// diagnose converts a network or TLS error to a Failure that explains the likely cause.
func diagnose(node, addr string, port int, timeout time.Duration, err error) *Failure {
	f := &Failure{Node: node, Err: err}
	set := func(l Layer, format string, args ...any) *Failure {
		f.Layer, f.Reason = l, fmt.Sprintf(format, args...)
		return f
	}
	where := fmt.Sprintf("%s port %d", addr, port)
	var dns *net.DNSError
	var record tls.RecordHeaderError
	var op *net.OpError
	switch {
	case errors.Is(err, errPin):
		return set(LayerPin, "the certificate of %s is not the one that was saved by 'pcs host auth': either the node was "+
			"re-installed, or the connection is being intercepted (man in the middle). Nothing was sent. If the node was "+
			"re-installed, run 'pcs host auth %s' again", node, node)
	case errors.As(err, &dns):
		return set(LayerName, "Could not resolve host: %s", addr)
	case errors.Is(err, syscall.ECONNREFUSED):
		return set(LayerPort, "connection to %s refused: nothing is listening on that port; on %s run 'systemctl start gpcsd'", where, node)
	case errors.Is(err, syscall.EHOSTUNREACH), errors.Is(err, syscall.ENETUNREACH):
		return set(LayerRoute, "no route to %s: check that %s is powered on and on the same network, and that its firewall "+
			"allows cluster traffic. %s", addr, node, firewallHint(node))
	case isTimeout(err) && errors.As(err, &op) && op.Op == "dial":
		return set(LayerTimeout, "Operation timed out: no response from %s; the node is down, the network has failed, or a "+
			"firewall is dropping packets. %s", where, firewallHint(node))
	case isTimeout(err):
		f.sent = true
		return set(LayerTimeout, "Operation timed out after %d s: %s accepted the connection but did not respond",
			int(timeout.Seconds()), where)
	case errors.As(err, &op) && op.Op == "remote error" && op.Err.Error() == "tls: internal error":
		// gpcsd rejects the TLS handshake with this error while its management API is stopped.
		return set(LayerPort, "connection to %s refused: the management API is stopped; on %s run 'systemctl start pcsd'", where, node)
	case errors.As(err, &record):
		return set(LayerTLS, "TLS failed: the server at %s is neither gpcsd nor pcsd", where)
	case errors.Is(err, context.Canceled):
		f.sent = true
		return set(LayerTimeout, interruptedReason)
	}
	f.sent = true
	return set(LayerTLS, "the connection to %s was broken: %v", where, err)
}

func isTimeout(err error) bool {
	var t net.Error
	return errors.Is(err, context.DeadlineExceeded) || errors.As(err, &t) && t.Timeout()
}

// diagnoseLocal is like diagnose, but for the local socket.
func diagnoseLocal(socket string, timeout time.Duration, err error) *Failure {
	f := &Failure{Node: "localhost", Layer: LayerPort, Err: err}
	switch {
	case IsDaemonAbsent(err):
		f.Reason = "gpcsd is not running on this node: run 'systemctl start gpcsd'"
	case errors.Is(err, os.ErrPermission):
		f.Reason = "permission denied for " + socket + ": run the command as root"
	case f.interrupted():
		f.sent, f.Reason = true, interruptedReason
	case isTimeout(err):
		f.sent = true
		f.Layer, f.Reason = LayerTimeout, fmt.Sprintf("gpcsd on this node did not respond within %d s", int(timeout.Seconds()))
	default:
		f.sent = true
		f.Reason = fmt.Sprintf("the connection to gpcsd on this node was broken: %v", err)
	}
	return f
}

// httpFailure converts a response with an HTTP error status to a Failure.
func httpFailure(node string, status int, body string) *Failure {
	f := &Failure{Node: node, Layer: LayerRequest, Status: status, Body: body, Reason: firstLine(body)}
	switch status {
	case http.StatusUnauthorized:
		f.Layer = LayerToken
	case http.StatusForbidden:
		f.Layer = LayerPermission
	case http.StatusNotFound:
		f.Reason = "Unsupported command (HTTP error: 404), try upgrading pcsd"
	}
	return f
}

// Sent reports whether the request may have reached the daemon. That is the case if the daemon responded with an error,
// or if the connection was established but no response arrived.
func (f *Failure) Sent() bool { return f.Status != 0 || f.sent }

// MayHaveRun reports whether the daemon may have run a request for which no response arrived.
func MayHaveRun(err error) bool {
	var f *Failure
	return errors.As(err, &f) && f.Status == 0 && f.sent
}

// Legacy reformats err with Failure.Legacy if it is a Failure. It returns other errors unchanged.
func Legacy(err error) error {
	var f *Failure
	if errors.As(err, &f) {
		return errors.New(f.Legacy())
	}
	return err
}

// Reason returns the reason why a request failed, without the node's name.
func Reason(err error) string {
	var f *Failure
	if errors.As(err, &f) {
		return f.Reason
	}
	return err.Error()
}
