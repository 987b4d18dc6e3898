package packaging

import (
	"encoding/json"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"
)

type alertRule struct{ Alert, Expr string }

func readFile(t *testing.T, name string) []byte {
	t.Helper()
	data, err := os.ReadFile(name)
	if err != nil {
		t.Fatal(err)
	}
	return data
}

func alertRules(t *testing.T) []alertRule {
	t.Helper()
	var file struct{ Groups []struct{ Rules []alertRule } }
	if err := yaml.Unmarshal(readFile(t, "monitoring/gpcs.rules.yml"), &file); err != nil || len(file.Groups) != 1 {
		t.Fatalf("read the rules: %d groups, error %v; want one group", len(file.Groups), err)
	}
	return file.Groups[0].Rules
}

func dashboardQueries(t *testing.T) (queries []string) {
	t.Helper()
	var dashboard struct {
		Panels []struct{ Targets []struct{ Expr string } }
	}
	if err := json.Unmarshal(readFile(t, "monitoring/gpcs.dashboard.json"), &dashboard); err != nil || len(dashboard.Panels) == 0 {
		t.Fatalf("read the dashboard: %d panels, error %v", len(dashboard.Panels), err)
	}
	for _, panel := range dashboard.Panels {
		for _, target := range panel.Targets {
			queries = append(queries, target.Expr)
		}
	}
	return queries
}

func TestMonitoring_Promtool(t *testing.T) {
	if _, err := exec.LookPath("promtool"); err != nil {
		t.Skip("NOT RUN: promtool is not installed; on Debian 'scripts/setup promtool' installs it")
	}
	// The dashboard's queries are checked as recording rules.
	panels := "groups:\n- name: dashboard\n  rules:\n"
	for _, query := range dashboardQueries(t) {
		quoted, _ := json.Marshal(strings.ReplaceAll(query, "$__rate_interval", "5m")) // a string always encodes
		panels += "  - {record: panel, expr: " + string(quoted) + "}\n"
	}
	panelFile := t.TempDir() + "/panels.yml"
	if err := os.WriteFile(panelFile, []byte(panels), 0o600); err != nil {
		t.Fatal(err)
	}
	for _, args := range [][]string{
		{"check", "rules", "monitoring/gpcs.rules.yml"}, {"test", "rules", "monitoring/testdata/rules_test.yml"}, {"check", "rules", panelFile},
	} {
		if out, err := exec.Command("promtool", args...).CombinedOutput(); err != nil {
			t.Errorf("promtool %s: %v\n%s", strings.Join(args, " "), err, out)
		}
	}
}

func TestMonitoring_EveryAlertHasCases(t *testing.T) {
	cases := string(readFile(t, "monitoring/testdata/rules_test.yml"))
	for _, rule := range alertRules(t) {
		if !strings.Contains(cases, "{alertname: "+rule.Alert+",") || !strings.Contains(cases, "- alertname: "+rule.Alert+"\n") {
			t.Errorf("%s needs a case in which it is silent and one in which it fires", rule.Alert)
		}
	}
}

// The metrics reference is generated from the metrics that gpcsd serves. It has one row for each metric, with its labels.
func TestMonitoring_UsesOnlyExistingMetrics(t *testing.T) {
	reference := string(readFile(t, "../docs/reference/metrics.md"))
	queries := dashboardQueries(t)
	for _, rule := range alertRules(t) {
		queries = append(queries, rule.Expr)
	}
	selector := regexp.MustCompile(`\b((?:gpcs|ha_cluster|process)_\w+|up)\b(?:\{([^}]*)\})?`)
	matcher := regexp.MustCompile(`(\w+)=~?"([^"]*)"`)
	for _, query := range queries {
		selectors := selector.FindAllStringSubmatch(query, -1)
		if len(selectors) == 0 {
			t.Errorf("%s uses no known metric", query)
		}
		for _, s := range selectors {
			row := regexp.MustCompile("(?m)^\\| `" + s[1] + "` .*").FindString(reference)
			if row == "" && s[1] != "up" { // Prometheus adds the "up" metric and the job and cluster labels
				t.Errorf("%s: there is no metric %s", query, s[1])
			}
			for _, m := range matcher.FindAllStringSubmatch(s[2], -1) {
				if m[1] != "job" && m[1] != "cluster" && !strings.Contains(row, "`"+m[1]+"`") {
					t.Errorf("%s: %s has no label %s", query, s[1], m[1])
				}
				for value := range strings.SplitSeq(m[2], "|") {
					if m[1] == "status" && !regexp.MustCompile(`[( ]`+value+`[,)]`).MatchString(row) {
						t.Errorf("%s: %s has no status %s", query, s[1], value)
					}
				}
			}
		}
	}
}
