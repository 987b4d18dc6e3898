// Command gpcs is the gpcs command-line client. It is also installed as pcs, as the Pacemaker and Corosync tools, and
// as the built-in OCF agents. It selects its behaviour by argv[0].
package main

import (
	"context"
	"os"
	"os/signal"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"gpcs/internal/admin/files/runner"
	"gpcs/internal/admin/files/worker"
	"gpcs/internal/admin/rollout"
	"gpcs/internal/agent/ocf"
	"gpcs/internal/agent/postgresql/actions"
	"gpcs/internal/base/launch"
	"gpcs/internal/base/paths"
	"gpcs/internal/cib/rule"
	"gpcs/internal/cli"
	"gpcs/internal/cli/console"
	"gpcs/internal/cli/tools"
	"gpcs/internal/sandbox"
)

func main() {
	if status, ok := sandbox.Child(os.Args[1:]); ok {
		os.Exit(status)
	}
	launch.WithoutLauncher()
	rule.SetZone(time.Local)
	ctx, stop := signalContext(os.Args[1:])
	defer stop()
	if typ, ok := ocf.TypeFromPath(os.Args[0]); ok {
		os.Exit(ocf.Main(ctx, ocf.Call{Type: typ, Root: paths.FromEnv(), Stdout: os.Stdout, Stderr: os.Stderr}, os.Args[1:], runToolForAgent))
	}
	if actions.IsProgram(os.Args[0]) && len(os.Args) > 1 {
		os.Exit(actions.Call{Program: os.Args[0], Action: os.Args[1], Getenv: os.Getenv, Root: paths.FromEnv(),
			Stdout: os.Stdout, Stderr: os.Stderr, Tool: runToolForAgent, FeatureLevel: clusterFeatureLevel}.Run(ctx))
	}
	if len(os.Args) == 2 && os.Args[1] == runner.WorkerFlag {
		os.Exit(worker.Main(ctx, paths.FromEnv(), os.Stdin, os.Stdout, os.Stderr))
	}
	env := console.Env{Stdin: os.Stdin, Stdout: os.Stdout, Stderr: os.Stderr, Root: paths.FromEnv(), BeforeRollout: surviveBrokenPipes}
	_, isTool := tools.Tools()[filepath.Base(os.Args[0])]
	if !isTool && len(os.Args) > 1 && os.Args[1] == "sandbox" { // the sandbox passes its arguments and streams on unchanged
		os.Exit(cli.Main(ctx, env, os.Args[1:]))
	}
	maskProcessArgs()
	env = escapeOutput(env, isTool)
	if status, ok := cli.RunTool(ctx, env, filepath.Base(os.Args[0]), os.Args[1:]); ok {
		os.Exit(status)
	}
	if filepath.Base(os.Args[0]) == "gpcs" || console.IsTerminal(os.Stderr) {
		os.Exit(cli.MainWithSuggestions(ctx, env, os.Args[1:]))
	}
	os.Exit(cli.Main(ctx, env, os.Args[1:]))
}

// runToolForAgent runs a Pacemaker tool in this process for a built-in agent. It returns the tool's standard output and
// exit status.
func runToolForAgent(ctx context.Context, name string, args ...string) (string, int) {
	var out strings.Builder
	env := console.Env{Stdin: strings.NewReader(""), Stdout: &out, Stderr: os.Stderr, Root: paths.FromEnv()}
	status, _ := cli.RunTool(ctx, env, name, args)
	return out.String(), status
}

// clusterFeatureLevel returns the feature level that all members use, or 0 if the daemon does not report it.
func clusterFeatureLevel(ctx context.Context) int {
	call := console.Call{Env: console.Env{Stderr: os.Stderr, Root: paths.FromEnv()}, CommandLine: &console.CommandLine{}}
	state, _ := call.LocalState(ctx) // an error leaves it zero
	return state.View.Level
}

// surviveBrokenPipes keeps a message to a lost SSH connection from ending the process, which could leave nodes partly configured.
func surviveBrokenPipes() { signal.Notify(make(chan os.Signal, 1), syscall.SIGPIPE) }

// exitGracePeriod is how long a command may take to exit by itself after a signal.
const exitGracePeriod = time.Second

// signalContext returns a context that is canceled by the first SIGINT, SIGTERM or SIGHUP. SIGHUP stays ignored under
// nohup.
//
// CPU-bound code does not check the context, so the process is forced to exit after exitGracePeriod or at a second
// signal. The exit status is then 128 plus the signal number, as a shell reports it. If a rollout is in progress on
// other nodes, the forced exit waits for it, unless a second signal arrives.
//
// The sandbox command is never forced to exit. It needs time to shut nodes down, and a shell on a sandbox node must
// survive the Ctrl-C that both processes receive.
func signalContext(args []string) (ctx context.Context, stop func()) {
	if len(args) > 0 && args[0] == "sandbox" {
		return signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	}
	ctx, cancel := context.WithCancel(context.Background())
	signals := make(chan os.Signal, 2)
	signal.Notify(signals, os.Interrupt, syscall.SIGTERM)
	if !signal.Ignored(syscall.SIGHUP) {
		hangups := make(chan os.Signal, 1)
		signal.Notify(hangups, syscall.SIGHUP)
		go func() { // a closed terminal sends two, of which the second must not skip a rollback
			select {
			case first := <-hangups:
				signals <- first
			case <-ctx.Done():
			}
		}()
	}
	go func() {
		select {
		case <-ctx.Done():
			return
		case first := <-signals:
			cancel()
			last := first
			select {
			case last = <-signals:
			case <-time.After(exitGracePeriod):
				select { // do not leave nodes partly configured
				case last = <-signals:
				case <-rollout.Drain():
					time.Sleep(exitGracePeriod) // let the command print its final messages
				}
			}
			if number, ok := last.(syscall.Signal); ok {
				os.Exit(128 + int(number))
			}
		}
	}()
	return ctx, cancel
}
