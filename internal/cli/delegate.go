package cli

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"net/url"
	"os"
	"slices"
	"strings"

	"gpcs/internal/admin/command/opt"
	"gpcs/internal/api"
	"gpcs/internal/base/getopt"
	"gpcs/internal/cib"
	"gpcs/internal/cli/cluster"
	"gpcs/internal/cli/console"
	"gpcs/internal/cli/subcommand"
)

// delegate sends the command line to this node's daemon if the user cannot read
// the tokens for other nodes, as pcs does. If done is false, the command must run
// in this process.
func delegate(ctx context.Context, c *console.Call, parsed *parsedCommand) (status int, done bool) {
	return delegateWithPrefix(ctx, c, parsed, nil)
}

// delegatePlan is like delegate, for the plan of a wrapped command. c is the call of "pcs plan".
func delegatePlan(ctx context.Context, c *console.Call, wrapped *parsedCommand) (status int, done bool) {
	if !hasDelegablePlan(wrapped.descriptor()) {
		return 0, false
	}
	values := maps.Clone(wrapped.Values)
	maps.Copy(values, c.Values) // options may be on either side of "--"
	inner := &console.Call{Env: c.Env, Cmd: c.Cmd.Root(), CommandLine: &console.CommandLine{Args: wrapped.Args, Values: values}}
	defer inner.CloseConnections()
	return delegateWithPrefix(ctx, inner, wrapped, []string{planPrefix})
}

// delegateWithPrefix sends prefix, and the arguments and options of c, which must name the command of parsed.
func delegateWithPrefix(ctx context.Context, c *console.Call, parsed *parsedCommand, prefix []string) (status int, done bool) {
	if parsed.descriptor().Delegate == 0 {
		return 0, false
	}
	options, cmdline := subcommand.AllOptions(c.Cmd), &console.CommandLine{Values: maps.Clone(c.Values)}
	delete(cmdline.Values, opt.Debug.Name()) // --debug would print the daemon's tokens, and does not affect the result
	if !delegable(options, cmdline, parsed) {
		return 0, false
	}
	f, err := os.Open(c.Root.KnownHosts())
	if err == nil {
		f.Close()
	}
	if !errors.Is(err, fs.ErrPermission) {
		return 0, false
	}
	daemon, err := c.Local()
	if err != nil {
		return 0, false
	}
	for _, arg := range slices.Concat(c.Args, optionArgs(options, cmdline)) {
		if problem := cib.DescribeInvalidText(arg); problem != "" { // JSON encoding would alter the argument
			fmt.Fprintf(c.Stderr, "Error: an argument contains %s\n", problem)
			return 1, true
		}
	}
	if prefix == nil && len(c.Args) == 2 && c.Args[0] == "cluster" && c.Args[1] == "destroy" { // gpcsd has no terminal, so prompt here
		if yes, err := cluster.MayDestroy(ctx, c); err != nil || !yes {
			return finish(c, err), true
		}
	}
	command, _ := json.Marshal(slices.Concat(prefix, c.Args)) // marshaling strings cannot fail
	given, _ := json.Marshal(optionArgs(options, cmdline))
	form := url.Values{"command": {string(command)}, "options": {string(given)}}
	if readsStdin(c) {
		if input, err := io.ReadAll(c.Stdin); err == nil {
			form.Set("stdin", string(input))
		}
	}
	out, err := daemon.RunPCS(ctx, form)
	switch {
	case err != nil || out.Status == api.RunPCSBadCommand || out.Status == api.RunPCSError:
		return 0, false // run the command in this process, which reports the actual problem
	case out.Status == api.RunPCSAccessDenied && prefix != nil:
		return 0, false // some plans need neither the tokens nor the command's permission
	case out.Status == api.RunPCSAccessDenied:
		fmt.Fprintln(c.Stderr, strings.TrimSuffix("Error: Access denied: "+out.Data.Stderr, ": "))
		return cmp.Or(parsed.descriptor().DeniedStatus, 1), true
	}
	fmt.Fprint(c.Stdout, out.Data.Stdout)
	fmt.Fprint(c.Stderr, out.Data.Stderr)
	return out.Data.Code, true
}

// readsStdin reports whether the command reads from a non-interactive standard input: a backup archive, or a user name
// and a password.
func readsStdin(c *console.Call) bool {
	if len(c.Args) < 2 || c.Interactive() {
		return false
	}
	return c.Args[0] == "config" && c.Args[1] == "restore" || c.Args[1] == "auth" && !c.Has("-p")
}

// optionArgs returns the options in w as command-line arguments.
func optionArgs(options opt.List, w *console.CommandLine) []string {
	var list []string
	for _, name := range w.Given() {
		option, _ := options.Find(name)
		switch value, _ := w.Value(name); {
		case value == "" && option.Kind != getopt.RequiredValue:
			list = append(list, name)
		case option.Short == 0:
			list = append(list, name+"="+value)
		default:
			list = append(list, name, value)
		}
	}
	return list
}
