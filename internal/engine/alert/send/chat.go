package send

import (
	"net/url"
	"strings"

	"gpcs/internal/engine/alert"
)

// formatOf returns the format of a webhook. Slack is recognized by its host, because it would read the plain JSON as markup.
func formatOf(t alert.Target) string {
	if u, err := url.Parse(t.Recipient); t.Option("format") == "" && err == nil && strings.EqualFold(u.Hostname(), "hooks.slack.com") &&
		strings.HasPrefix(u.Path, "/services/") { // the other paths start workflows, which may read any field
		return "slack"
	}
	return t.Option("format")
}

// slackPost returns a message in which no character has a special meaning for Slack.
func slackPost(m Message) map[string]any {
	return map[string]any{"text": strings.NewReplacer("&", "&amp;", "<", "&lt;", ">", "&gt;").Replace(m.Text), "mrkdwn": false}
}

// mattermostPost returns a message as a code block, in which Mattermost finds neither mentions nor links.
func mattermostPost(m Message) map[string]any {
	fence := "```"
	for strings.Contains(m.Text, fence) {
		fence += fence
	}
	return map[string]any{"text": fence + "\n" + m.Text + "\n" + fence}
}
