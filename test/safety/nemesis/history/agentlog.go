package history

import (
	"fmt"
	"strings"
	"time"

	"gpcs/test/safety/oracle"
)

// ParseAgentLog returns the events in the log of the writer's agent and the fabric's agent. A line is "NODE NAME
// SECONDS.MICROSECONDS". The function at converts a wall-clock time to the time of the history.
func ParseAgentLog(log string, at func(time.Time) time.Duration) (events []oracle.Event, err error) {
	for line := range strings.Lines(log) {
		var node, name string
		var seconds, micros int64
		if _, err := fmt.Sscanf(line, "%s %s %d.%d", &node, &name, &seconds, &micros); err != nil {
			return nil, fmt.Errorf("parse line %q of the agents' log: %w", line, err)
		}
		entry := eventsOfEntry(name, Instance(node))
		if entry == nil {
			return nil, fmt.Errorf("parse line %q of the agents' log: unknown name", line)
		}
		for _, e := range entry {
			e.At, e.Node, e.Name = at(time.Unix(seconds, micros*1000)), node, name
			events = append(events, e)
		}
	}
	return events, nil
}

func eventsOfEntry(name, instance string) []oracle.Event {
	switch name {
	case oracle.Start:
		return []oracle.Event{{Kind: oracle.Call, Resource: instance}, {Kind: oracle.Active, Resource: instance}}
	case oracle.Stop:
		return []oracle.Event{{Kind: oracle.Call, Resource: instance}, {Kind: oracle.Inactive, Resource: instance}}
	case oracle.Promote, oracle.Demote:
		return []oracle.Event{{Kind: oracle.Call, Resource: Writer}}
	case "failure":
		return []oracle.Event{{Kind: oracle.Cause, Scope: oracle.Scope{Resources: []string{instance}}}}
	case "promoted-failure":
		return []oracle.Event{{Kind: oracle.Cause, Scope: oracle.Scope{Resources: []string{instance, Writer}}}}
	case "off":
		return []oracle.Event{{Kind: oracle.Fence}, {Kind: oracle.StorageOff}}
	case "on":
		return []oracle.Event{{Kind: oracle.StorageOn}}
	}
	return nil
}
