package web

import (
	"encoding/json"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	"gpcs/test/internal/failover"
	"gpcs/test/testutil/tier"
)

// settingsStep presses a button, fills in the form that it opens, applies the plan, and checks the result.
type settingsStep struct {
	button string // the button's whole name
	// fields holds the arguments of submitSettingsForm. It is nil if the button opens the plan directly.
	fields []string
	// check is a shell command whose output must match the pattern in want. A leading "!" negates the pattern.
	check, want string
}

// fillScript sets the fields of the open form. Its argument is a list of [legend, name, value].
const fillScript = `((fields) => {
	const form = document.querySelector("dialog[open] form[data-command]");
	for (const [legend, name, value] of fields) {
		const area = legend ? [...form.querySelectorAll("fieldset")].find((f) => f.firstChild.textContent === legend) : form;
		if (!area) return "no fieldset " + legend;
		const find = (n) => area.querySelector("[name='" + n + "']");
		if (legend && !find(name)) {
			find("_new_name").value = name;
			find("_new_name").closest(".field").querySelector("button").click();
		}
		const input = find(name);
		if (!input) return "no field " + name;
		if (input.type === "checkbox") input.checked = value === "true";
		else if ((input.value = value) !== input.value) return name + " does not offer " + value;
		input.dispatchEvent(new Event("input", { bubbles: true }));
	}
	return "";
})`

// submitSettingsForm fills in the open form and submits it. A field is "NAME=VALUE", or "LEGEND:NAME=VALUE" for a pair
// in a fieldset.
func (s session) submitSettingsForm(fields ...string) {
	s.Helper()
	s.find("button", "^See the plan$")
	var list [][3]string
	for _, f := range fields {
		name, value, _ := strings.Cut(f, "=")
		legend, key, isPair := strings.Cut(name, ":")
		if !isPair {
			legend, key = "", name
		}
		list = append(list, [3]string{legend, key, value})
	}
	argument, err := json.Marshal(list)
	s.must(err)
	if problem := evaluate[string](s, fmt.Sprintf("%s(%s)", fillScript, argument)); problem != "" {
		s.Fatalf("cannot fill in %q: %s", fields, problem)
	}
	s.press("button", "^See the plan$")
}

func (s session) runSettingsSteps(c *failover.Cluster, hash string, steps ...settingsStep) {
	s.Helper()
	earlier := len(s.Problems()) // such as the refused request before the login
	s.navigate(hash)
	for _, step := range steps {
		s.Logf("%s: %s %q", hash, step.button, step.fields)
		s.press("button", "^"+regexp.QuoteMeta(step.button)+"$")
		if step.fields != nil {
			s.submitSettingsForm(step.fields...)
		}
		s.apply()
		s.awaitOutput(c, step.check, step.want)
		s.awaitCurrentConfig()
	}
	if problems := s.Problems()[earlier:]; len(problems) > 0 {
		s.Errorf("browser errors on %s: %q", hash, problems)
	}
}

// awaitCurrentConfig waits until the page shows the node's current configuration, so that it does not replace a button
// while the test presses it.
func (s session) awaitCurrentConfig() {
	s.Helper()
	evaluate[bool](s, `import("./live.js").then(async ({ live, refresh }) => (await refresh(), live.snapshot.state.running && (await live.config()), true))`)
}

// awaitOutput waits until the output of a shell command on node1 matches want, as described at settingsStep.
func (s session) awaitOutput(c *failover.Cluster, command, want string) {
	s.Helper()
	pattern, absent := strings.CutPrefix(want, "!")
	s.must(s.await(func() error {
		out, err := c.Sh("node1", command)
		if err == nil && regexp.MustCompile(pattern).MatchString(out) == absent {
			err = fmt.Errorf("%s = %q, want %s", command, out, want)
		}
		return err
	}))
}

func TestSettings_Properties(t *testing.T) {
	tier.Slow(t)
	s := adminSession(t, "node1")
	cleanUp(t, "pcs property set --force maintenance-mode= batch-limit= stonith-timeout= fencing-timeout=")
	sh(t, "node1", "pcs property set stonith-timeout=61s")
	const config = "pcs property config"
	s.runSettingsSteps(fixture.Cluster, "#/settings",
		settingsStep{"Enter maintenance mode", nil, config, "maintenance-mode=true"},
		settingsStep{"Leave maintenance mode", nil, config, "maintenance-mode=false"},
		settingsStep{"Edit batch-limit", []string{"batch-limit=7"}, config, "batch-limit=7"},
		// A property that is set under its older name keeps that name, so that the two names cannot disagree.
		settingsStep{"Edit fencing-timeout", []string{"stonith-timeout=62s"}, config, "stonith-timeout=62s"},
		settingsStep{"Reset fencing-timeout", nil, config, "!stonith-timeout"},
	)
	s.must(s.withSearchText("batch limit"))
	s.awaitText(`batch-limit[^$]*\b7\s+Default: 0`)
	s.awaitNoText("no-quorum-policy")
	s.press("button", "^Edit batch-limit$")
	s.submitSettingsForm("batch-limit=many")
	s.awaitText("'many' is not a valid batch-limit value")
	s.awaitOutput(fixture.Cluster, config, "batch-limit=7")
}

