package cli

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"sort"
	"strconv"
	"strings"
	"time"

	"gpcs/internal/admin/command/opt"
	"gpcs/internal/admin/resource"
	"gpcs/internal/agent/metadata"
	"gpcs/internal/base/getopt"
	"gpcs/internal/cib/option"
	"gpcs/internal/cli/console"
	"gpcs/internal/cli/subcommand"
)

// completionRequested reports whether the pcs completion script has invoked this process. The script sets COMP_WORDS to
// the words typed so far, separated by spaces, COMP_LENGTHS to the length of each word, and COMP_CWORD to the index of
// the word being typed.
func completionRequested() bool { return os.Getenv("PCS_AUTO_COMPLETE") != "" }

// complete prints the completions of the word being typed. They are subcommand names or, once the command is known, its
// options and the values of its arguments. The result is the exit status: exitNoSuchName, or else 0.
func complete(ctx context.Context, env console.Env, root *subcommand.Command) int {
	words := splitByLengths(os.Getenv("COMP_WORDS"), strings.Fields(os.Getenv("COMP_LENGTHS")))
	at, err := strconv.Atoi(os.Getenv("COMP_CWORD"))
	if err != nil || at < 1 || at >= len(words) {
		return 0
	}
	cmd, options := root, subcommand.AllOptions(root)
	var typed []string
	named := false // true after the first word that is not a subcommand name
	for i := 1; i < at; i++ {
		w := words[i]
		next := child(cmd, w)
		switch {
		case strings.HasPrefix(w, "-"):
			typed = append(typed, w)
			if valueFollows(options, w) {
				if i++; i == at {
					return 0 // the option's value is being typed; leave file names to the shell
				}
				typed = append(typed, words[i])
			}
		case !named && next != nil:
			cmd = next
		case !cmd.HasParent() || cmd.HasSubCommands():
			return 0
		default:
			named = true
			typed = append(typed, w)
		}
	}
	names, isName := subcommandNames(cmd, filepath.Base(words[0]) != "pcs"), false
	if !cmd.HasSubCommands() {
		names, isName = candidates(ctx, env, options, cmd, typed, words[at])
	}
	names = slices.DeleteFunc(names, func(name string) bool { return !strings.HasPrefix(name, words[at]) })
	for _, name := range names {
		fmt.Fprintln(env.Stdout, name)
	}
	if isName && len(names) == 0 {
		return exitNoSuchName
	}
	return 0
}

// exitNoSuchName tells the completion script that there is no candidate, and that it must not offer file names instead.
const exitNoSuchName = 3

// valueFollows reports whether word is an option that takes the next word as its value.
func valueFollows(options opt.List, word string) bool {
	_, err := console.ParseCommandLine([]string{word}, options.Syntax()...)
	var syntax *getopt.Error
	return errors.As(err, &syntax) && syntax.Problem == getopt.MissingValue
}

// splitByLengths splits line into space-separated words of the given lengths. It stops at the first invalid length.
func splitByLengths(line string, lengths []string) []string {
	var words []string
	for _, l := range lengths {
		n, err := strconv.Atoi(l)
		if err != nil || n < 0 || n > len(line) {
			return words
		}
		words = append(words, line[:n])
		line = strings.TrimPrefix(line[n:], " ")
	}
	return words
}

func child(cmd *subcommand.Command, name string) *subcommand.Command {
	for _, c := range cmd.Commands() {
		if c.Name() == name {
			return c
		}
	}
	return nil
}

// subcommandNames returns the sorted names of the subcommands of cmd, except hidden ones and the default one. Unless
// all is true, it also omits the commands that pcs does not have.
func subcommandNames(cmd *subcommand.Command, all bool) []string {
	var names []string
	for _, c := range cmd.Commands() {
		if d := subcommand.DescriptorOf(c); !d.Hidden && !d.Default && (all || !d.NotInPcs) {
			names = append(names, c.Name())
		}
	}
	sort.Strings(names)
	return names
}

// completionTimeout limits how long completion waits for names from the cluster or from an agent.
const completionTimeout = 500 * time.Millisecond

