package send

import (
	"net/url"
	"strings"

	"gpcs/internal/engine/alert"
)

// formatOf returns the format of a webhook. Two services are recognized by their hosts: Slack would read the plain JSON as markup, and
// Teams would accept it and show nothing.
func formatOf(t alert.Target) string {
	u, err := url.Parse(t.Recipient)
	if t.Option("format") != "" || err != nil {
		return t.Option("format")
	}
	switch host := strings.ToLower(u.Hostname()); {
	case host == "hooks.slack.com" && strings.HasPrefix(u.Path, "/services/"): // the other paths start workflows, which may read any field
		return "slack"
	case strings.HasSuffix(host, ".logic.azure.com") || strings.HasSuffix(host, ".api.powerplatform.com"):
		return "teams"
	}
	return ""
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

// teamsPost returns a message with the Adaptive Card that a Teams workflow posts. The lines are text runs, which have no Markdown.
// The fields of the plain JSON remain, because other Power Automate flows have the same hosts and may read them.
func teamsPost(m Message) any {
	type object = map[string]any
	var blocks []object
	for i, line := range strings.FieldsFunc(m.Text, func(r rune) bool { return r == '\n' }) {
		run := object{"type": "TextRun", "text": line}
		if i == 0 {
			run["weight"] = "bolder"
		}
		blocks = append(blocks, object{"type": "RichTextBlock", "spacing": "small", "inlines": []object{run}})
	}
	card := object{"$schema": "http://adaptivecards.io/schemas/adaptive-card.json", "type": "AdaptiveCard", "version": "1.2", "body": blocks}
	return struct {
		Message
		Type        string   `json:"type"`
		Attachments []object `json:"attachments"`
	}{m, "message", []object{{"contentType": "application/vnd.microsoft.card.adaptive", "content": card}}}
}
