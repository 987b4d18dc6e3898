package cli

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/rogpeppe/go-internal/testscript"

	"gpcs/internal/api"
	"gpcs/internal/base/paths"
	"gpcs/internal/cli/console"
	"gpcs/internal/daemon"
	"gpcs/internal/history"
	"gpcs/test/testutil/testnode"
)

// TestLive runs scripts against a real daemon, in a cluster that consists of the node "alone". The daemon runs in the
// test process and needs no privileges. It has the agents in testdata/live/agents. The scripts can use this command:
//
//	capture NAME REGEXP   set $NAME to the first group of the last match in the previous command's standard output
func TestLive(t *testing.T) {
	testscript.Run(t, testscript.Params{
		Dir: "testdata/live",
		Cmds: map[string]func(*testscript.TestScript, bool, []string){
			"capture": func(ts *testscript.TestScript, _ bool, args []string) {
				matches := regexp.MustCompile("(?m)"+args[1]).FindAllStringSubmatch(ts.ReadFile("stdout"), -1)
				if len(matches) == 0 {
					ts.Fatalf("no match for %q in the standard output", args[1])
				}
				ts.Setenv(args[0], matches[len(matches)-1][1])
			},
		},
		Setup: func(env *testscript.Env) error {
			env.Setenv(paths.Env, env.WorkDir)
			env.Setenv("TZ", "UTC")
			stop, err := startLiveNode(paths.Root(env.WorkDir))
			if err == nil {
				env.Defer(func() { stop(t) })
			}
			return err
		},
	})
}

const liveCorosyncConf = `totem {
    version: 2
    cluster_name: lab
    transport: knet
    interface {
        linknumber: 0
        mcastport: %d
    }
}
nodelist {
    node {
        ring0_addr: 127.0.0.1
        name: alone
        nodeid: 1
    }
}
quorum {
    provider: corosync_votequorum
}
`

// writeLiveNodeFiles installs the accounts, the configuration and the agents of the node.
func writeLiveNodeFiles(root paths.Root, linkPort int) error {
	resourceAgent, resourceErr := os.ReadFile("testdata/live/agents/File")
	fenceAgent, fenceErr := os.ReadFile("testdata/live/agents/fence_test")
	err := errors.Join(resourceErr, fenceErr, (&testnode.Node{Root: root}).Prepare())
	for name, content := range map[string][]byte{
		root.CorosyncConf():    fmt.Appendf(nil, liveCorosyncConf, linkPort),
		root.CorosyncAuthkey(): []byte(strings.Repeat("k", 256)),
		filepath.Join(root.OCFRoot(), "resource.d/test/File"): resourceAgent,
		root.Join("/usr/sbin/fence_test"):                     fenceAgent,
	} {
		err = errors.Join(err, os.MkdirAll(filepath.Dir(name), 0o755), os.WriteFile(name, content, 0o700))
	}
	return err
}

// freePorts returns a TCP port and a UDP port that are unused on the loopback address.
func freePorts() (tcp, udp int, err error) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return 0, 0, err
	}
	defer listener.Close()
	conn, err := net.ListenPacket("udp", "127.0.0.1:0")
	if err != nil {
		return 0, 0, err
	}
	defer conn.Close()
	return listener.Addr().(*net.TCPAddr).Port, conn.LocalAddr().(*net.UDPAddr).Port, nil
}

// startLiveNode starts a daemon and its cluster services, and waits until the cluster is idle.
func startLiveNode(root paths.Root) (stop func(*testing.T), err error) {
	port, linkPort, err := freePorts()
	if err == nil {
		err = writeLiveNodeFiles(root, linkPort)
	}
	if err != nil {
		return nil, err
	}
	ready, ended := make(chan struct{}), make(chan error, 1)
	d, err := daemon.New(daemon.Options{Root: root, Log: slog.New(slog.DiscardHandler), Host: "alone", Address: "127.0.0.1",
		Port: port, History: history.DefaultLimit, NoCgroups: true, Ready: func() { close(ready) }})
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithCancel(context.Background())
	go func() { ended <- d.Run(ctx) }()
	select {
	case <-ready:
	case err := <-ended:
		cancel()
		return nil, err
	}
	if err := errors.Join(d.Do(ctx, api.ClusterCommand{Do: "start"}), d.Idle(ctx)); err != nil {
		cancel()
		return nil, errors.Join(err, <-ended)
	}
	return func(t *testing.T) {
		cancel()
		if err := <-ended; err != nil {
			t.Errorf("Run() = %v, want nil", err)
		}
	}, nil
}

func TestHistoryFollow_PrintsBacklogThenNewEvents(t *testing.T) {
	for _, format := range []string{"text", "json"} {
		t.Run(format, func(t *testing.T) {
			dir, err := os.MkdirTemp("", "gpcsd") // keeps the socket path within its length limit
			if err != nil {
				t.Fatal(err)
			}
			defer os.RemoveAll(dir)
			stop, err := startLiveNode(paths.Root(dir))
			if err != nil {
				t.Fatal(err)
			}
			defer stop(t)
			run := func(ctx context.Context, out io.Writer, line string) {
				var errs strings.Builder
				env := console.Env{Root: paths.Root(dir), Stdin: strings.NewReader(""), Stdout: out, Stderr: &errs}
				if status := Main(ctx, env, strings.Fields(line)); status != 0 && ctx.Err() == nil {
					t.Errorf("pcs %s = status %d, %q; want 0", line, status, errs.String())
				}
			}
			run(t.Context(), io.Discard, "property set batch-limit=11")

			ctx, cancel := context.WithTimeout(t.Context(), followTimeout)
			output, input := io.Pipe()
			go func() {
				run(ctx, input, "history --follow --since=1h --kind=change --output-format="+format)
				input.Close()
			}()
			lines := bufio.NewScanner(output)
			await := func(text string) {
				for lines.Scan() {
					if strings.HasPrefix(lines.Text(), "{") != (format == "json") {
						t.Errorf("got the line %q, want %s", lines.Text(), format)
					}
					if strings.Contains(lines.Text(), text) {
						return
					}
				}
				t.Errorf("the output ended without %q", text)
			}
			await("batch-limit=11")
			run(t.Context(), io.Discard, "property set batch-limit=12")
			await("batch-limit=12")
			cancel()
			for lines.Scan() {
				if strings.Contains(lines.Text(), "set batch-limit=1") {
					t.Errorf("the event was printed twice: %q", lines.Text())
				}
			}
		})
	}
}

// followTimeout limits the wait for events. It is not an expected duration.
const followTimeout = 30 * time.Second
