package auth

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"

	"gpcs/internal/base/paths"
)

// Only PAM's account rules reveal that a directory has disabled an account, so tokens and sessions are rechecked with
// them. However, some account rules assume that the user has just entered the right password, and record that login.
// A recheck therefore runs a temporary copy of the rules in which those rules do nothing.

// pamConfigDirs lists the directories in which libpam looks for a service, in order.
var pamConfigDirs = []string{"/etc/pam.d", "/usr/lib/pam.d", "/usr/etc/pam.d"}

// pamFallbackService is the service that libpam uses if pamService has no account rules.
const pamFallbackService = "other"

// recheckPAMAccount returns nil if PAM's account rules accept a user who connects from remoteHost.
func recheckPAMAccount(ctx context.Context, root paths.Root, user, remoteHost string) error {
	if err := os.MkdirAll(root.RunDir(), 0o755); err != nil {
		return fmt.Errorf("copy PAM rules: %w", err)
	}
	dir, err := os.MkdirTemp(root.RunDir(), "pam-")
	if err != nil {
		return fmt.Errorf("copy PAM rules: %w", err)
	}
	defer os.RemoveAll(dir)
	rules := ruleCopier{root: root, dir: dir, included: map[string]string{}}
	for _, service := range []string{pamService, pamFallbackService} {
		if err := rules.copyFile(service, filepath.Join(dir, service)); err != nil {
			return fmt.Errorf("copy PAM rules: %w", err)
		}
	}
	return runPAM(ctx, root, pamRequest{user: user, remoteHost: remoteHost, configDir: dir})
}

// recheckModule returns the module that a recheck runs in place of an account rule's module. A rule is replaced and not
// removed, because other rules jump over a fixed number of rules.
func recheckModule(control, module string) string {
	switch filepath.Base(module) {
	case "pam_faillock.so", "pam_tally.so", "pam_tally2.so": // they reset the count of failed logins, and succeed
		return "pam_permit.so"
	case "pam_exec.so":
		if strings.EqualFold(control, "optional") { // the program cannot refuse the user, so it only reports the login
			return "pam_deny.so" // libpam ignores the failure of an optional rule
		}
	}
	return module
}

// These patterns follow pam.conf(5). "@include" is a Debian extension.
var (
	pamUnusedRule  = regexp.MustCompile(`(?i)^-?(auth|password|session)\s`)
	pamIncludeRule = regexp.MustCompile(`(?i)^(@include|-?account\s+(?:include|substack))\s+(\S+)`)
	pamAccountRule = regexp.MustCompile(`(?i)^(-?account)\s+(\[[^\]]*\]|\S+)\s*(\S+)`)
)

// ruleCopier copies the account rules for a recheck into dir.
type ruleCopier struct {
	root     paths.Root
	dir      string
	included map[string]string // maps the name of an included file to the path of its copy
}

// copyFile copies a service or an included file to target, and also copies the files that it includes. A missing file
// has no copy, and a malformed rule is copied unchanged, so libpam treats both as it does in a login.
func (c ruleCopier) copyFile(name, target string) error {
	text, err := readPAMFile(c.root, name)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	} else if err != nil {
		return err
	}
	var copied strings.Builder
	for _, rule := range splitPAMRules(string(text)) {
		if pamUnusedRule.MatchString(rule) {
			continue
		}
		if m := pamIncludeRule.FindStringSubmatch(rule); m != nil {
			path, err := c.include(m[2])
			if err != nil {
				return err
			}
			rule = m[1] + " " + path
		} else if m := pamAccountRule.FindStringSubmatch(rule); m != nil {
			if module := recheckModule(m[2], m[3]); module != m[3] {
				rule = m[1] + " " + m[2] + " " + module
			}
		}
		copied.WriteString(rule + "\n")
	}
	return os.WriteFile(target, []byte(copied.String()), 0o600)
}

// include returns the path of the copy of an included file. It copies each file only once.
func (c ruleCopier) include(name string) (string, error) {
	if path, ok := c.included[name]; ok {
		return path, nil
	}
	path := filepath.Join(c.dir, fmt.Sprintf("%d-%s", len(c.included), filepath.Base(name)))
	c.included[name] = path
	return path, c.copyFile(name, path)
}

// readPAMFile returns the content of a service, or of a file if name is an absolute path.
func readPAMFile(root paths.Root, name string) (text []byte, err error) {
	if filepath.IsAbs(name) {
		return os.ReadFile(root.Join(name))
	}
	for _, dir := range pamConfigDirs {
		if text, err = os.ReadFile(root.Join(dir + "/" + name)); !errors.Is(err, fs.ErrNotExist) {
			break
		}
	}
	return text, err
}

// splitPAMRules returns the rules of a file, without comments and with continued lines joined.
func splitPAMRules(text string) []string {
	var rules []string
	pending := ""
	for line := range strings.Lines(text) {
		line, _, hasComment := strings.Cut(line, "#")
		if line = strings.TrimSpace(line); line == "" {
			continue
		}
		if start, continued := strings.CutSuffix(line, `\`); continued && !hasComment {
			pending += start + " "
			continue
		}
		rules, pending = append(rules, strings.TrimSpace(pending+line)), ""
	}
	if pending != "" {
		rules = append(rules, pending+`\`)
	}
	return rules
}
