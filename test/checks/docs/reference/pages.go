package reference

import (
	"embed"
	"fmt"
	"strings"
	"text/template"

	"gpcs/internal/auth"
	"gpcs/internal/base/report"
	"gpcs/internal/conf"
	"gpcs/internal/fence/watchdog"
	"gpcs/internal/history"
)

//go:embed templates/*.tmpl
var templateFiles embed.FS

// footer ends every generated page.
const footer = "\n---\n\nThis page is generated. Edit the code or the template, then run `go test ./test/checks/docs/reference -update`.\n"

// Pages returns the content of the generated pages by file name. root is the root directory of the repository.
func Pages(root string) (map[string]string, error) {
	templates, err := template.New("").Funcs(template.FuncMap{
		"commandIndex": commandIndex, "globalOptions": globalOptions, "tools": toolSections,
		"properties": propertyTable, "metaAttributes": metaAttributeTable, "ignored": ignoredTable,
		"values": validValues, "pcsdRoutes": pcsdRouteTable, "apiCommands": apiCommandTable,
		"deviceOptions": deviceOptionTable, "builtinAgent": builtinAgentTable,
		"findings":     func() (string, error) { return findingSections(root) },
		"nativeRoutes": func() (string, error) { return nativeRouteTable(root) },
		"metrics":      func(prefix string) (string, error) { return metricTable(root, prefix) },
	}).ParseFS(templateFiles, "templates/*.tmpl")
	if err != nil {
		return nil, err
	}
	defaults := map[string]any{
		"DeviceSyncMS":   conf.DefaultDeviceSync.Milliseconds(),
		"SessionSeconds": auth.SessionIdle.Seconds(), "WatchdogSeconds": watchdog.DefaultTimeout.Seconds(),
		"HistoryMiB": history.DefaultLimit.Bytes >> 20, "HistoryDays": history.DefaultLimit.Days,
	}
	pages := commandPages()
	for _, t := range templates.Templates() {
		var text strings.Builder
		if err := t.Option("missingkey=error").Execute(&text, defaults); err != nil {
			return nil, err
		}
		pages[strings.TrimSuffix(t.Name(), ".tmpl")] = text.String()
	}
	for name, text := range pages {
		pages[name] = strings.TrimSpace(text) + "\n" + footer
	}
	return pages, nil
}

// table formats a Markdown table without a final newline. An empty cell is shown as a dash.
func table(header []string, rows [][]string) string {
	line := func(cells []string) string {
		text := "|"
		for _, cell := range cells {
			if cell == "" {
				cell = "-"
			}
			text += " " + strings.NewReplacer("|", `\|`, "\n", " ").Replace(cell) + " |"
		}
		return text
	}
	lines := []string{line(header), "|" + strings.Repeat(" --- |", len(header))}
	for _, row := range rows {
		lines = append(lines, line(row))
	}
	return strings.Join(lines, "\n")
}

// code formats values as a comma-separated list of code spans. It skips empty values.
func code(values ...string) string {
	var spans []string
	for _, v := range values {
		if v != "" {
			spans = append(spans, fmt.Sprintf("`%s`", v))
		}
	}
	return strings.Join(spans, ", ")
}

var markup = strings.NewReplacer(`\`, `\\`, "<", `\<`, "*", `\*`, "`", "\\`", "](", `]\(`)

// sentence escapes plain text for Markdown, capitalizes a first word that is all letters, and adds a final period.
func sentence(text string) string {
	text = markup.Replace(strings.TrimSpace(text))
	if text == "" {
		return ""
	}
	if first, _, _ := strings.Cut(text, " "); first != "gpcs" && strings.Trim(first, "abcdefghijklmnopqrstuvwxyz") == "" {
		text = report.Capitalize(text)
	}
	return strings.TrimSuffix(text, ".") + "."
}
