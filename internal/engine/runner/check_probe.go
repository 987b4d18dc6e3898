package runner

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"os"
	"time"

	"gpcs/internal/agent/builtin"
	"gpcs/internal/agent/catalog"
	"gpcs/internal/base/machine"
	"gpcs/internal/cib"
	"gpcs/internal/cib/graph"
	"gpcs/internal/cib/ophistory"
)

// maxCheckResponse limits how much of an HTTP response's header and body a check reads, in bytes.
const maxCheckResponse = 64 << 10

// checkProbe runs a check once, and returns why the run failed. The error may be logged, so it contains neither the URL
// nor the command line nor their output.
type checkProbe func(context.Context) error

func (r *Runner) newProbe(rsc string, cfg builtin.Check) checkProbe {
	switch {
	case cfg.URL != "":
		return withTimeout(cfg.Timeout, httpProbe(r.opts.Machine, cfg))
	case cfg.TCP != "":
		return withTimeout(cfg.Timeout, tcpProbe(r.opts.Machine, cfg.TCP))
	}
	return func(ctx context.Context) error { return r.runCheckCommand(ctx, rsc, cfg) }
}

// withTimeout adds a timeout to a probe. Unlike the deadline of a context, the timeout is extended if gpcsd was stalled.
func withTimeout(timeout time.Duration, probe checkProbe) checkProbe {
	return func(ctx context.Context) error {
		ctx, cancel := context.WithCancel(ctx)
		defer cancel()
		var err error
		done := make(chan ophistory.Outcome, 1)
		go func() {
			err = probe(ctx)
			done <- ophistory.Outcome{}
		}()
		if _, finished := supervise(ctx, command{timeout: timeout}, done, func() {}); !finished {
			return fmt.Errorf("no response within %v", timeout)
		}
		return err
	}
}

func tcpProbe(m machine.Network, address string) checkProbe {
	return func(ctx context.Context) error {
		conn, err := m.Dial(ctx, &net.Dialer{}, "tcp", address)
		if err == nil {
			_ = conn.Close() // the server has accepted the connection
		}
		return err
	}
}

// httpProbe returns a probe that opens a new connection for each run, because a server that accepts no connections may
// still serve an old one.
func httpProbe(m machine.Network, cfg builtin.Check) checkProbe {
	tlsConfig := &tls.Config{InsecureSkipVerify: !cfg.VerifyTLS}
	return func(ctx context.Context) error {
		// A Transport lets a connection attempt outlive its request. With a server that hangs, attempts would pile up.
		dial := func(_ context.Context, network, address string) (net.Conn, error) {
			conn, err := m.Dial(ctx, &net.Dialer{}, network, address)
			if err == nil {
				context.AfterFunc(ctx, func() { _ = conn.Close() })
			}
			return conn, err
		}
		client := http.Client{
			Transport: &http.Transport{DialContext: dial, TLSClientConfig: tlsConfig, DisableKeepAlives: true,
				DisableCompression: true, MaxResponseHeaderBytes: maxCheckResponse},
			CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
		}
		err := getStatus(ctx, &client, cfg.URL)
		if withURL := (*url.Error)(nil); errors.As(err, &withURL) {
			return withURL.Err
		}
		return err
	}
}

func getStatus(ctx context.Context, client *http.Client, target string) error {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, target, nil)
	if err != nil {
		return err
	}
	request.Header.Set("User-Agent", "gpcs-check")
	response, err := client.Do(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	if response.StatusCode < http.StatusOK || response.StatusCode >= http.StatusBadRequest {
		return fmt.Errorf("HTTP status %d", response.StatusCode)
	}
	_, err = io.Copy(io.Discard, io.LimitReader(response.Body, maxCheckResponse))
	return err
}

// checkCommandAction is the action name in the process file of a check's command.
const checkCommandAction = "run"

// checkCommandID returns the resource ID under which a check's commands run. They have their own process file and
// cgroup, so that the resource's actions do not wait for them. No resource can have this ID.
func checkCommandID(rsc string) string { return rsc + "@check" }

// runCheckCommand runs the command of a check like an agent. It does not start the command while an earlier one is
// running, which may have outlived its daemon or SIGKILL. It first kills the processes that earlier runs left behind.
// Programs such as su and timeout leave the command's process group, so they would pile up while a service hangs.
func (r *Runner) runCheckCommand(ctx context.Context, rsc string, cfg builtin.Check) error {
	id := checkCommandID(rsc)
	if _, proceed := r.awaitOrphan(ctx, Request{Rsc: graph.Resource{ID: id}}); !proceed {
		return errors.New("the previous command cannot be killed")
	}
	if _, err := r.cgroups.killAll(id); err != nil {
		return fmt.Errorf("kill the processes of the previous command: %w", err)
	}
	// The end of the context would leave the command running, so it aborts the command instead.
	out := r.run(context.WithoutCancel(ctx), command{rsc: id, action: checkCommandAction, path: "/bin/sh",
		args: []string{"-c", cfg.Command}, env: catalog.Environment("pacemaker-execd"), timeout: cfg.Timeout,
		abort: ctx.Done(), silent: true})
	switch {
	case out.Status == cib.ExecTimeout:
		return fmt.Errorf("the command did not exit within %v", cfg.Timeout)
	case out.Status != cib.ExecDone:
		return errors.New(out.Reason)
	case out.RC != 0:
		return fmt.Errorf("the command exited with status %d", out.RC)
	}
	return nil
}

// cleanUpCheckCommands removes the processes and the output that the commands of a check have left behind.
func (r *Runner) cleanUpCheckCommands(rsc string) error {
	id := checkCommandID(rsc)
	r.killAgent(id)
	_, err := r.cgroups.killAll(id)
	r.cgroups.remove(id)
	for _, suffix := range []string{".out", ".err"} {
		_ = os.Remove(r.outputBase(id, checkCommandAction) + suffix) // release 0.3 wrote these files
	}
	return err
}
