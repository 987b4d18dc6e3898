package cli

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"gpcs/internal/admin/command"
	"gpcs/internal/admin/command/opt"
	"gpcs/internal/api"
	"gpcs/internal/base/getopt"
	"gpcs/internal/cli/console"
	"gpcs/internal/cli/subcommand"
)

// serveRunPCS serves one /run_pcs request for gpcsd. See api.RunPCSArgument.
func serveRunPCS(ctx context.Context, env console.Env) int {
	var request api.RunPCSRequest
	err := json.NewDecoder(env.Stdin).Decode(&request)
	if err == nil {
		err = json.NewEncoder(env.Stdout).Encode(runDelegated(ctx, env, commandTree(), request))
	}
	if err != nil {
		fmt.Fprintf(env.Stderr, "Error: serve /run_pcs request: %v\n", err)
		return 1
	}
	return 0
}

// runDelegated runs a command on behalf of another user. It resolves the command only once, so that the command that is
// authorized is the one that runs.
func runDelegated(ctx context.Context, env console.Env, root *subcommand.Command, request api.RunPCSRequest) api.RunPCSResponse {
	options := subcommand.AllOptions(root)
	cmdline, parseErr := console.ParseCommandLine(delegableOptions(options, request.Options), options.Syntax()...)
	if parseErr != nil {
		return api.RunPCSResponse{Status: api.RunPCSOK, Stderr: fmt.Sprintf("Error: %v\n", parseErr), Code: 1}
	}
	var isPlan bool
	cmdline.Args, isPlan = cutPlan(request.Command)
	modernize(options, cmdline, "")
	parsed := findCommand(root, cmdline)
	d, name := parsed.descriptor(), parsed.cmd.CommandPath()
	switch {
	case !delegable(options, cmdline, parsed), isPlan && !hasDelegablePlan(d):
		return api.RunPCSResponse{Status: api.RunPCSBadCommand, Name: name}
	case !slices.Contains(request.Granted, string(d.LocalPermission(parsed.args))):
		return api.RunPCSResponse{Status: api.RunPCSAccessDenied, Name: name}
	}
	var stdout, stderr bytes.Buffer
	env.Stdin, env.Stdout, env.Stderr = bytes.NewReader(request.Stdin), &stdout, &stderr
	c := &console.Call{Env: env.WithCommandLine("pcs", slices.Concat(cmdline.Args, displayOptions(options, cmdline))), CommandLine: cmdline}
	defer c.CloseConnections()
	printNotes(c)
	var code int
	if isPlan {
		code = finish(c, planDelegated(ctx, c, parsed))
	} else {
		code = finish(c, subcommand.Run(ctx, c, parsed.cmd, parsed.args))
	}
	if code == 0 {
		c.WarnUnusedReason()
	}
	return api.RunPCSResponse{Status: api.RunPCSOK, Name: name, Stdout: stdout.String(), Stderr: stderr.String(), Code: code}
}

// planPrefix precedes the command in a request for its plan.
const planPrefix = "plan"

func cutPlan(command []string) (rest []string, isPlan bool) {
	if len(command) > 0 && command[0] == planPrefix {
		return command[1:], true
	}
	return command, false
}

// hasDelegablePlan reports whether gpcsd plans a command for a user who may run it. A plan of changes to the CIB needs no tokens.
func hasDelegablePlan(d *command.Descriptor) bool {
	return d.Delegate == command.ToDaemon && d.Plan == command.PlanNodes
}

// planDelegated prints the plan of the command in c. Unlike "pcs plan", it does not parse the arguments again, because they must not become
// options.
func planDelegated(ctx context.Context, c *console.Call, parsed *parsedCommand) error {
	cmdline := &console.CommandLine{Args: c.Args, Values: maps.Clone(c.Values)}
	collector, err := jsonCollector(c, cmdline)
	if err != nil {
		return err
	}
	return planOnNodes(ctx, c, &parsedCommand{cmdline, parsed.cmd, parsed.args}, collector)
}

// delegable reports whether gpcsd may run the command of parsed with the options in cmdline.
func delegable(options opt.List, cmdline *console.CommandLine, parsed *parsedCommand) bool {
	for _, name := range cmdline.Given() {
		if o, known := options.Find(name); !known || o.LocalOnly {
			return false
		}
	}
	return parsed.descriptor().Delegate != 0 && !parsed.dispatches()
}

// delegableOptions returns the options in argv that a delegated command may have.
// Like pcsd, it drops everything else, including abbreviated options.
func delegableOptions(options opt.List, argv []string) []string {
	var kept []string
	for i := 0; i < len(argv); i++ {
		name, _, hasValue := strings.Cut(argv[i], "=")
		o, known := options.Find(name)
		switch {
		case !known || o.LocalOnly:
		case o.Kind != getopt.RequiredValue || hasValue:
			kept = append(kept, argv[i])
		case i+1 < len(argv):
			kept = append(kept, argv[i], argv[i+1])
			i++
		}
	}
	return kept
}
