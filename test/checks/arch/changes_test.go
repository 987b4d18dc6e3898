package arch

import (
	"net/http"
	"slices"
	"testing"

	"github.com/go-chi/chi/v5"

	"gpcs/internal/admin/command"
	"gpcs/internal/admin/command/param"
	"gpcs/internal/api"
	"gpcs/internal/auth"
	"gpcs/internal/cli"
	"gpcs/internal/cli/subcommand"
	"gpcs/internal/server"
)

// Every command that changes something has a plan, an API request and an entry in the history, or its declaration says
// why not. TestPlan_MatchesCommand in internal/cli checks that the commands keep these promises.
func TestChanges_HavePlanRequestAndHistory(t *testing.T) {
	changes := 0
	subcommand.Walk(cli.Commands(), func(cmd *subcommand.Command) {
		d := subcommand.DescriptorOf(cmd)
		if !subcommand.HasHandler(cmd) || d.ReadOnly || d.Permission == auth.Read {
			if d.Exempt != (command.Exemptions{}) || d.Via != nil {
				t.Errorf("pcs %s changes nothing, but has Exempt or Via", d.Name)
			}
			return
		}
		changes++
		hasPlan, hasRequest := d.Plan != 0, len(d.API)+len(d.Via) > 0
		if hasPlan == (d.Exempt.Plan != "") {
			t.Errorf("pcs %s must have either Plan or Exempt.Plan. If it changes nothing, set ReadOnly", d.Name)
		}
		if hasRequest == (d.Exempt.API != "") {
			t.Errorf("pcs %s must have either an API request, in API or Via, or Exempt.API", d.Name)
		}
		// The methods of command.Env that add an action to a plan also record the command when they run the action.
		if !hasPlan && !runsRecordedRequest(d) && d.Exempt.History == "" {
			t.Errorf("pcs %s is not recorded in the history. Run it as a command.Change, or set Exempt.History", d.Name)
		}
	})
	if changes == 0 {
		t.Error("no command changes anything. If the declarations have moved, update this test")
	}
}

// runsRecordedRequest reports whether the command submits a CIB change, or has an API command whose request is a
// command.Change.
func runsRecordedRequest(d *command.Descriptor) bool {
	names := slices.Clone(d.Via)
	for _, a := range d.API {
		names = append(names, a.Name)
	}
	return slices.ContainsFunc(names, func(name string) bool {
		e, found := command.FindEndpoint(name)
		if !found {
			return name == api.PathChange
		}
		_, isChange := e.Decode(param.NewValues(nil)).(command.Change)
		return isChange
	})
}

func TestChanges_NameExistingRequests(t *testing.T) {
	routes := map[string]bool{}
	router := server.New(server.Options{Root: "/nowhere"}).Handler().(chi.Routes)
	err := chi.Walk(router, func(method, pattern string, _ http.Handler, _ ...func(http.Handler) http.Handler) error {
		routes[pattern] = routes[pattern] || method == http.MethodPost
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	for _, e := range command.Endpoints() {
		routes[e.Name] = true
	}
	subcommand.Walk(cli.Commands(), func(cmd *subcommand.Command) {
		d := subcommand.DescriptorOf(cmd)
		for _, name := range d.Via {
			if !routes[name] {
				t.Errorf("pcs %s: Via has %s, which is neither an API command nor a POST route", d.Name, name)
			}
			if name == "/run_pcs" && d.Delegate == 0 {
				t.Errorf("pcs %s: Via has /run_pcs, which refuses a command without Delegate", d.Name)
			}
		}
	})
}
