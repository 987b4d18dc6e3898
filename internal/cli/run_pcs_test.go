package cli

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"slices"
	"strings"
	"testing"

	"gpcs/internal/api"
	"gpcs/internal/base/paths"
	"gpcs/internal/cli/console"
	"gpcs/internal/cli/subcommand"
)

// echoTree returns the command tree with handlers that only print what they received.
func echoTree() *subcommand.Command { return echoCopy(newRoot()) }

func echoCopy(cmd *subcommand.Command) *subcommand.Command {
	var subcommands []*subcommand.Command
	for _, sub := range cmd.Commands() {
		subcommands = append(subcommands, echoCopy(sub))
	}
	var echo subcommand.Handler
	if subcommand.HasHandler(cmd) {
		echo = func(_ context.Context, c *console.Call) error {
			input, err := io.ReadAll(c.Stdin)
			fmt.Fprintf(c.Stdout, "%s %v %v%s", cmd.CommandPath(), c.Args, c.Values, input)
			return err
		}
	}
	d := *subcommand.DescriptorOf(cmd)
	d.Synonym, d.Default = "", false // the original tree has applied them
	if subcommand.Dispatches(cmd, []string{"unknown"}) {
		return subcommand.GroupWithHandler(d, echo, subcommands...)
	}
	return subcommand.New(d, echo, subcommands...)
}

// The test requests every command at every permission level, and compares the results with testdata/commands.txt.
func TestRunDelegated_FollowsAccessTable(t *testing.T) {
	root := echoTree()
	levels := []string{"none", "read", "write", "full"}
	for name, row := range accessTable(t) {
		columns := strings.Fields(row)
		command := strings.Fields(strings.NewReplacer("[", "", "]", "").Replace(name))[1:]
		for n := range len(levels) + 1 {
			granted, want := levels[:n], api.RunPCSOK
			if columns[1] == "-" {
				want = api.RunPCSBadCommand
			} else if !slices.Contains(granted, columns[0]) {
				want = api.RunPCSAccessDenied
			}
			got := runDelegated(context.Background(), console.Env{}, root, api.RunPCSRequest{Command: command, Granted: granted})
			if ran := strings.HasPrefix(got.Stdout, name+" ["); got.Status != want || ran != (want == api.RunPCSOK) {
				t.Errorf("%s with %q = %+v, want status %s", name, granted, got, want)
			}
		}
	}
}

func TestRunDelegated_AuthorizesWhatRuns(t *testing.T) {
	root := echoTree()
	const none, all = "none", "none read write full"
	for _, c := range []struct{ granted, command, options, want string }{
		{all, "status", "--full --output-format=json", "pcs status [] map[--full:[] --output-format:[json]]"},
		{all, "host auth n1", "-u hacluster -p secret", "pcs host auth [n1] map[-p:[secret] -u:[hacluster]]"},
		{all, "config restore", "--local", "pcs config restore [] map[--local:[]]"},
		// With node names, the named nodes check the permission. With --all, this node checks it.
		{none, "cluster start n1", "--wait=5", "pcs cluster start [n1] map[--wait:[5]]"},
		{none, "cluster start", "--all", api.RunPCSAccessDenied},
		// Options that name files or reveal tokens are dropped, in every spelling.
		{all, "status", "-f /etc/hosts --debug --deb --corosync_conf=/x -f/x -f=/x -- x --full", "pcs status [] map[--full:[]]"},
		// Arguments never become options, and options never become arguments.
		{all, "cluster node add --device -f /x", "", "pcs cluster node add [--device -f /x] map[]"},
		{none, "cluster stop", "n1 -- n2", api.RunPCSAccessDenied},
		// A command in a legacy syntax requires the permission of its modern equivalent.
		{none, "cluster auth n1", "", api.RunPCSAccessDenied},
		{all, "cluster auth n1", "", "pcs host auth [n1] map[]"},
		{all, "cluster verify /x", "", api.RunPCSBadCommand},
		{all, "", "", api.RunPCSBadCommand},
		{all, "cluster", "", api.RunPCSBadCommand},
		{all, "status nosuch", "", api.RunPCSBadCommand},
		{all, "sandbox up", "", api.RunPCSBadCommand},
		{all, "plan cluster stop", "", api.RunPCSBadCommand},
		// A plan needs the permission of its command, and its arguments do not become options either.
		{all, "plan resource files sync web -f /x", "--force -f /y",
			"pcs resource files sync [web -f /x] map[--force:[]]The command would do nothing.\nNothing was changed.\n"},
		{"none read write", "plan resource files sync web", "", api.RunPCSAccessDenied},
		{all, "plan plan resource files sync web", "", api.RunPCSBadCommand},
		{all, "plan status", "", api.RunPCSBadCommand},
		{all, "plan", "", api.RunPCSBadCommand},
	} {
		request := api.RunPCSRequest{Command: strings.Fields(c.command), Options: strings.Fields(c.options), Granted: strings.Fields(c.granted)}
		response := runDelegated(context.Background(), console.Env{}, root, request)
		got := response.Status
		if got == api.RunPCSOK {
			got = response.Stdout
		}
		if got != c.want {
			t.Errorf("%q with options %q and %q = %+v, want %q", c.command, c.options, c.granted, response, c.want)
		}
	}
}

func TestMain_ServesRunPCS(t *testing.T) {
	for _, c := range []struct {
		stdin, stdout string
		status        int
	}{
		{`{"command":["version"],"granted":["none"]}`, `{"status":"ok","name":"pcs version","stdout":"gpcs `, 0},
		{`{"command":["version"]}`, `{"status":"access_denied",`, 0},
		{`version`, ``, 1},
	} {
		var stdout bytes.Buffer
		env := console.Env{Stdin: strings.NewReader(c.stdin), Stdout: &stdout, Stderr: io.Discard, Root: paths.Root(t.TempDir())}
		if status := Main(context.Background(), env, []string{api.RunPCSArgument}); status != c.status || !strings.HasPrefix(stdout.String(), c.stdout) {
			t.Errorf("request %s = status %d, %s; want status %d, %s", c.stdin, status, &stdout, c.status, c.stdout)
		}
	}
}
