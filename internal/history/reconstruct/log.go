package reconstruct

import (
	"regexp"
	"slices"
	"time"

	"gpcs/internal/base/lazyregexp"
)

// logKind classifies a log line. The comments list the groups of its pattern.
type logKind int

const (
	logInput         logKind = iota // transition number, file name
	logResult                       // operation, resource, node, result
	logNodeLost                     // node
	logNodeJoined                   // node
	logShutdown                     // node that has requested its shutdown; empty for the logging node
	logStarting                     //
	logNoQuorum                     //
	logNoGoodbye                    // Corosync has lost a node that did not announce its departure
	logTokenLost                    // token timeout in ms
	logFenceRequest                 // client, target
	logFenceDevice                  // target, device
	logFenceResult                  // action, target, delegate, client, origin, result
	logFenceReason                  // target, reason
	logFenceOutput                  //
	logStall                        // ms
	logCorosyncGone                 //
	logDaemonExit                   // daemon
	logAgentOutput                  // resource
	logOutOfMemory                  //
	logLinkDown                     //
	logWatchdogReset                // the node that has sent a fencing message to SBD, if the line names one
	logSBDWarning                   //
	logFailure                      // result, exit reason, operation, resource, node, local time; each transition repeats it
	logBoot                         //
	logAdoption                     // Pacemaker has started, and found its daemons still running
	logUncleanStart                 // ms since the host's previous entry; see LogFile
	logError                        // any other error of a cluster daemon
)

// isAlarming reports whether a healthy cluster never logs such a line.
func (k logKind) isAlarming() bool {
	return slices.Contains([]logKind{logNoGoodbye, logTokenLost, logFenceReason, logStall, logCorosyncGone, logDaemonExit, logWatchdogReset,
		logFailure, logError}, k)
}

// LogEntry is a log line that describes an event.
type LogEntry struct {
	kind   logKind
	groups []string
	host   string // replaced by the node's name once that is known
	text   string // the program and its message
	file   *LogFile

	written   time.Time // as the line states it. Without a zone it is read as UTC, and without a year the year is 0
	hasZone   bool
	isPrecise bool  // the line has milliseconds
	at        int64 // Unix ms, once the zone is known
}

// namedNode returns the node whose membership, result or fencing request an entry reports, or "".
func (e LogEntry) namedNode() string {
	switch e.kind {
	case logNodeJoined, logNodeLost:
		return e.groups[0]
	case logResult:
		return e.groups[2]
	case logFenceResult:
		return fencingID().ReplaceAllString(e.groups[4], "")
	}
	return ""
}

// fencingID matches what Pacemaker 2.0 and older append to the name of the node that has requested a fencing.
var fencingID = lazyregexp.Of(`\.[0-9a-f]{8}$`)

// logPattern recognizes one message of Pacemaker 1.1.15 to 3.0, Corosync or Linux. keyword is a quick test before the pattern.
type logPattern struct {
	kind             logKind
	program, keyword string
	pattern          func() *regexp.Regexp
}

const (
	controld   = "pacemaker-controld"
	fenced     = "pacemaker-fenced"
	schedulerd = "pacemaker-schedulerd"
)

// oldNames maps the daemons to their names in Pacemaker 1.1.
var oldNames = map[string]string{controld: "crmd", fenced: "stonith-ng", schedulerd: "pengine", "pacemaker-execd": "lrmd",
	"pacemaker-attrd": "attrd", "pacemaker-based": "cib"}

