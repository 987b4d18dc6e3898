// Package endpoint tests once whether a server responds. Its errors never quote a URL, which may contain a password.
package endpoint

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"

	"gpcs/internal/base/machine"
)

// maxResponse limits how much of an HTTP response's header and body is read, in bytes.
const maxResponse = 64 << 10

// StatusError is an HTTP status outside the range from 200 to 399.
type StatusError int

func (e StatusError) Error() string { return fmt.Sprintf("HTTP status %d", int(e)) }

// Connect opens and closes a TCP connection.
func Connect(ctx context.Context, m machine.Network, address string) error {
	conn, err := m.Dial(ctx, &net.Dialer{}, "tcp", address)
	if err == nil {
		_ = conn.Close() // the server has accepted the connection
	}
	return err
}

// AwaitClose opens a TCP connection, closes its own half without sending anything, and waits until the server closes the other half.
// Unlike Connect, it notices a server that hangs, for which the kernel still accepts connections.
func AwaitClose(ctx context.Context, m machine.Network, address string) error {
	conn, err := m.Dial(ctx, &net.Dialer{}, "tcp", address)
	if err != nil {
		return err
	}
	defer conn.Close()
	defer context.AfterFunc(ctx, func() { _ = conn.Close() })()
	half, canClose := conn.(interface{ CloseWrite() error })
	if !canClose {
		return errors.ErrUnsupported
	}
	if err := half.CloseWrite(); err != nil {
		return err
	}
	_, err = io.Copy(io.Discard, io.LimitReader(conn, maxResponse))
	return err
}

// Request describes an HTTP request.
type Request struct {
	URL         string
	VerifiesTLS bool
	// Host, if set, is the host to connect to. The request still names the host of URL.
	Host string
	// Name, if set, replaces the host of URL in the header Host.
	Name string
}

// Get sends a request without a proxy. It returns the target of a redirect instead of following it, or else nil. It opens a new
// connection, because a server that accepts no connections may still serve an old one.
func Get(ctx context.Context, m machine.Network, r Request) (redirect *url.URL, err error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	// A Transport lets a connection attempt outlive its request. With a server that hangs, attempts would pile up.
	dial := func(_ context.Context, network, address string) (net.Conn, error) {
		if _, port, err := net.SplitHostPort(address); err == nil && r.Host != "" {
			address = net.JoinHostPort(r.Host, port)
		}
		conn, err := m.Dial(ctx, &net.Dialer{}, network, address)
		if err == nil {
			context.AfterFunc(ctx, func() { _ = conn.Close() })
		}
		return conn, err
	}
	client := http.Client{
		Transport: &http.Transport{DialContext: dial, TLSClientConfig: &tls.Config{InsecureSkipVerify: !r.VerifiesTLS},
			DisableKeepAlives: true, DisableCompression: true, MaxResponseHeaderBytes: maxResponse},
		CheckRedirect: func(next *http.Request, _ []*http.Request) error {
			redirect = next.URL
			return http.ErrUseLastResponse
		},
	}
	err = getStatus(ctx, &client, r)
	if withURL, ok := errors.AsType[*url.Error](err); ok {
		return nil, withURL.Err
	}
	return redirect, err
}

func getStatus(ctx context.Context, client *http.Client, r Request) error {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, r.URL, nil)
	if err != nil {
		return err
	}
	request.Host = cmp.Or(r.Name, request.Host)
	request.Header.Set("User-Agent", "gpcs-check")
	response, err := client.Do(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	if response.StatusCode < http.StatusOK || response.StatusCode >= http.StatusBadRequest {
		return StatusError(response.StatusCode)
	}
	_, err = io.Copy(io.Discard, io.LimitReader(response.Body, maxResponse))
	return err
}
