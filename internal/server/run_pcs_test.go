package server

import (
	"encoding/json"
	"net/http"
	"slices"
	"strings"
	"testing"

	"gpcs/internal/api"
)

// postRunPCS sends a /run_pcs request, and returns the response body without white space.
func postRunPCS(t *testing.T, n *node, user, command, options string) string {
	t.Helper()
	form := formOf("command", command)
	form.Set("options", options)
	form.Set("stdin", "in")
	code, body := n.request(http.MethodPost, "/run_pcs", form, n.login(user))
	if code != http.StatusOK {
		t.Fatalf("POST /run_pcs %s as %s = %d %s, want 200", command, user, code, body)
	}
	return strings.Join(strings.Fields(body), "")
}

func TestRunPCS_PassesRequestAndPermissionsOnStdin(t *testing.T) {
	n := start(t, nil)
	n.program.output = Output{Stdout: `{"status":"ok","stdout":"out","stderr":"err","code":2}`}
	for user, granted := range map[string][]string{"amy": {"none", "read", "write"}, "hacluster": {"none", "read", "write", "full"}} {
		body := postRunPCS(t, n, user, `["host","auth","n1"]`, `["-p","secret"]`)
		if want := `{"data":{"code":2,"stderr":"err","stdout":"out"},"status":"ok"}`; body != want {
			t.Errorf("response for %s = %s, want %s", user, body, want)
		}
		run := n.program.last()
		if run.User.Name != user || !slices.Equal(run.Args, []string{api.RunPCSArgument}) {
			t.Errorf("ran %q as %s, want only %s as %s", run.Args, run.User.Name, api.RunPCSArgument, user)
		}
		var request api.RunPCSRequest
		if err := json.Unmarshal([]byte(run.Stdin), &request); err != nil {
			t.Fatal(err)
		}
		if !slices.Equal(request.Granted, granted) {
			t.Errorf("granted levels of %s = %q, want %q", user, request.Granted, granted)
		}
		if got, want := strings.Join(slices.Concat(request.Command, request.Options), " "), "host auth n1 -p secret"; got != want || string(request.Stdin) != "in" {
			t.Errorf("request = %q with stdin %q, want %q with stdin \"in\"", got, request.Stdin, want)
		}
	}
}

func TestRunPCS_ReturnsNoOutputUnlessTheCommandRan(t *testing.T) {
	n := start(t, nil)
	for _, c := range []struct {
		name, command, options string
		output                 Output
		status                 string
	}{
		{"denied", `["status"]`, ``, Output{Stdout: `{"status":"access_denied"}`}, "access_denied"},
		{"not delegated", `["status"]`, `[]`, Output{Stdout: `{"status":"bad_command"}`}, "bad_command"},
		{"older gpcs", `["status"]`, `[]`, Output{Stderr: "Error: option --run-pcs not recognized", Code: 1}, "error"},
		{"invalid response", `["status"]`, `[]`, Output{Stdout: "Cluster name: x"}, "error"},
		{"invalid command", `{`, `[]`, Output{Stdout: `{"status":"ok"}`}, "error"},
		{"invalid options", `["status"]`, `{}`, Output{Stdout: `{"status":"ok"}`}, "error"},
	} {
		n.program.output = c.output
		if got, want := postRunPCS(t, n, "amy", c.command, c.options), `{"data":{},"status":"`+c.status+`"}`; got != want {
			t.Errorf("%s: response = %s, want %s", c.name, got, want)
		}
	}
}
