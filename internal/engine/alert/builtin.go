package alert

import (
	"errors"
	"fmt"
	"maps"
	"net/mail"
	"net/url"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"gpcs/internal/cib/strict"
)

// The paths of the built-in alerts. The first two report incidents instead of single events. The last one shows that the cluster is alive.
const (
	WebhookPath   = "gpcs:webhook"
	MailPath      = "gpcs:mail"
	HeartbeatPath = "gpcs:heartbeat"
)

// IsBuiltin reports whether gpcsd sends the target's messages itself.
func (t Target) IsBuiltin() bool { return builtinOptions[t.Path] != nil }

// CheckPath returns an error if a path has the prefix of the built-in alerts, but is none of them.
func CheckPath(path string) error {
	if !strings.HasPrefix(path, "gpcs:") || builtinOptions[path] != nil {
		return nil
	}
	return fmt.Errorf("the built-in alert '%s' does not exist. Set the path to one of: %s", path, strings.Join(slices.Sorted(maps.Keys(builtinOptions)), ", "))
}

// Key identifies the target without revealing the value of its recipient.
func (t Target) Key() string { return t.Alert + "/" + t.RecipientID }

// Option returns the value of an option, or "".
func (t Target) Option(name string) string {
	if i := slices.IndexFunc(t.Options, func(v Var) bool { return v.Name == name }); i >= 0 {
		return t.Options[i].Value
	}
	return ""
}

// builtinOptions holds the check of each option, by the path of the alert.
var builtinOptions = map[string]map[string]func(string) error{
	WebhookPath:   {"format": oneOf("json", "alertmanager", "slack", "mattermost", "teams"), "token": isOneLine, "ca_file": isAbsolute},
	HeartbeatPath: {"interval": isHeartbeatInterval, "token": isOneLine, "ca_file": isAbsolute},
	MailPath: {"server": isHostAndPort, "from": isAddress, "username": isOneLine, "password": isOneLine, "ca_file": isAbsolute,
		"tls": oneOf("starttls", "implicit", "none"), "helo": isHostName},
}

// Check returns an error if a built-in target cannot work. The error quotes no value, which may be a secret.
func (t Target) Check() error {
	for _, o := range t.Options {
		check := builtinOptions[t.Path][o.Name]
		if check == nil {
			return fmt.Errorf("%s has no option '%s'. Its options are: %s", t.Path, o.Name, strings.Join(slices.Sorted(maps.Keys(builtinOptions[t.Path])), ", "))
		}
		if err := check(o.Value); err != nil {
			return fmt.Errorf("the option '%s' %w", o.Name, err)
		}
	}
	check := isURL
	if t.Path == MailPath {
		check = isAddress
	}
	if err := check(t.Recipient); err != nil && t.RecipientID != "" {
		return fmt.Errorf("the value of the recipient %w", err)
	}
	return nil
}

var heartbeatIntervals = strict.Duration{Min: 10 * time.Second, Max: 24 * time.Hour}

// HeartbeatInterval returns the maximum time between two requests of a heartbeat.
func (t Target) HeartbeatInterval() time.Duration {
	if interval, isValid := heartbeatIntervals.Parse(t.Option("interval")); isValid {
		return interval
	}
	return time.Minute
}

func isHeartbeatInterval(v string) error {
	return unless(heartbeatIntervals.Valid(v), "must be "+heartbeatIntervals.Expected())
}

func oneOf(values ...string) func(string) error {
	return func(v string) error {
		return unless(slices.Contains(values, v), "must be one of: "+strings.Join(values, ", "))
	}
}

func isOneLine(v string) error {
	return unless(!strings.ContainsAny(v, "\r\n"), "must not contain a line break")
}

func isHostName(v string) error {
	return unless(v != "" && !strings.ContainsFunc(v, func(r rune) bool { return r <= ' ' || r > '~' }), "must be a host name, such as cluster.example.com")
}

func isAbsolute(v string) error { return unless(filepath.IsAbs(v), "must be an absolute path") }

func isAddress(v string) error {
	_, err := mail.ParseAddress(v)
	return unless(err == nil, "must be one email address, such as ops@example.com")
}

func isURL(v string) error {
	u, err := url.Parse(v)
	return unless(err == nil && (u.Scheme == "http" || u.Scheme == "https") && u.Host != "", "must be a URL that begins with https:// or http://")
}

func isHostAndPort(v string) error {
	u, err := url.Parse("smtp://" + v)
	number, _ := strconv.ParseUint(v[strings.LastIndexByte(v, ':')+1:], 10, 32)
	return unless(err == nil && u.Host == v && u.Hostname() != "" && u.Port() != "" && number > 0 && number < 1<<16, "must be a host and a port, such as smtp.example.com:587")
}

func unless(ok bool, problem string) error {
	if ok {
		return nil
	}
	return errors.New(problem)
}
