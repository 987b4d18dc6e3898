package catalog

import (
	"crypto/md5" // cibsecret's checksum files use MD5
	"encoding/hex"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"gpcs/internal/cib/redact"
)

// SecretsDir is the directory in which cibsecret stores values. Each value is in the file RESOURCE/PARAMETER, and its
// checksum is in RESOURCE/PARAMETER.sign.
const SecretsDir = "/var/lib/pacemaker/lrm/secrets"

// SecretSum returns the checksum of a secret, as stored in its .sign file.
func SecretSum(secret string) string {
	sum := md5.Sum([]byte(secret))
	return hex.EncodeToString(sum[:])
}

// Secret resolves the value of a resource parameter. If value is the cibsecret placeholder, Secret returns the secret
// stored on this node. Otherwise it returns value unchanged.
func (f Finder) Secret(resource, parameter, value string) (string, error) {
	if value != redact.StashedValue {
		return value, nil
	}
	resource, _, _ = strings.Cut(resource, ":") // all instances of a clone share the secret
	if !filepath.IsLocal(resource) || !filepath.IsLocal(parameter) {
		return "", fmt.Errorf("parameter %s cannot be a secret: the resource or parameter name is not a valid file name", parameter)
	}
	file := f.Root.Join(filepath.Join(SecretsDir, resource, parameter))
	data, err := os.ReadFile(file)
	if err != nil {
		return "", fmt.Errorf("the secret %s of %s is not on this node (%v). Run 'cibsecret sync' on a node that has it", parameter, resource, err)
	}
	secret := strings.TrimRight(string(data), " \t\r\n")
	if sum, err := os.ReadFile(file + ".sign"); err == nil {
		if want, _, _ := strings.Cut(strings.TrimSpace(string(sum)), " "); want != SecretSum(secret) {
			return "", fmt.Errorf("the secret %s of %s does not match its checksum. Run 'cibsecret sync' on another node", parameter, resource)
		}
	}
	return secret, nil
}

// withSecrets returns a copy of env in which cibsecret placeholders are replaced by the secrets stored on this node.
func (f Finder) withSecrets(env []string) ([]string, error) {
	plain, resource := slices.Clone(env), ""
	for _, kv := range env {
		if id, ok := strings.CutPrefix(kv, "OCF_RESOURCE_INSTANCE="); ok {
			resource = id
		}
	}
	for i, kv := range env {
		name, value, _ := strings.Cut(kv, "=")
		secret, err := f.Secret(resource, strings.TrimPrefix(name, "OCF_RESKEY_"), value)
		if err != nil {
			return nil, err
		}
		plain[i] = name + "=" + secret
	}
	return plain, nil
}
