package builtin

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"net/url"
	"strings"
	"time"

	"gpcs/internal/cib/strict"
	"gpcs/internal/cib/value"
)

// Check holds the parsed parameters of an ocf:gpcs:check resource. Exactly one of URL, TCP and Command is set.
type Check struct {
	URL, TCP, Command         string
	VerifyTLS                 bool
	Interval, Timeout, Dampen time.Duration
	Rise, Fall                int
}

// Defaults of a check's parameters, which the metadata shows too.
const (
	defaultCheckInterval = "1s"
	defaultCheckTimeout  = "1s"
	defaultCheckDampen   = "50ms"
	defaultCheckRise     = "2"
	defaultCheckFall     = "3"
)

// The types of a check's parameters.
var (
	checkPeriods = strict.Duration{Min: 100 * time.Millisecond, Max: time.Hour}
	checkDelays  = strict.Duration{Max: time.Hour}
	checkCounts  = strict.Count{Min: 1, Max: 1000}
)

// ErrCheckTarget is returned if a check has no target or several.
var ErrCheckTarget = errors.New("a check needs exactly one of the parameters url, tcp and command")

// ParseCheck parses the stored parameters of a check, and returns the first of CheckErrors. Release 0.3 also stored
// durations whose last "s" is missing, such as 1s5, so those keep their meaning.
func ParseCheck(params map[string]string) (Check, error) {
	params = maps.Clone(params)
	for _, name := range []string{"interval", "timeout", "dampen"} {
		if d, err := time.ParseDuration(params[name] + "s"); err == nil && !(strict.Duration{}).Valid(params[name]) {
			params[name] = d.String()
		}
	}
	c, problems := parseCheck(params)
	return c, cmp.Or(problems...)
}

// CheckErrors returns all problems with the parameters of a check. The errors never quote a URL or a command, which may
// contain a password.
func CheckErrors(params map[string]string) []error {
	_, problems := parseCheck(params)
	return problems
}

func parseCheck(params map[string]string) (c Check, problems []error) {
	c = Check{URL: params["url"], TCP: params["tcp"], Command: strings.TrimSpace(params["command"])}
	if err := c.validateTarget(); err != nil {
		problems = append(problems, err)
	}
	text := func(name, byDefault string, t strict.Type) string {
		text := cmp.Or(params[name], byDefault)
		if !t.Valid(text) {
			problems = append(problems, invalidParameter(name, text, t))
		}
		return text
	}
	c.Interval, _ = checkPeriods.Parse(text("interval", defaultCheckInterval, checkPeriods))
	c.Timeout, _ = checkPeriods.Parse(text("timeout", defaultCheckTimeout, checkPeriods))
	c.Dampen, _ = checkDelays.Parse(text("dampen", defaultCheckDampen, checkDelays))
	c.Rise, _ = checkCounts.Parse(text("rise", defaultCheckRise, checkCounts))
	c.Fall, _ = checkCounts.Parse(text("fall", defaultCheckFall, checkCounts))
	c.VerifyTLS = value.True(text("tls_verify", "true", strict.Bool{}))
	return c, problems
}

func invalidParameter(name, text string, t strict.Type) error {
	return fmt.Errorf("invalid %s %q: expected %s", name, text, t.Expected())
}

func (c Check) validateTarget() error {
	switch {
	case c.URL != "" && c.TCP == "" && c.Command == "":
		u, err := url.Parse(c.URL)
		if err != nil || u.Scheme != "http" && u.Scheme != "https" || u.Hostname() == "" ||
			u.Port() != "" && !strict.Port.Valid(u.Port()) {
			return errors.New("invalid url: expected an HTTP or HTTPS URL, such as http://127.0.0.1:8080/health")
		}
	case c.TCP != "" && c.URL == "" && c.Command == "":
		u, err := url.Parse("//" + c.TCP)
		if err != nil || u.Host != c.TCP || u.Hostname() == "" || !strict.Port.Valid(u.Port()) ||
			strings.Contains(u.Hostname(), ":") && c.TCP[0] != '[' {
			return errors.New("invalid tcp: expected a host and a port, such as 127.0.0.1:5432 or [::1]:5432")
		}
	case c.Command != "" && c.URL == "" && c.TCP == "":
	default:
		return ErrCheckTarget
	}
	return nil
}

