package catalog

import (
	"gpcs/internal/agent/metadata"
	"gpcs/internal/cib"
	"strings"
)

// completeFenceMetadata adds the cluster's start and stop actions to fence agent metadata. It also marks the parameters
// that the cluster supplies as optional. It returns text unchanged if text is not XML.
func completeFenceMetadata(text []byte) []byte {
	agent, err := cib.ParseElement(text)
	if err != nil {
		return text
	}
	actions := agent.SelectElement("actions")
	if actions == nil {
		actions = agent.CreateElement("actions")
	}
	for _, name := range metadata.ClusterActions {
		if actions.FindElement("action[@name='"+name+"']") == nil {
			actions.AddChild(cib.NewElement("action", "name", name, "timeout", metadata.ClusterActionTimeout))
		}
	}
	for _, p := range agent.FindElements("parameters/parameter") {
		if name := cib.Value(p, "name"); name == "action" || name == "plug" || name == "port" {
			p.CreateAttr("required", "0")
		}
	}
	indentText(agent, "\n")
	return cib.Print(agent)
}

// indentText puts the text of each element on a line of its own. newline is the line break and indentation before e.
func indentText(e *cib.Element, newline string) {
	children := e.ChildElements()
	if text := e.Text(); len(children) == 0 && strings.TrimSpace(text) != "" {
		e.SetText(newline + "  " + text + newline)
	}
	for _, child := range children {
		indentText(child, newline+"  ")
	}
}
