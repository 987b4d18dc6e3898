package clienttest

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptrace"
	"net/url"
	"sync/atomic"
	"time"

	"gpcs/internal/base/endpoint"
	"gpcs/internal/base/machine"
	"gpcs/internal/base/printable"
	"gpcs/internal/status/service"
)

// connectTimeout limits the connection to a redirect's port, which a firewall may close if a load balancer serves HTTPS.
const connectTimeout = timeout / 2

// reach says how far an attempt got. See the fields of api.ClientTest with the same names.
type reach struct {
	site, untested string
	name           string // the namedSite of the request, if any
}

// namedSite is a site in the configuration of a web server. Its failure counts only if it has passed before.
type namedSite struct {
	name      string
	hasPassed bool
}

// visitSite is the automatic test of a web server. It follows a redirect to HTTPS, but connects only to the host of the target.
// hostName is the site that the request names, or "". knownSite is a site that has responded on that host before, or "".
// It must keep responding while the redirect leads to it.
func visitSite(ctx context.Context, m machine.Network, t service.Test, hostName, knownSite string) (reach, error) {
	isDropped := func(err error) bool { return t.MayDropRequests && errors.Is(err, io.EOF) }
	home, _ := url.Parse(t.Target) // service.Tests has accepted it
	var plain reach
	if hostName != "" {
		plain.site = "http://" + hostName + home.Path
	}
	redirect, err := endpoint.Get(ctx, m, endpoint.Request{URL: t.Target, Name: hostName})
	switch {
	case isDropped(err):
		return reach{untested: "nginx closes the connection without a response, as it does for 'return 444'"}, nil
	case err != nil, redirect == nil:
		return plain, unlessClientError(err)
	case redirect.Scheme != "https", redirect.Path != home.Path && redirect.Path != "":
		return plain, nil // the site itself has sent it, for example to a login page
	}
	site := url.URL{Scheme: redirect.Scheme, Host: redirect.Host, Path: home.Path}
	isConnected, err := getIfConnected(ctx, m, endpoint.Request{URL: site.String(), Host: home.Hostname()})
	name := printable.Line(site.String())
	switch {
	case isDropped(err), !isConnected && name != knownSite:
		return reach{untested: "it redirects to " + name + ", which this address does not serve to the test"}, nil
	case errors.Is(err, context.Canceled):
		return reach{site: name}, fmt.Errorf("no connection within %v", connectTimeout)
	}
	return reach{site: name}, unlessClientError(err)
}

// getIfConnected is like endpoint.Get, and also reports whether the TLS handshake has succeeded within connectTimeout.
func getIfConnected(ctx context.Context, m machine.Network, r endpoint.Request) (bool, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	timer := time.AfterFunc(connectTimeout, cancel)
	defer timer.Stop()
	var isConnected atomic.Bool
	trace := &httptrace.ClientTrace{GotConn: func(httptrace.GotConnInfo) { isConnected.Store(timer.Stop()) }}
	_, err := endpoint.Get(httptrace.WithClientTrace(ctx, trace), m, r)
	return isConnected.Load(), err
}

// unlessClientError returns nil for a status that blames the request. The request is a guess, and the server has responded.
func unlessClientError(err error) error {
	if status, ok := errors.AsType[endpoint.StatusError](err); ok && status < http.StatusInternalServerError {
		return nil
	}
	return err
}
