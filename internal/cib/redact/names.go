package redact

import (
	"slices"
	"strconv"
	"strings"
)

var (
	// secretParts lists the substrings that mark a parameter name as secret, wherever they occur in the name.
	secretParts = []string{"passw", "passphrase", "passcode", "secret", "token", "community", "cookie", "credential",
		"authorization", "webhook", "_key", "apikey", "accesskey", "authkey", "privkey", "privatekey", "hexadecimal_kg", "rediscli_auth"}
	// secretEndings lists the endings that mark a name as secret if any word in the name has one, as in test_pass or
	// bindpw.
	secretEndings = []string{"pass", "pw", "pwd", "psk"}
	// ordinaryWords end with one of the secretEndings but do not indicate a secret.
	ordinaryWords = []string{"bypass", "compass", "encompass", "surpass", "trespass", "overpass", "underpass", "multipass",
		"lowpass", "highpass", "bandpass"}

	// publicSuffixes lists the suffixes of parameters whose value is the path of a file or program that provides a secret.
	// The path itself is not secret.
	publicSuffixes = []string{"script", "file", "_path", "_dir"}
	// stateSuffixes lists the suffixes of the node attributes in which database agents publish their state. These names
	// contain an arbitrary resource ID.
	stateSuffixes = []string{"_status", "_state", "_xlog_loc", "_master_baseline"}
	// publicPrefixes lists the prefixes of non-secret node attributes whose names continue with an arbitrary resource
	// ID.
	publicPrefixes = []string{"fail_count_", "last_failure_", "gpcs_check_"}
	// publicNames lists corosync.conf options and operation history attributes that look secret but are not.
	publicNames = []string{"token_retransmit", "token_coefficient", "token_warning", "token_retransmits_before_loss_const",
		"operation_key", "transition_key"}
)

// sapIDLength is the length of the system ID in the node attributes of the SAP HANA agents.
const sapIDLength = 3

// IsName reports whether a parameter, option or node attribute of this name holds a secret.
func IsName(name string) bool {
	name = strings.ReplaceAll(strings.ToLower(name), "-", "_")
	if rest, ok := strings.CutPrefix(name, "hana_"); ok && len(rest) > sapIDLength && rest[sapIDLength] == '_' {
		name = rest[sapIDLength:] // the ID may look like a secret word: hana_ppw_roles
	}
	if !slices.ContainsFunc(secretParts, func(part string) bool { return strings.Contains(name, part) }) &&
		!hasSecretWord(name) {
		return false
	}
	return !slices.Contains(publicNames, name) && !hasAnySuffix(name, publicSuffixes) && !hasAnySuffix(name, stateSuffixes) &&
		!slices.ContainsFunc(publicPrefixes, func(prefix string) bool { return strings.HasPrefix(name, prefix) })
}

// isSecretParameter is like IsName, but excludes promotion scores, whose names contain an arbitrary resource ID.
func isSecretParameter(name, value string) bool {
	isScore := strings.HasPrefix(name, "master-") && !strings.HasPrefix(name, "master-pass") &&
		strings.Trim(strings.TrimSuffix(value, "INFINITY"), "+-0123456789") == ""
	return !isScore && IsName(name)
}

func hasSecretWord(name string) bool {
	for word := range strings.FieldsFuncSeq(name, func(r rune) bool { return r < 'a' || r > 'z' }) {
		if hasAnySuffix(word, secretEndings) && !slices.Contains(ordinaryWords, word) {
			return true
		}
	}
	return false
}

func hasAnySuffix(text string, suffixes []string) bool {
	return slices.ContainsFunc(suffixes, func(suffix string) bool { return strings.HasSuffix(text, suffix) })
}

// IsSecret reports whether an assignment in a command line or file sets a secret. Unlike IsName, it excludes Corosync's
// token timeout and the shell's working directory.
func IsSecret(name, value string) bool {
	switch name {
	case "token":
		_, err := strconv.Atoi(value)
		return err != nil
	case "PWD", "OLDPWD":
		return !strings.HasPrefix(value, "/")
	}
	return IsName(name)
}