// CheckMetadata is the metadata of ocf:gpcs:check.
const CheckMetadata = `<?xml version="1.0"?>
<resource-agent name="check" version="1.0">
  <version>1.1</version>
  <longdesc lang="en">
Runs an HTTP, TCP or command check at short intervals, and sets the node
attribute gpcs-check-ID to 1 while the check passes and to 0 while it fails.
A failed check is not a failure of this resource. Run it as a clone on cluster
nodes. 'pcs resource follow' creates a check and makes a resource follow it.
  </longdesc>
  <shortdesc lang="en">Checks a service and sets a node attribute</shortdesc>
  <parameters>
    <parameter name="url">
      <longdesc lang="en">The HTTP or HTTPS URL to GET. A status from 200 to 399 is a success. The check follows no
redirects, uses no proxy, and reads at most 64 KiB of the body. A user and password in the URL are sent with basic
authentication. Set exactly one of url, tcp and command.</longdesc>
      <shortdesc lang="en">URL to request</shortdesc>
      <content type="string"/>
    </parameter>
    <parameter name="tcp">
      <longdesc lang="en">The host and port that must accept a TCP connection, such as 127.0.0.1:5432.</longdesc>
      <shortdesc lang="en">Host and port to connect to</shortdesc>
      <content type="string"/>
    </parameter>
    <parameter name="command">
      <longdesc lang="en">The command line that /bin/sh runs as root. Exit status 0 is a success. The process list
shows the command line, so keep passwords in a file.</longdesc>
      <shortdesc lang="en">Command to run</shortdesc>
      <content type="string"/>
    </parameter>
    <parameter name="interval">
      <longdesc lang="en">The time between two runs, with a minimum of 100ms. Runs never overlap.</longdesc>
      <shortdesc lang="en">Time between runs</shortdesc>
      <content type="string" default="` + defaultCheckInterval + `"/>
    </parameter>
    <parameter name="timeout">
      <longdesc lang="en">The time after which a run fails, with a minimum of 100ms. A command is then killed with its
process group.</longdesc>
      <shortdesc lang="en">Timeout of a run</shortdesc>
      <content type="string" default="` + defaultCheckTimeout + `"/>
    </parameter>
    <parameter name="rise">
      <longdesc lang="en">The number of consecutive successful runs after which the check passes.</longdesc>
      <shortdesc lang="en">Successes needed to pass</shortdesc>
      <content type="integer" default="` + defaultCheckRise + `"/>
    </parameter>
    <parameter name="fall">
      <longdesc lang="en">The number of consecutive failed runs after which the check fails.</longdesc>
      <shortdesc lang="en">Failures needed to fail</shortdesc>
      <content type="integer" default="` + defaultCheckFall + `"/>
    </parameter>
    <parameter name="dampen">
      <longdesc lang="en">How long the cluster waits for the new verdicts of other nodes before it acts on one.
A longer time delays a failover, but avoids a move if the service fails or recovers on all nodes within it.</longdesc>
      <shortdesc lang="en">Dampening interval</shortdesc>
      <content type="string" default="` + defaultCheckDampen + `"/>
    </parameter>
    <parameter name="tls_verify">
      <longdesc lang="en">Whether the certificate of an HTTPS server must match the URL's host and be signed by one of
the node's certificate authorities.</longdesc>
      <shortdesc lang="en">Verify the server's certificate</shortdesc>
      <content type="boolean" default="true"/>
    </parameter>
  </parameters>
  <actions>
    <action name="start" timeout="20s"/>
    <action name="stop" timeout="20s"/>
    <action name="monitor" timeout="20s" interval="60s"/>
    <action name="meta-data" timeout="5s"/>
    <action name="validate-all" timeout="20s"/>
  </actions>
</resource-agent>
`