// withSearchText types into the search field of the properties page.
func (s session) withSearchText(text string) error {
	s.press("searchbox", "^Search properties$")
	return s.Key(text)
}

func TestSettings_Alerts(t *testing.T) {
	tier.Slow(t)
	s := adminSession(t, "node1")
	cleanUp(t, "pcs alert remove pager || true")
	const config = "pcs alert config"
	s.runSettingsSteps(fixture.Cluster, "#/settings/alerts",
		settingsStep{"Add alert ...", []string{"alert_id=pager", "path=/bin/true", "Options:password=Tulip-4711", "Meta attributes:timeout=9s"},
			config, `(?s)Alert: pager.*Path: /bin/true.*password=Tulip-4711.*timeout=9s`},
		settingsStep{"Edit alert pager", []string{"description=On call", "Meta attributes:timeout="},
			config, `(?s)On call.*password=Tulip-4711\s+Meta Attributes: \S+$`},
		settingsStep{"Add recipient to pager", []string{"recipient_value=https://ops:Rose-0815@pager.example/", "recipient_id=ops"},
			config, `Recipient: ops\s+Value: https://ops:Rose-0815@pager.example/`},
		// The form must not save the masked value in place of the secret.
		settingsStep{"Edit recipient ops", []string{"description=Night shift"}, config, `Night shift\s+Value: https://ops:Rose-0815@`},
	)
	s.awaitText("Night shift")
	if html := evaluate[string](s, "document.documentElement.outerHTML"); regexp.MustCompile("Tulip|Rose").MatchString(html) {
		t.Errorf("the page contains a secret:\n%s", html)
	}
	s.runSettingsSteps(fixture.Cluster, "#/settings/alerts",
		settingsStep{"Remove recipient ops", nil, config, "!Night shift"},
		settingsStep{"Remove alert pager", nil, config, "!pager"},
	)
}

func TestSettings_ACLs(t *testing.T) {
	tier.Slow(t)
	s := adminSession(t, "node1")
	cleanUp(t, "pcs property set --force enable-acl=; pcs acl user delete anna; pcs acl group delete ops; pcs acl role delete viewer; true")
	const config = "pcs acl config"
	s.runSettingsSteps(fixture.Cluster, "#/settings/acls",
		settingsStep{"Add role ...", []string{"role_id=viewer", "_scope=/cib"}, config, `Role: viewer\s+Permission: read xpath /cib`},
		settingsStep{"Add permission to viewer", []string{"_access=deny", "_scope_type=id", "_scope=mail"}, config, "deny id mail"},
		settingsStep{"Remove permission viewer-deny", nil, config, "!deny id mail"},
		settingsStep{"Add user ...", []string{"target_id=anna", "role_list=viewer"}, config, `User: anna\s+Roles: viewer`},
		settingsStep{"Unassign viewer from user anna", nil, config, `User: anna\s+Roles:\n`},
		settingsStep{"Assign role to user anna", []string{"role_id=viewer"}, config, `User: anna\s+Roles: viewer`},
		settingsStep{"Add group ...", []string{"group_id=ops"}, config, `Group: ops\s+Roles:\n`},
		settingsStep{"Assign role to group ops", []string{"role_id=viewer"}, config, `Group: ops\s+Roles: viewer`},
		settingsStep{"Enable ACLs", nil, config, "ACLs are enabled"},
		settingsStep{"Disable ACLs", nil, config, "ACLs are disabled"},
		settingsStep{"Unassign viewer from group ops", nil, config, `Group: ops\s+Roles:\n`},
		settingsStep{"Remove group ops", nil, config, "!ops"},
		settingsStep{"Remove user anna", nil, config, "!anna"},
		settingsStep{"Remove role viewer", nil, config, "!viewer"},
	)
}

