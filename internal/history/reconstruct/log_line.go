package reconstruct

import (
	"bytes"
	"cmp"
	"slices"
	"strconv"
	"strings"
	"time"

	"gpcs/internal/base/lazyregexp"
)

var (
	// linePrefix matches the start of a line in syslog, the journal, and the files of Pacemaker and Corosync. Its groups are the month
	// and the day, or else the ISO date; the time, its fraction and its zone; the host; and the program.
	linePrefix = lazyregexp.Of(`^\x{feff}?(?:(\pL{3,5}|\d\d?\pL)\.? +(\d\d?) |(?:\pL{2,4}\.? )?(\d{4}-\d\d-\d\d)[T ])` +
		`(\d\d:\d\d:\d\d)(\.\d+)?(Z|[+-]\d\d:?\d\d| [+-]\d\d(?:\d\d)?\b| UTC\b)? +(?:\[\d+\] +)?(\S+) +([^\s\[:]+)`)
	// zoneName matches the start of a line of "journalctl -o short-full" with an abbreviated zone. Abbreviations are ambiguous.
	zoneName = lazyregexp.Of(`^(\x{feff}?\pL{2,4}\.? \d{4}-\d\d-\d\d [\d:.]+) ([A-Z]{3,5}) `)
	// messagePrefix matches what precedes the message: the process ID, the function, the severity and Corosync's subsystem.
	messagePrefix = lazyregexp.Of(`^\s*(?:\[\d+\])?:?\s*(?:\([^)]*\))?\s*(?:(crit|error|warning|notice|info)\b:?)?\s*(?:\[[A-Z ]+\] )?`)
	// functionPrefix matches the function that follows the severity in the detail log of Pacemaker 1.1.
	functionPrefix = lazyregexp.Of(`^[a-z]+(?:_[a-z]+)*:\s+`)
	// agentName matches the program in a line that a resource agent logs, such as IPaddr2(vip).
	agentName = lazyregexp.Of(`^[\w.-]+\(([^)\s]+)\)$`)
)

// IsLog reports whether the beginning of a file has a line in the format of a log.
func IsLog(head []byte) bool {
	const maxPrefix = 200
	for line := range bytes.Lines(head) {
		if line = line[:min(len(line), maxPrefix)]; bytes.Count(line, []byte(":")) >= 2 && linePrefix().Match(line) {
			return true
		}
	}
	return false
}

// parseLogLine returns the event in a line. ok is false for all other lines.
func parseLogLine(raw []byte) (e LogEntry, ok bool) {
	isFromAgent := contains(raw, ")[") && (contains(raw, " ERROR: ") || contains(raw, " CRIT: "))
	if !isFromAgent && !mayMatch(raw) {
		return e, false
	}
	line := string(raw)
	if m := zoneName().FindStringSubmatch(line); m != nil && m[2] != "UTC" {
		line = m[1] + " " + line[len(m[0]):]
	}
	m := linePrefix().FindStringSubmatch(line)
	if m == nil || !e.parseTime(m[1], m[2], m[3], m[4]+m[5], m[6]) {
		return e, false
	}
	program, message := currentName(m[8]), strings.TrimSpace(line[len(m[0]):])
	prefix := messagePrefix().FindStringSubmatch(message)
	message, _, _ = strings.Cut(message[len(prefix[0]):], " | ") // only the detail log has the rest
	if program != m[8] || program == "pacemakerd" {
		message = message[len(functionPrefix().FindString(message)):]
	}
	message = strings.TrimSpace(message)
	e.host, e.text = m[7], m[8]+": "+message
	if agent := agentName().FindStringSubmatch(program); agent != nil && isFromAgent {
		e.kind, e.groups = logAgentOutput, agent[1:]
		return e, true
	}
	for _, p := range logPatterns {
		if !strings.HasPrefix(program, p.program) || !strings.Contains(message, p.keyword) {
			continue
		}
		if groups := p.pattern().FindStringSubmatch(message); groups != nil {
			e.kind, e.groups = p.kind, groups[1:]
			return e, true
		}
	}
	e.kind = logError
	return e, (prefix[1] == "error" || prefix[1] == "crit") && (strings.HasPrefix(program, "pacemaker") || program == "corosync" || program == "sbd")
}

// currentName returns the name that a program has since Pacemaker 2.0.
func currentName(program string) string {
	for current, old := range oldNames {
		if program == old {
			return current
		}
	}
	return program
}

// mayMatch rules out most lines without a regular expression.
func mayMatch(line []byte) bool {
	return contains(line, " error") || contains(line, "\terror") || contains(line, "crit:") || slices.ContainsFunc(logPatterns, func(p logPattern) bool {
		return contains(line, p.keyword)
	})
}

func contains(line []byte, text string) bool { return bytes.Contains(line, []byte(text)) }

// parseTime sets the time of an entry. It takes either a month and a day, or an ISO date.
func (e *LogEntry) parseTime(month, day, date, clock, zone string) bool {
	layout, text := time.DateTime, date+" "+clock
	if date == "" {
		layout, text = "1 2 15:04:05", strconv.Itoa(monthNumber(month))+" "+day+" "+clock
	}
	if e.hasZone, e.isPrecise = zone != "", strings.Contains(clock, "."); e.hasZone {
		if zone = strings.NewReplacer(":", "", " ", "", "UTC", "Z").Replace(zone); len(zone) == len("+01") {
			zone += "00"
		}
		layout, text = layout+"Z0700", text+zone
	}
	var err error
	e.written, err = time.Parse(layout, text)
	return err == nil
}

// monthNames holds the abbreviations that journalctl prints in English, German, French, Spanish, Italian, Portuguese, Dutch and Russian.
var monthNames = [12]string{"jan janv ene gen янв", "feb févr fev фев", "mar mär mars mrt мар", "apr avril avr abr апр", "may mai mag mei мая май",
	"jun juin giu июн", "jul juil lug июл", "aug août ago авг", "sep sept set сен", "oct okt ott out окт", "nov ноя", "dec dez déc dic дек"}

// monthNumber returns the number of a month, or 0. Chinese, Japanese and Korean have the number itself, followed by one character.
func monthNumber(name string) int {
	number, _ := strconv.Atoi(strings.TrimRight(name, "月월"))
	return cmp.Or(number, 1+slices.IndexFunc(monthNames[:], func(names string) bool {
		return strings.Contains(" "+names+" ", " "+strings.ToLower(name)+" ")
	}))
}
