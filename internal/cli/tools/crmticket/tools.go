// Package crmticket implements crm_ticket.
package crmticket

import (
	"gpcs/internal/cli/tools/tool"
)

// Tools returns the tools of this package by name.
func Tools() map[string]tool.Tool {
	return map[string]tool.Tool{
		"crm_ticket": {
			Summary: "Show and change tickets.",
			Example: "--info",
			Main:    tool.WithXMLOutput(crmTicketOptions, crmTicket),
		},
	}
}
