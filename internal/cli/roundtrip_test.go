package cli

import (
	"bytes"
	"encoding/json"
	"os"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"

	"gpcs/internal/admin/command"
	"gpcs/internal/admin/command/constraintcmd"
	"gpcs/internal/admin/command/param"
	"gpcs/internal/base/paths"
	"gpcs/internal/cli/console"
)

// requestOf returns the request that a command line results in, without running it. If there is none, it returns nil
// and the command's output.
func requestOf(t *testing.T, argv []string) (request command.Request, output string) {
	var out bytes.Buffer
	Main(t.Context(), console.Env{Stdin: strings.NewReader(""), Stdout: &out, Stderr: &out, Root: paths.Root(t.TempDir()),
		Intercept: func(r command.Request) error {
			request = r
			return console.ExitError{}
		}}, argv)
	return request, out.String()
}

// offlineRequestOf is like requestOf. If the parser needs a CIB, it tries again in a plan on an empty file.
func offlineRequestOf(t *testing.T, argv []string) (command.Request, string) {
	request, output := requestOf(t, argv)
	if strings.Contains(output, "unable to get cib") {
		return requestOf(t, append([]string{"-f", t.TempDir() + "/cib.xml", "plan", "--"}, argv...))
	}
	return request, output
}

func TestDescriptors_ParserInvertsPrinter(t *testing.T) {
	for _, d := range command.Commands() {
		for _, example := range d.Examples {
			argv := shellCommands("pcs " + d.Name + " " + example)[0][1:]
			parsed, output := offlineRequestOf(t, argv)
			line, ok := command.LineOf(parsed)
			if _, isChange := parsed.(command.Change); parsed != nil && !ok && !isChange {
				continue // a query or a listing has no command line
			}
			if !ok {
				t.Errorf("%q results in %+v, want a request with a command line\n%s", argv, parsed, output)
				continue
			}
			if again, output := offlineRequestOf(t, line.Argv()); !reflect.DeepEqual(again, parsed) {
				t.Errorf("%q is printed as %s, which is parsed as %+v, want %+v\n%s", argv, line, again, parsed, output)
			}
		}
	}
}

// notReparsed matches the command lines of API calls that have no equivalent in pcs.
var notReparsed = regexp.MustCompile(`^pcs (` + strings.Join([]string{
	`resource create .* start meta`, // unlike the API, pcs requires an option for each operation
	`stonith create .*--group`,      // refused by the parser, and by the API only when it runs
}, "|") + `)`)

// Every line of requests.txt is a call of an API command. The command line that the history shows for it must result in
// a request with the same command line.
func TestAPICommandLines_AreParsedBack(t *testing.T) {
	data, err := os.ReadFile("../server/library/testdata/requests.txt")
	if err != nil {
		t.Fatal(err)
	}
	for row := range strings.Lines(string(data)) {
		call, _, _ := strings.Cut(row, " => ")
		name, params, _ := strings.Cut(call, " ")
		if name == "batch" { // it has no command line of its own
			continue
		}
		line, isChange := command.LineOf(decodeCall(t, name, params))
		if !isChange || notReparsed.MatchString(line.String()) {
			continue
		}
		parsed, output := offlineRequestOf(t, line.Argv())
		again, _ := command.LineOf(parsed)
		got := again.Argv()
		if _, isOrder := parsed.(constraintcmd.AddOrder); isOrder && !slices.Contains(line.Argv(), "start") {
			got = slices.DeleteFunc(got, func(arg string) bool { return arg == "start" }) // the default action
		}
		if !slices.Equal(got, line.Argv()) {
			t.Errorf("%s: %s is parsed as %s\n%.300s", call, line, again, output)
		}
	}
}

func decodeCall(t *testing.T, name, params string) command.Request {
	t.Helper()
	var raw map[string]json.RawMessage
	if err := json.Unmarshal([]byte(params), &raw); err != nil {
		t.Fatalf("%s %s: %v", name, params, err)
	}
	for _, e := range command.Endpoints() {
		if e.Name == name {
			values, _ := param.Parse(e.Parameters, raw) // package library tests for errors
			values.MayRunAgents = func() bool { return true }
			return e.Decode(values)
		}
	}
	t.Fatalf("no descriptor declares %s", name)
	return nil
}
