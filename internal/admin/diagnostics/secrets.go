package diagnostics

import (
	"bytes"
	"encoding/json"
	"os"
	"path/filepath"
	"strings"

	"gpcs/internal/base/charset"
	"gpcs/internal/base/paths"
	"gpcs/internal/cib/redact"
)

// secretFiles are glob patterns for files whose whole content is a secret.
var secretFiles = []string{"/etc/corosync/authkey", "/etc/pacemaker/authkey", "/etc/booth/*.key", "/var/lib/pacemaker/lrm/secrets/*/*",
	"/etc/corosync/qdevice/net/nssdb/pwdfile.txt", "/etc/corosync/qdevice/net/nssdb/*.key", "/etc/corosync/qnetd/nssdb/*.key",
	"/var/lib/pcsd/pcsd.key", "/var/lib/pcsd/cfgsync_ctl"}

// tokenFiles are JSON files that contain tokens.
var tokenFiles = []string{"/var/lib/pcsd/known-hosts", "/var/lib/pcsd/pcs_users.conf", "/var/lib/pcsd/tokens",
	"/var/lib/pcsd/pcs_settings.conf", "/root/.pcs/tokens", "/root/.pcs/known-hosts"}

// loadSecrets reads the keys, tokens and password hashes of this node, so that they can be masked. It skips files that
// cannot be read.
func loadSecrets(root paths.Root) redact.Secrets {
	var s redact.Secrets
	for _, pattern := range secretFiles {
		found, _ := filepath.Glob(root.Join(pattern)) // the patterns are valid
		for _, name := range found {
			if strings.HasSuffix(name, ".sign") {
				continue // this file holds only the secret's checksum
			}
			data, err := os.ReadFile(name)
			if err != nil {
				continue
			}
			s.Add(string(data))
			for line := range strings.Lines(string(data)) { // mask each line of a PEM file separately
				if len(line) > 32 {
					s.Add(line)
				}
			}
		}
	}
	for _, name := range tokenFiles {
		data, err := os.ReadFile(root.Join(name))
		var value any
		if err == nil && charset.JSON(data, &value) == nil {
			addTokens(&s, value, false)
		}
	}
	if data, err := os.ReadFile(root.Join("/etc/shadow")); err == nil {
		for line := range strings.Lines(string(data)) {
			if f := strings.Split(line, ":"); len(f) > 1 && len(f[1]) > 8 {
				s.Add(f[1])
			}
		}
	}
	return s
}

// addTokens adds the strings in a JSON value that are nested under a key that names a secret.
func addTokens(s *redact.Secrets, value any, secret bool) {
	switch v := value.(type) {
	case string:
		if secret {
			s.Add(v)
		}
	case []any:
		for _, child := range v {
			addTokens(s, child, secret)
		}
	case map[string]any:
		for name, child := range v {
			addTokens(s, child, secret || redact.IsName(name))
		}
	}
}

// decodeJSON returns the content of a JSON file. isJSON is false for any other file.
func decodeJSON(name string, text []byte) (content any, isJSON bool) {
	decoder := json.NewDecoder(bytes.NewReader(text))
	decoder.UseNumber()
	isJSON = filepath.Ext(name) == ".json" && json.Valid(text) && decoder.Decode(&content) == nil
	return content, isJSON
}

// hideInJSON masks the secrets in the strings of a JSON value, so that it stays valid. isSecret is true below a key that names a secret.
func hideInJSON(value any, isSecret bool, secrets *redact.Secrets) any {
	switch v := value.(type) {
	case string:
		if isSecret && v != "" {
			return redact.Mark
		}
		return string(secrets.Hide([]byte(v)))
	case []any:
		for i := range v {
			v[i] = hideInJSON(v[i], isSecret, secrets)
		}
	case map[string]any:
		for key := range v {
			v[key] = hideInJSON(v[key], isSecret || redact.IsName(key), secrets)
		}
	}
	return value
}