var logPatterns = []logPattern{
	{logInput, schedulerd, "saving inputs", lazyregexp.Of(`^Calculated transition (\d+).*/(pe-[a-z]+-\d+)`)},
	{logResult, controld, "Result of ", lazyregexp.Of(`^Result of (\S+) operation for (\S+) on (\S+): (.+)`)},
	{logNodeLost, controld, "is now lost", lazyregexp.Of(`^Node (\S+) state is now lost`)},
	{logNodeJoined, controld, "is now member", lazyregexp.Of(`^Node (\S+) state is now member`)},
	{logShutdown, "pacemaker-attrd", "shutdown[", lazyregexp.Of(`^Setting shutdown\[([^\]]+)\].* -> [1-9]`)},
	{logShutdown, "pacemakerd", "Shut", lazyregexp.Of(`^(?:Shutting down Pacemaker|Shutdown complete)()`)},
	{logStarting, "pacemakerd", "Starting Pacemaker", lazyregexp.Of(`^Starting Pacemaker`)},
	{logNoQuorum, controld, "Quorum lost", lazyregexp.Of(`^Quorum lost`)},
	{logNoGoodbye, "corosync", "leave message", lazyregexp.Of(`^Failed to receive the leave message`)},
	{logTokenLost, "corosync", "A processor failed", lazyregexp.Of(`^A processor failed(?:.*token timed out \((\d+)ms\))?`)},
	{logFenceRequest, fenced, "wants to fence", lazyregexp.Of(`^Client (\S+?)(?:\.[0-9a-f]{8})? wants to fence \(\w+\) '?([^\s']+)`)},
	{logFenceDevice, fenced, " returned 0", lazyregexp.Of(`^Operation '(?:reboot|off)'.* targeting (\S+) using (\S+) returned 0`)},
	{logFenceResult, fenced, " targeting ",
		lazyregexp.Of(`^Operation '(reboot|off|on)' targeting (\S+)(?: (?:by|on) (\S+))? for (\S+)@([^\s:]+): (.+)`)},
	{logFenceResult, fenced, "Operation ", lazyregexp.Of(`^Operation (reboot|off|on) of (\S+) by (\S+) for (\S+)@([^\s:]+): (.+)`)},
	{logFenceReason, schedulerd, "will be fenced", lazyregexp.Of(`^(?:(?:Cluster|Remote|Guest) n|N)ode (\S+) will be fenced[^:]*(?:: (.*))?`)},
	{logFailure, schedulerd, "Unexpected result",
		lazyregexp.Of(`^Unexpected result \(([^:]+?)(?:: (.*))?\) was recorded for (\S+) of ([^\s:]+)\S* on (\S+) at (\w{3} +\d+ [\d:]{8} \d{4})`)},
	{logBoot, "kernel", "Linux version ", lazyregexp.Of(`^(?:\[[ \d.]+\] )?Linux version `)},
	{logAdoption, "pacemakerd", "Tracking existing", lazyregexp.Of(`^Tracking existing`)},
	{logFenceOutput, fenced, "fence_", lazyregexp.Of(`^fence_\S+\[\d+\] (?:error output|stderr:) \[ *[^ \]]`)},
	{logStall, "corosync", "not scheduled", lazyregexp.Of(`^Corosync main process was not scheduled.* for (\d+)`)},
	{logCorosyncGone, "pacemaker", "onnection",
		lazyregexp.Of(`^(?:Connection to the CPG API failed|Lost connection to (?:the )?(?:cluster layer|Corosync))`)},
	{logDaemonExit, "pacemakerd", "pacemaker-", lazyregexp.Of(`^(pacemaker-[a-z]+)\[\d+\] (?:terminated with signal|exited with status [1-9]|is unresponsive)`)},
	{logAgentOutput, "pacemaker-execd", "[ ", lazyregexp.Of(`^(\S+)_(?:[a-z]+|migrate_[a-z]+)_\d+[\[:]\d+[\]:] ?(?:error output|stderr) \[ *[^ \]]`)},
	{logOutOfMemory, "kernel", "ut of memory", lazyregexp.Of(`[Oo]ut of memory(?: \(\w+\))?: Kill(?:ed)? process`)},
	{logLinkDown, "corosync", " is down", lazyregexp.Of(`^link: host: \d+ link: \d+ is down`)},
	{logWatchdogReset, "sbd", "Received command", lazyregexp.Of(`Received command (?:reset|off|crashdump) from (\S+)`)},
	{logWatchdogReset, "sbd", " requested a ", lazyregexp.Of(` requested a (?:reset|shutoff|crashdump)()$`)},
	{logWatchdogReset, "sbd", "Rebooting system", lazyregexp.Of(`Rebooting system()`)},
	{logSBDWarning, "sbd", "No liveness", lazyregexp.Of(`Latency: No liveness`)},
	{logSBDWarning, "sbd", " is outdated", lazyregexp.Of(`Servant \S+ is outdated`)},
}
