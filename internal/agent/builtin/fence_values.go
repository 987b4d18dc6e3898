package builtin

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"gpcs/internal/cib/strict"
	"gpcs/internal/cib/value"
)

// FenceValue returns the value of a parameter as a fence agent reads it: without trailing white space and enclosing
// double quotes.
func FenceValue(text string) string {
	text = strings.TrimRight(text, " \t\r\n")
	if len(text) >= 2 && text[0] == '"' && text[len(text)-1] == '"' {
		return text[1 : len(text)-1]
	}
	return text
}

// FenceTrue reports whether a fence agent treats the value of a parameter as true.
func FenceTrue(text string) bool {
	return slices.Contains([]string{"1", "on", "true", "yes"}, strings.ToLower(FenceValue(text)))
}

// fenceBool is the strict.Type of the booleans of fence agents. It excludes "y", which they treat as false.
type fenceBool struct{ strict.Bool }

func (fenceBool) Valid(text string) bool {
	isTrue, ok := value.Bool(text)
	return ok && isTrue == FenceTrue(text)
}

// CipherSuites is the type of the IPMI parameter cipher.
var CipherSuites = strict.Count{Max: 255}

// fenceTypes holds the types of the built-in fence agents' parameters, except for free text and ignored parameters.
var fenceTypes = map[string]strict.Type{
	"delay": strict.Duration{}, "ipmitool_timeout": strict.Duration{}, "login_timeout": strict.Duration{},
	"power_timeout": strict.Duration{}, "power_wait": strict.Duration{}, "shell_timeout": strict.Duration{},
	"stonith_status_sleep": strict.Duration{},

	"cipher": CipherSuites, "ipport": strict.Port, "retry_on": strict.Count{}, "verbose_level": strict.Count{},

	"crashdump": fenceBool{}, "disable_timeout": fenceBool{}, "inet4_only": fenceBool{}, "inet6_only": fenceBool{},
	"lanplus": fenceBool{}, "port_as_ip": fenceBool{}, "verbose": fenceBool{},

	"auth": strict.Choice{"md5", "none", "password"}, "method": strict.Choice{"cycle", "onoff"},
	"privlvl": strict.Choice{"admin", "administrator", "callback", "operator", "user"}, // admin selects the default
}

// ErrOnlyLogging is wrapped by the error for a parameter that has no effect on fencing.
var ErrOnlyLogging = errors.New("it affects only logging")

// FenceErrors returns an error for each value that the built-in fence agent typ would ignore or misread. It returns nil
// for any other agent.
func FenceErrors(typ string, params map[string]string) (problems []error) {
	if _, isIPMI := IPMIAgent(typ); !isIPMI && typ != SBDAgent {
		return nil
	}
	for _, name := range slices.Sorted(maps.Keys(params)) {
		if t, text := fenceTypes[name], FenceValue(params[name]); t != nil && text != "" && !t.Valid(text) {
			err := invalidParameter(name, text, t)
			if name == "verbose" || name == "verbose_level" {
				err = fmt.Errorf("%w; %w", err, ErrOnlyLogging)
			}
			problems = append(problems, err)
		}
	}
	return problems
}

// BuiltinOnlyDurations returns the names of the parameters whose value only the built-in fence agent typ accepts, such as
// delay=15s. The installed agent of the same name fails unless a duration is an integer.
func BuiltinOnlyDurations(typ string, params map[string]string) (names []string) {
	if _, isIPMI := IPMIAgent(typ); !isIPMI && typ != SBDAgent {
		return nil
	}
	for _, name := range slices.Sorted(maps.Keys(params)) {
		t, isDuration := fenceTypes[name].(strict.Duration)
		if text := FenceValue(params[name]); isDuration && t.Valid(text) && !(strict.Count{}).Valid(text) {
			names = append(names, name)
		}
	}
	return names
}
