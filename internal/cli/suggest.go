package cli

import (
	"context"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"gpcs/internal/base/lazyregexp"
	"gpcs/internal/base/report"
	"gpcs/internal/base/spelling"
	"gpcs/internal/cib"
	"gpcs/internal/cli/console"
)

// Suggestions are derived from the error messages of a failed command. pcs defines the wording of those messages. If
// the daemon ran the command for the user, the messages are the only information available.
var (
	invalidOptions = lazyregexp.Of(`invalid [^']*options?:? ('.*'), allowed options? (?:are|is):? ('.*')`)
	unknownAgent   = lazyregexp.Of(`Agent '([^']+)' is not installed|Unable to find agent '([^']+)'`)
	unknownName    = lazyregexp.Of(`(?i)does not exist|unable to find|not found|does not appear to exist`)
	quotedName     = lazyregexp.Of(`'([^']+)'`)
)

// suggestTimeout limits how long a failed command waits for the CIB in order to suggest a name.
const suggestTimeout = time.Second

// MainWithSuggestions is like Main. If the command fails because of a mistyped agent, option, resource or node, it
// then prints similar names to standard error. Scripts that were written for pcs do not expect these lines.
func MainWithSuggestions(ctx context.Context, env console.Env, argv []string) int {
	stderr := &console.RecordedOutput{W: env.Stderr}
	env.Stderr = stderr
	status, cmdline := runCommandLine(ctx, env, argv)
	if status == 0 || cmdline == nil {
		return status
	}
	c := &console.Call{Env: env, CommandLine: cmdline}
	defer c.CloseConnections()
	ctx, cancel := context.WithTimeout(ctx, suggestTimeout)
	defer cancel()
	printed := map[string]bool{}
	for line := range strings.Lines(stderr.Text()) {
		if !strings.HasPrefix(line, "Error: ") {
			continue
		}
		typed, known := mistypedNames(ctx, c, line)
		for _, name := range typed {
			near := spelling.Closest(name, known)
			if near == nil && unknownAgent().MatchString(line) {
				near = agentsOfSameType(name, known)
			}
			if near != nil && !printed[name] {
				printed[name] = true
				fmt.Fprintf(stderr.W, "Hint: did you mean %s instead of '%s'?\n", strings.ReplaceAll(report.Quote(near), "', '", "' or '"), name)
			}
		}
	}
	return status
}

// mistypedNames returns the names that an error message rejects, and the valid names of the same kind.
func mistypedNames(ctx context.Context, c *console.Call, message string) (typed, known []string) {
	if m := invalidOptions().FindStringSubmatch(message); m != nil {
		return quotedNames(m[1]), quotedNames(m[2])
	}
	if m := unknownAgent().FindStringSubmatch(message); m != nil {
		return mistypedAgent(c, m[1]+m[2])
	}
	if !unknownName().MatchString(message) {
		return nil, nil
	}
	words := strings.FieldsFunc(message, func(r rune) bool { return strings.ContainsRune(" ':,\n", r) })
	for _, arg := range c.Args {
		// An argument such as "resource" or "group" can occur in the message although it is part of the command name.
		arg = strings.TrimPrefix(arg, "node=")
		if strings.Contains(message, "'"+arg+"'") || words[len(words)-1] == arg {
			typed = append(typed, arg)
		}
	}
	if typed == nil || !canRereadCIB(c) {
		return nil, nil
	}
	doc, err := c.ReadCIB(ctx)
	if err != nil {
		return nil, nil
	}
	for _, e := range cib.Resources(doc) {
		known = append(known, cib.ID(e))
	}
	for _, e := range cib.Nodes(doc) {
		known = append(known, cib.NodeName(e))
	}
	return slices.DeleteFunc(typed, func(name string) bool { return cib.ByID(doc, name) != nil }), known
}

// canRereadCIB reports whether the command's CIB can be read a second time. A pipe given with -f would block.
func canRereadCIB(c *console.Call) bool {
	name, isFile := c.Value("-f")
	if !isFile {
		return true
	}
	info, err := os.Stat(name)
	return err == nil && info.Mode().IsRegular()
}

func quotedNames(text string) (names []string) {
	for _, m := range quotedName().FindAllStringSubmatch(text, -1) {
		names = append(names, m[1])
	}
	return names
}

// mistypedAgent returns the name of a missing agent as users type it, and the installed agents in the same form.
func mistypedAgent(c *console.Call, name string) (typed, known []string) {
	if device, isFence := strings.CutPrefix(name, "stonith:"); isFence {
		return []string{device}, c.Agents().Fence()
	}
	for _, agent := range c.Agents().Resources() {
		if strings.Contains(name, ":") {
			known = append(known, agent.String())
		} else if agent.Standard == "ocf" { // only an OCF agent can be named by its type alone
			known = append(known, agent.Type)
		}
	}
	return []string{name}, known
}

// agentsOfSameType returns the agents that differ from name only in their standard or provider.
func agentsOfSameType(name string, agents []string) (same []string) {
	for _, agent := range agents {
		if at := strings.LastIndex(name, ":"); at >= 0 && agent != name && strings.HasSuffix(agent, name[at:]) {
			same = append(same, agent)
		}
	}
	return same
}
