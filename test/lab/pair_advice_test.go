package lab

import (
	"encoding/json"
	"regexp"
	"slices"
	"strings"
	"testing"

	"gpcs/internal/status/doctor"
)

// advice is a command that gpcs has suggested, and the node on which to run it.
type advice struct{ node, command string }

var (
	// advisedCommand matches a command in quotes, or one that follows a colon or fills a line.
	advisedCommand = regexp.MustCompile(
		`(?m)'((?:pcs|systemctl) [^'\n]+)'|(?:^ *|: +)((?:pcs|systemctl) .+?)(?:[.,;] | \(|\.?$)`)
	pastCommand = regexp.MustCompile(`root[^:\n]*: pcs .*`) // quoted from the history
	placeholder = regexp.MustCompile(`<[a-z ]+>|\.\.\.|\b(NODE|ID)\b`)
)

func commandsIn(text string) (commands []string) {
	for _, match := range advisedCommand.FindAllStringSubmatch(pastCommand.ReplaceAllString(text, ""), -1) {
		commands = append(commands, match[1]+match[2])
	}
	return commands
}

func TestCommandsIn(t *testing.T) {
	for text, want := range map[string][]string{
		"Run 'pcs cluster start a', or 'pcs why db'.":       {"pcs cluster start a", "pcs why db"},
		"on the node: systemctl disable nginx.service":      {"systemctl disable nginx.service"},
		"pcs node unstandby a && pcs status\nOnline: [ a ]": {"pcs node unstandby a && pcs status"},
		"to retry: pcs resource cleanup db. Then wait":      {"pcs resource cleanup db"},
		"moved by root: pcs node standby a (c7)":            nil,
		"pcsd: active/enabled, and gpcs is installed":       nil,
	} {
		if got := commandsIn(text); !slices.Equal(got, want) {
			t.Errorf("commandsIn(%q) = %q, want %q", text, got, want)
		}
	}
}

// readAdvice returns the commands that the status and the doctor suggest on a node. For the services that are not
// available, it adds the commands from "pcs why".
func (p *pair) readAdvice(node string, available service) (list []advice) {
	queries := "pcs status; pcs postgresql status"
	if available&site == 0 {
		queries += "; pcs why web_server"
	}
	if available&commits == 0 {
		queries += "; pcs why db"
	}
	text, _ := p.try(node, queries) // the exit status reflects the problems
	for _, command := range commandsIn(text) {
		list = append(list, advice{node, command})
	}
	out, _ := p.try(node, "pcs doctor --output-format json")
	var report doctor.Report
	if err := json.Unmarshal([]byte(out), &report); err != nil {
		p.t.Fatalf("parse the doctor's output: %v\n%s", err, out)
	}
	for _, f := range report.Findings {
		nodes := []string{node}
		if strings.HasPrefix(f.Fix, "on the node") || strings.Contains(f.Fix, "run on it") {
			nodes = f.Nodes
		}
		for _, command := range commandsIn(f.Fix) {
			for _, n := range nodes {
				list = append(list, advice{n, command})
			}
		}
	}
	if len(list) > 0 {
		p.logf("%s# %s; pcs doctor\n%s\n%s", node, queries, text, doctor.Text(report.Findings))
	}
	return list
}

// unmetCondition returns why an administrator who reads the whole message would not run a command, or "".
func (p *pair) unmetCondition(a advice) string {
	switch {
	case !p.isOn(a.node):
		return "the host is off"
	case strings.Contains(a.command, "--accept-data-loss"):
		return "no primary is lost for good"
	case strings.Contains(a.command, "stonith confirm") && !p.namesHostThatIsOff(a.command):
		return "the host is on"
	case placeholder.MatchString(a.command):
		return "it has a placeholder"
	}
	return ""
}

func (p *pair) namesHostThatIsOff(command string) bool {
	return slices.ContainsFunc(p.names, func(n string) bool { return !p.isOn(n) && strings.Contains(command, n) })
}

// followAdvice runs each command that gpcs suggests on a node, then those that the command itself suggests, and then
// reads the advice again. Every service that was available before a command must be available after it. followAdvice
// returns the commands that it has run.
func (p *pair) followAdvice(node string) (commands []string) {
	p.t.Helper()
	seen := map[advice]bool{}
	var followUps []advice
	for {
		before := p.available()
		list := followUps
		if !slices.ContainsFunc(followUps, func(a advice) bool { return !seen[a] && p.unmetCondition(a) == "" }) {
			list = p.readAdvice(node, before)
		}
		i := slices.IndexFunc(list, func(a advice) bool {
			if seen[a] {
				return false
			}
			seen[a] = true
			reason := p.unmetCondition(a)
			if reason != "" {
				p.logf("not following %q, because %s", a.command, reason)
			}
			return reason == ""
		})
		if i < 0 {
			return commands
		}
		for _, command := range p.runAdvised(list[i]) {
			followUps = append(followUps, advice{list[i].node, command})
		}
		p.on(node, "pcs status wait 100")
		p.awaitServices(before)
		commands = append(commands, list[i].command)
	}
}

// diagnosis matches the commands whose exit status reflects the state of the cluster.
var diagnosis = regexp.MustCompile(`^pcs doctor|^(pcs|systemctl)[a-z ]* status`)

// runAdvised runs a suggested command, and returns the commands that it suggests in turn. It must succeed, unless it
// needs a host that is off.
func (p *pair) runAdvised(a advice) []string {
	p.t.Helper()
	out, err := p.try(a.node, `cd "$(mktemp -d)" && `+a.command) // an earlier step may have written the same report
	p.logf("as advised, %s# %s\n%s", a.node, a.command, out)
	switch {
	case diagnosis.MatchString(a.command): // readAdvice has this advice, with its nodes
	case err == nil:
		return commandsIn(out)
	case !p.namesHostThatIsOff(a.command):
		p.t.Errorf("%s: the advised command %q failed: %v", a.node, a.command, err)
	}
	return nil
}

// wantAdvice follows the advice on a node, which must include a command with the prefix.
func (p *pair) wantAdvice(node, prefix string) {
	p.t.Helper()
	commands := p.followAdvice(node)
	if !slices.ContainsFunc(commands, func(command string) bool { return strings.HasPrefix(command, prefix) }) {
		p.t.Fatalf("advised commands = %q, want one that starts with %q", commands, prefix)
	}
}
