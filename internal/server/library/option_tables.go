package library

import (
	"gpcs/internal/admin/constraint"
	"gpcs/internal/cib/option"
)

// optionTables returns the tables that param.Param.Options refers to.
func optionTables() map[string][]option.Property {
	return map[string][]option.Property{
		"properties": option.Properties(), "meta": option.MetaAttributes(), "clone": option.CloneMetaAttributes(),
		"operation": option.OperationOptions(), "operation_defaults": option.OperationDefaults(),
		"resource_set": constraint.SetOptions(), "colocation_set": constraint.ColocationSetOptions(),
		"order_set": constraint.OrderSetOptions(), "ticket_set": constraint.TicketSetOptions(),
		"ticket": constraint.TicketOptions(),
		"link":   linkOptions, "qnetd": qnetdOptions, "quorum_device": quorumDeviceOptions,
		"heuristics": heuristicsOptions, "sbd": sbdOptions,
	}
}

// The option tables for the forms of links, the quorum device and SBD. Package conf validates the values.
var (
	linkOptions = []option.Property{
		{Name: "link_priority", Type: "integer", Default: "1", Summary: "In passive mode, the working link with the highest priority carries the traffic"},
		{Name: "mcastport", Type: "integer", Summary: "The port of the link. The default is 5405 plus the link number"},
		{Name: "linknumber", Type: "integer", Summary: "From 0 to 7. The default is the lowest unused number"},
	}
	qnetdOptions = []option.Property{
		{Name: "host", Summary: "The name of the qnetd server"},
		{Name: "algorithm", Values: []string{"ffsplit", "lms"},
			Summary: "With ffsplit, the device has one vote. With lms, the last node that reaches the server keeps quorum"},
		{Name: "port", Type: "integer", Default: "5403", Summary: "The TCP port of the qnetd server"},
		{Name: "tie_breaker", Default: "lowest", Summary: "The node whose partition wins a tie: lowest, highest or a node ID"},
		{Name: "tls", Values: []string{"on", "off", "required"}, Default: "on", Summary: "Whether the connection uses TLS"},
	}
	quorumDeviceOptions = []option.Property{
		{Name: "timeout", Type: "integer", Default: "10000", Summary: "How long the device's vote stays valid, in milliseconds"},
		{Name: "sync_timeout", Type: "integer", Default: "30000", Summary: "How long to wait for the vote after a membership change, in milliseconds"},
	}
	heuristicsOptions = []option.Property{
		{Name: "mode", Values: []string{"off", "on", "sync"}, Default: "off",
			Summary: "When the commands run: never, regularly, or only at membership changes"},
		{Name: "interval", Type: "integer", Summary: "The time between regular runs, in milliseconds"},
		{Name: "timeout", Type: "integer", Summary: "The timeout of a regular run, in milliseconds"},
	}
	sbdOptions = []option.Property{
		{Name: "SBD_WATCHDOG_TIMEOUT", Type: "integer", Default: "5",
			Summary: "Seconds until the watchdog resets a node. With shared disks, the timeout on the disks applies instead"},
		{Name: "SBD_DELAY_START", Default: "no", Summary: "Whether a node waits after boot before it joins: yes, no or a number of seconds"},
		{Name: "SBD_STARTMODE", Values: []string{"always", "clean"}, Default: "always",
			Summary: "With clean, a node that was fenced by disk does not start until its slot is cleared"},
		{Name: "SBD_TIMEOUT_ACTION", Default: "flush,reboot", Summary: "What a node does when it fences itself"},
	}
)
