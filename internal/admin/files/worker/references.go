package worker

import (
	"path"
	"regexp"
	"slices"
	"strings"

	"gpcs/internal/base/nginxconf"
	"gpcs/internal/cib/trait"
)

// references returns the paths of the further configuration, certificates and content that a configuration file names. A
// path ends before its first wildcard or variable.
func (r *resource) references(text []byte) []string {
	if r.Server == trait.ServerNginx {
		return nginxReferences(text, path.Dir(r.relative(r.mainConfig())))
	}
	return lineReferences(text)
}

// lineReferences is like references for Apache and HAProxy, whose directives take one line each.
func lineReferences(text []byte) (names []string) {
	directive := regexp.MustCompile(`(?mi)^[^#\n]*?\b(?:Include|IncludeOptional|SSLCertificate\w*File|crt|root|DocumentRoot)` +
		`[ \t]+["']?(/[^\s;"'$*%]*)`)
	for _, match := range directive.FindAllSubmatch(text, -1) {
		names = append(names, path.Clean(string(match[1])))
	}
	return names
}

// nginxFileDirectives take a path that can be relative to the directory of the main configuration file. Those that begin with
// "ssl_" also exist with the prefix of an upstream protocol, as in proxy_ssl_certificate.
var nginxFileDirectives = []string{"include", "auth_basic_user_file", "ssl_certificate", "ssl_certificate_key",
	"ssl_client_certificate", "ssl_trusted_certificate", "ssl_crl", "ssl_dhparam", "ssl_password_file",
	"ssl_session_ticket_key", "ssl_stapling_file"}

// nginxReferences is like references. configDir is the directory of the main configuration file.
func nginxReferences(text []byte, configDir string) (names []string) {
	for _, d := range nginxconf.Directives(text) {
		if len(d.Words) == 2 {
			if name := nginxPath(d.Words[0], d.Words[1], configDir); name != "" {
				names = append(names, name)
			}
		}
	}
	return names
}

// nginxPath returns the path that a directive names, or "".
func nginxPath(directive, argument, configDir string) string {
	if _, rest, isUpstream := strings.Cut(directive, "_ssl_"); isUpstream {
		directive = "ssl_" + rest
	}
	if end := strings.IndexAny(argument, "$*?["); end >= 0 {
		argument = argument[:end]
	}
	isFile := slices.Contains(nginxFileDirectives, directive)
	switch {
	case path.IsAbs(argument) && (isFile || directive == "root" || directive == "alias"):
		return path.Clean(argument)
	case isFile && argument != "" && !strings.Contains(argument, ":"): // "data:" and "engine:" introduce a key instead
		return path.Join(configDir, argument)
	}
	return ""
}
