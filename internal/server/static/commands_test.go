package static

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	"gpcs/internal/api"
	"gpcs/internal/server/library"
)

var (
	// scriptToken matches a comment, a string, a name, "...", "=>" or any other character.
	scriptToken = regexp.MustCompile(`//.*|"(?:[^"\\\n]|\\.)*"|` + "`[^`]*`" + `|[\w$]+|\.\.\.|=>|\S`)
	commandName = regexp.MustCompile(`^"([a-z_]+)\.[a-z_.]+"$`)
	identifier  = regexp.MustCompile(`^"?[a-zA-Z]\w*"?$`)
)

// splitLiteral returns the tokens of each item in the object or array literal at the start of tokens.
func splitLiteral(tokens []string) (items [][]string) {
	depth, start := 0, 1
	for i, token := range tokens {
		switch token {
		case "{", "[", "(":
			depth++
		case "}", "]", ")":
			depth--
		}
		if depth == 0 || depth == 1 && token == "," {
			if i > start {
				items = append(items, tokens[start:i])
			}
			start = i + 1
		}
		if depth == 0 {
			break
		}
	}
	return items
}

// literalKeys returns the constant keys of the object literal at the start of tokens.
func literalKeys(tokens []string) (keys []string) {
	for _, item := range splitLiteral(tokens) {
		if identifier.MatchString(item[0]) {
			keys = append(keys, strings.Trim(item[0], `"`))
		}
	}
	return keys
}

// formParameters returns the names of the parameters that a form's options refer to.
func formParameters(tokens []string) (names []string) {
	for _, item := range splitLiteral(tokens) {
		switch {
		case len(item) < 3:
		case (item[0] == "fixed" || item[0] == "values") && item[2] == "{":
			names = append(names, literalKeys(item[2:])...)
		case item[0] == "fields" && item[2] == "[":
			for _, field := range splitLiteral(item[2:]) {
				name := field[len(field)-1] // also covers condition && "name"
				if at := slices.Index(field, "name"); at >= 0 && at+2 < len(field) && name == "}" {
					name = field[at+2]
				}
				if name[0] == '"' && identifier.MatchString(name) {
					names = append(names, strings.Trim(name, `"`))
				}
			}
		}
	}
	return names
}

// isFormCall reports whether the next token is a direct argument of one of the functions of form.js.
func isFormCall(before []string) bool {
	depth := 0
	for i := len(before) - 1; i > 0 && depth >= 0; i-- {
		switch before[i] {
		case "}", "]", ")":
			depth++
		case "{", "[", "(":
			if depth--; depth < 0 {
				return slices.Contains([]string{"commandForm", "formDialog", "formButton"}, before[i-1])
			}
		}
	}
	return false
}

// unknownNames returns the commands and parameters that a script names but the API does not have. It checks each
// string that starts with a command group, and the object literal that follows the string.
func unknownNames(script string, commands map[string]api.CommandDescriptor) (unknown []string) {
	groups := map[string]bool{}
	for name := range commands {
		group, _, _ := strings.Cut(name, ".")
		groups[group] = true
	}
	tokens := slices.DeleteFunc(scriptToken.FindAllString(script, -1), func(t string) bool { return strings.HasPrefix(t, "//") })
	fileName := regexp.MustCompile(`\.(js|css|yaml|json|conf|xml)"$`)
	for i, token := range tokens {
		match := commandName.FindStringSubmatch(token)
		if match == nil || !groups[match[1]] || fileName.MatchString(token) || strings.HasSuffix(token, `."`) {
			continue
		}
		name := strings.Trim(token, `"`)
		descriptor, found := commands[name]
		if !found {
			unknown = append(unknown, name)
		}
		if !found || i+2 >= len(tokens) || tokens[i+1] != "," {
			continue
		}
		var used []string
		switch next := tokens[i+2:]; {
		case len(next) > 2 && next[0] == "params" && next[1] == ":" && next[2] == "{":
			used = literalKeys(next[2:])
		case next[0] != "{":
		case isFormCall(tokens[:i]):
			used = formParameters(next)
		default:
			used = literalKeys(next)
		}
		for _, parameter := range used {
			if !slices.ContainsFunc(descriptor.Parameters, func(p api.CommandParameter) bool { return p.Name == parameter }) {
				unknown = append(unknown, fmt.Sprintf("%s(%s)", name, parameter))
			}
		}
	}
	return unknown
}

func TestFiles_NameOnlyExistingCommands(t *testing.T) {
	commands := library.Describe().Commands
	for name, file := range files() {
		if unknown := unknownNames(string(file.plain.body), commands); strings.HasSuffix(name, ".js") && unknown != nil {
			t.Errorf("%s names commands or parameters that do not exist: %v", name, unknown)
		}
	}
}

func TestUnknownNames(t *testing.T) {
	commands := library.Describe().Commands
	for script, want := range map[string]string{
		`commandButton("Ban", "resource.ban", { resource_id: f(a, b), node, ...rest }, { title })`: "",
		`commandButton("Ban", "resource.bann", {})`:                                                "resource.bann",
		`return ["resource.ban", { resource: id }]`:                                                "resource.ban(resource)",
		`post("plan", { command: "resource.ban", params: { nod } })`:                               "resource.ban(nod)",
		`formDialog("resource.ban", { title, fixed: { id }, values: { node } })`:                   "resource.ban(id)",
		`formButton(f(x), "resource.ban", { fields: ["node", "_own", ok && "a", { name: "b" }] })`: "resource.ban(a) resource.ban(b)",
	} {
		if got := strings.Join(unknownNames(script, commands), " "); got != want {
			t.Errorf("unknownNames(%s) = %q, want %q", script, got, want)
		}
	}
}