// A user who is not hacluster changes permissions, and is warned before a permission or ACL change would lock them out.
func TestSettings_PermissionsAndLockout(t *testing.T) {
	tier.Slow(t)
	c := sharedCluster(t)
	addUser(t, "gina", "read write grant")
	s := newSession(t)
	s.must(s.Login("node1", "gina", "pw"))
	s.navigate("#/settings/acls")
	s.press("button", "^Enable ACLs$")
	s.awaitText("This change locks you out: gina will no longer be able to see or change anything")
	s.press("button", "^Cancel$")

	const list = "pcs pcsd permissions list"
	s.runSettingsSteps(c, "#/settings/permissions",
		settingsStep{"Add user or group ...", []string{"type=group", "name=ops"}, list, `group +ops +read$`},
		settingsStep{"Edit permissions of group ops", []string{"allow-write=true"}, list, `group +ops +read, write$`},
	)
	awaitNodeOutput(t, c, "node2", list, "ops")
	s.awaitOutput(c, "pcs history --since 1h", "gina on node1: pcs pcsd permissions set group ops read write")
	s.runSettingsSteps(c, "#/settings/permissions", settingsStep{"Remove permissions of group ops", nil, list, "!ops"})
	s.awaitNoText(`\bops\b`)

	s.press("button", "^Edit permissions of user gina$")
	if box := s.findAny("checkbox", "^full"); !box.Disabled {
		t.Error("a user without the full permission can select it")
	}
	s.submitSettingsForm("allow-grant=false")
	s.awaitText(`You \(gina\) lose these permissions: grant\. You cannot undo this yourself`)
	s.apply()
	s.awaitText("You cannot view the permissions")
}

// Users are offered only the actions that their permissions allow, and the node refuses the others.
func TestSettings_OffersOnlyPermittedActions(t *testing.T) {
	tier.Slow(t)
	sharedCluster(t)
	sh(t, "node1", "pcs alert create id=pager path=/bin/true && pcs alert recipient add pager value=ops && "+
		"pcs acl role create viewer read xpath /cib && pcs acl user create anna viewer && pcs stonith level add 1 node3 fence-node3")
	cleanUp(t, "pcs alert remove pager; pcs acl user delete anna; pcs acl role delete viewer; pcs stonith level clear")
	addUser(t, "rita", "read")
	type page struct{ hash, text string }
	grantPages := []page{{"#/settings/acls", "viewer"}, {"#/settings/permissions", "needs the grant permission"}, {"#/nodes", "node3"}}
	writePages := []page{{"#/settings", "no-quorum-policy"}, {"#/settings/alerts", "pager"}, {"#/node/node3", "Utilization"}, {"#/fencing", "Level 1"}}
	const grantCommands = `acl.create_role acl.remove_role acl.add_permission acl.remove_permission acl.create_target acl.remove_target
		acl.create_group acl.remove_group acl.assign_role_to_target acl.assign_role_to_group acl.unassign_role_from_target
		acl.unassign_role_from_group permissions.set host.auth cluster.node_add cluster.node_remove cluster.node_add_remote
		cluster.node_remove_remote stonith.confirm `
	const writeCommands = `cluster_property.set_properties alert.create_alert alert.update_alert alert.remove_alert alert.add_recipient
		alert.update_recipient alert.remove_recipient node.attribute node.utilization node.maintenance_unmaintenance_list cluster.stop
		cluster.start stonith.refresh fencing_topology.add_level fencing_topology.remove_levels_by_params`
	for _, user := range []struct {
		allow    string
		pages    []page
		commands string
	}{{"read", append(writePages, grantPages...), grantCommands + writeCommands}, {"write", grantPages, grantCommands}} {
		permit(t, "user", "rita", user.allow)
		s := newSession(t)
		s.must(s.Login("node1", "rita", "pw"))
		for _, p := range user.pages {
			s.must(s.Show(Screen{Name: p.hash, Hash: p.hash, Ready: p.text}))
			const actions = `[...document.querySelectorAll("main [data-action]")].map((b) => b.textContent).filter((t) => !/^Simulate/.test(t))`
			isPermitted := func(label string) bool { return user.allow == "write" && (label == "Standby" || label == "Stop") }
			if offered := slices.DeleteFunc(evaluate[[]string](s, actions), isPermitted); len(offered) > 0 {
				t.Errorf("%s offers %q to a user with the permission %s", p.hash, offered, user.allow)
			}
		}
		for _, command := range strings.Fields(user.commands) {
			if r := s.fetch("POST", "/api/gpcs/v1/do", `{"command":"`+command+`"}`); r.Status != 403 {
				t.Errorf("%s with the permission %s = %+v, want status 403", command, user.allow, r)
			}
		}
		if r := s.fetch("GET", "/api/gpcs/v1/permissions", ""); r.Status != 403 {
			t.Errorf("GET permissions with the permission %s = %+v, want status 403", user.allow, r)
		}
		const enable = `{"command":"cluster_property.set_properties","params":{"cluster_properties":{"enable-acl":"true"}}}`
		if r := s.fetch("POST", "/api/gpcs/v1/do", enable); r.Status != 403 && !strings.Contains(r.Text, `"ok":false`) {
			t.Errorf("enabling ACLs with the permission %s = %+v, want a refusal", user.allow, r)
		}
	}
}