// candidates returns the possible completions of word after the command cmd: its options, or the values that its syntax
// expects at that position. typed holds the preceding arguments and options. isName is true if word cannot be a file name.
func candidates(ctx context.Context, env console.Env, options opt.List, cmd *subcommand.Command, typed []string,
	word string) (list []string, isName bool) {
	d := subcommand.DescriptorOf(cmd)
	if strings.HasPrefix(word, "-") {
		return append(d.Syntax.Options().Names(), "--help", "--debug"), true
	}
	cmdline, err := console.ParseCommandLine(typed, options.Syntax()...)
	if err != nil {
		return nil, false
	}
	c := &console.Call{Env: env, CommandLine: cmdline, Cmd: cmd}
	defer c.CloseConnections()
	ctx, cancel := context.WithTimeout(ctx, completionTimeout)
	defer cancel()
	group := cmd.Parent().Name()
	switch {
	case cmd.Name() == "create" && (group == "resource" || group == "stonith") && len(cmdline.Args) == 1,
		cmd.Name() == "describe" && len(cmdline.Args) == 0:
		return agentNames(c, group == "stonith"), true
	case group == "property" || cmd.Name() == "property":
		return nil, false
	}
	next := []string{placeholder(cmd.Use, len(cmdline.Args))}
	if d.Form != nil && len(cmdline.Args) >= d.FormAt {
		if follow := d.Form(c.Input()).Next(cmdline.Args[d.FormAt:]); follow != nil {
			next = follow
		}
	}
	for _, n := range next {
		if form, isPlaceholder := strings.CutPrefix(n, "<"); isPlaceholder {
			values, found := expandPlaceholder(ctx, c, strings.TrimSuffix(form, ">"))
			list, isName = append(list, values...), isName || found
		} else {
			list = append(list, n)
		}
	}
	return list, isName
}

// expandPlaceholder returns the possible values of a placeholder in a command's syntax, such as "resource id".
// isName is true if the value cannot be a file name.
func expandPlaceholder(ctx context.Context, c *console.Call, form string) (list []string, isName bool) {
	switch form {
	case "agent options", "operation action":
		return agentCandidates(ctx, c, form), false
	case "meta options":
		for _, p := range option.MetaAttributes() {
			list = append(list, p.Name+"=")
		}
		return list, true
	}
	seen := map[string]bool{}
	for alternative := range strings.SplitSeq(form, "|") {
		names, found := existingNames(ctx, c, strings.TrimSpace(alternative))
		for _, name := range names {
			if !seen[name] {
				seen[name], list = true, append(list, name)
			}
		}
		isName = isName || found
	}
	return list, isName
}

// placeholder returns the placeholder for argument n, counted from 0, in the syntax use. If the syntax contains "...",
// the last placeholder covers all further arguments. Alternatives, as in "<resource id> | <node>", are returned as
// one placeholder. The result is "" if there is no placeholder.
func placeholder(use string, n int) string {
	var parts []string
	for rest := strings.ReplaceAll(use, "> | <", " | "); ; {
		i := strings.Index(rest, "<")
		if i < 0 {
			break
		}
		j := strings.Index(rest[i:], ">")
		if j < 0 {
			break
		}
		if i == 0 || rest[i-1] != '=' {
			parts = append(parts, rest[i:i+j+1])
		}
		rest = rest[i+j:]
	}
	if len(parts) == 0 || n >= len(parts) && !strings.Contains(use, "...") {
		return ""
	}
	return parts[min(n, len(parts)-1)]
}

func agentNames(c *console.Call, fence bool) []string {
	finder := c.Agents()
	if fence {
		return finder.Fence()
	}
	var list []string
	for _, n := range finder.Resources() {
		list = append(list, n.String())
	}
	return list
}

// agentCandidates returns the parameter names or action names of an agent. For "create", the agent is the one on the
// command line. Otherwise it is the agent of the named resource.
func agentCandidates(ctx context.Context, c *console.Call, form string) []string {
	var name metadata.Name
	if c.Cmd.Name() == "create" {
		agent := c.Args[1]
		if c.Cmd.Parent().Name() == "stonith" {
			agent = "stonith:" + agent
		}
		name, _ = metadata.ParseName(agent)
	} else if doc, err := c.ReadCIB(ctx); err == nil {
		name, _ = resource.AgentOf(doc, c.Args[0])
	}
	meta, err := c.Agents().Metadata(ctx, name)
	if err != nil {
		return nil
	}
	if form == "operation action" {
		return meta.ActionNames()
	}
	var list []string
	for _, p := range meta.Parameters {
		list = append(list, p.Name+"=")
	}
	return list
}
