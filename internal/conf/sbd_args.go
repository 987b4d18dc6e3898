package conf

import (
	"fmt"
	"slices"
	"strings"

	"gpcs/internal/base/lazyregexp"
)

// SBDLetters is the getopt(3) option string of sbd.
const SBDLetters = "hDRWTPcZzvd:n:w:1:2:3:4:5:t:F:I:s:p:S:r:C:"

// ParseSBDArgs splits sbd's arguments into options and other arguments. As with getopt(3), the two may be mixed.
func ParseSBDArgs(argv []string) (options []Attr, rest []string, err error) {
	for i := 0; i < len(argv); i++ {
		arg := argv[i]
		if arg == "--" {
			return options, append(rest, argv[i+1:]...), nil
		}
		if len(arg) < 2 || arg[0] != '-' {
			rest = append(rest, arg)
			continue
		}
		for arg = arg[1:]; arg != ""; {
			letter := arg[:1]
			at := strings.Index(SBDLetters, letter)
			if at < 0 || letter == ":" {
				return options, rest, fmt.Errorf("sbd: invalid option -- '%s'", letter)
			}
			arg = arg[1:]
			value := ""
			if at+1 < len(SBDLetters) && SBDLetters[at+1] == ':' {
				if value, arg = arg, ""; value == "" {
					if i++; i == len(argv) {
						return options, rest, fmt.Errorf("sbd: option requires an argument -- '%s'", letter)
					}
					value = argv[i]
				}
			}
			options = append(options, Attr{letter, value})
		}
	}
	return options, rest, nil
}

// sbdOptionSettings maps sbd options to their equivalent settings.
var sbdOptionSettings = map[string]string{"r": "SBD_TIMEOUT_ACTION", "w": "SBD_WATCHDOG_DEV"}

// sbdIgnoredOptions explains, for each option in SBD_OPTS that has no effect, what gpcs does instead.
var sbdIgnoredOptions = map[string]string{
	"D": "the sbd daemon also ignores this option",
	"C": "the watchdog is stopped before a crash dump", "F": "a lost device is retried every second",
	"I": "the device I/O timeout is always 3 s", "R": "gpcsd-watchdog always requests real-time priority",
	"T": "gpcs reads and uses the watchdog's actual timeout", "Z": "the requested fencing action is always executed unchanged",
	"c": "a node in a quorate partition is not reset when it loses its devices",
	"p": "gpcsd replaces the sbd daemon", "t": "a lost device is retried every second",
	"v": "the gpcsd log level applies", "z": "a node keeps running while it can access its devices or is in a quorate partition",
	"5": "gpcs does not warn if the watchdog is fed late",
}

// SBDSettings converts the options in SBD_OPTS to the settings that they override, as sbd does. Each option that has no
// equivalent setting is returned as a separate SBD_OPTS entry.
func SBDSettings(settings []Attr) []Attr {
	var out []Attr
	var disks []string
	count := map[string]int{}
	set := func(name, value string) {
		out = append(slices.DeleteFunc(out, func(a Attr) bool { return a.Name == name }), Attr{name, value})
	}
	plain := func(a Attr) bool { return a.Name != "SBD_OPTS" }
	for _, a := range settings {
		if plain(a) {
			out = append(out, a)
		}
	}
	for _, a := range settings {
		if plain(a) {
			continue
		}
		options, rest, err := ParseSBDArgs(strings.Fields(a.Value))
		if err != nil || len(rest) > 0 {
			out = append(out, a)
			continue
		}
		for _, o := range options {
			count[o.Name]++
			switch o.Name {
			case "d":
				disks = append(disks, o.Value)
				set("SBD_DEVICE", strings.Join(disks, ";"))
			case "S":
				set("SBD_STARTMODE", map[string]string{"0": "always", "1": "clean"}[o.Value])
			case "P": // each -P toggles the setting
				set("SBD_PACEMAKER", []string{"no", "yes"}[count["P"]%2])
			case "W":
				if count["W"]%2 == 0 {
					set("SBD_WATCHDOG_DEV", NoWatchdog)
				}
			case "r", "w":
				set(sbdOptionSettings[o.Name], o.Value)
			default:
				out = append(out, Attr{"SBD_OPTS", strings.TrimSpace("-" + o.Name + " " + o.Value)})
			}
		}
	}
	return out
}

// NoWatchdog is the device path that disables the watchdog.
const NoWatchdog = "/dev/null"

// SBDDisks parses SBD_DEVICE or the devices parameter of fence_sbd, and drops duplicates.
// A semicolon always separates paths. A comma or space is part of a path unless it is
// followed by another absolute path.
func SBDDisks(value string) []string {
	var disks []string
	for d := range strings.SplitSeq(sbdSeparator().ReplaceAllString(value, ";/"), ";") {
		if d = strings.Trim(d, ", \t"); d != "" && !slices.Contains(disks, d) {
			disks = append(disks, d)
		}
	}
	return disks
}

var sbdSeparator = lazyregexp.Of(`[, ]+/`)
