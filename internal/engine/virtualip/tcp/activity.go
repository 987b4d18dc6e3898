package tcp

import (
	"os"
	"strings"
)

// Activity returns a text that changes whenever a TCP connection of this host opens or closes, or "" if that is unknown. It
// costs much less than List, for which the kernel walks its whole hash table.
func Activity() string {
	text, _ := os.ReadFile("/proc/net/snmp")
	var names []string
	for line := range strings.Lines(string(text)) {
		if !strings.HasPrefix(line, "Tcp:") {
			continue
		}
		if names == nil {
			names = strings.Fields(line)
			continue
		}
		var counters []string
		for i, value := range strings.Fields(line) {
			if names[i] == "ActiveOpens" || names[i] == "PassiveOpens" || names[i] == "CurrEstab" {
				counters = append(counters, value)
			}
		}
		return strings.Join(counters, " ")
	}
	return ""
}
