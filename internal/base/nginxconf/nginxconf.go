// Package nginxconf reads the configuration of nginx.
package nginxconf

import (
	"bytes"
	"net/netip"
	"slices"
	"strings"

	crossplane "github.com/nginxinc/nginx-go-crossplane"
)

// Directive is a directive with its arguments. End is ";", or "{" if a block follows. The end of a block has no words, and the End "}".
type Directive struct {
	Words []string
	End   string
}

// Directives returns the directives of one file. The library's parser would follow includes by itself, and its tables would slow down
// each start of the program.
func Directives(text []byte) (list []Directive) {
	var words []string
	for token := range crossplane.Lex(bytes.NewReader(text)) {
		switch isSyntax := !token.IsQuoted; {
		case isSyntax && strings.HasPrefix(token.Value, "#"):
		case isSyntax && slices.Contains([]string{";", "{", "}"}, token.Value):
			list, words = append(list, Directive{words, token.Value}), nil
		default:
			words = append(words, token.Value)
		}
	}
	return list
}

// Expand returns the directives of the files that match a pattern, with those of their includes. read returns the content of such files.
func Expand(pattern string, read func(pattern string) [][]byte) []Directive {
	const maxDepth = 8 // ends a cycle
	return expand(pattern, read, maxDepth)
}

func expand(pattern string, read func(string) [][]byte, depth int) (list []Directive) {
	for _, text := range read(pattern) {
		for _, d := range Directives(text) {
			if len(d.Words) != 2 || d.Words[0] != "include" {
				list = append(list, d)
			} else if depth > 0 {
				list = append(list, expand(d.Words[1], read, depth-1)...)
			}
		}
	}
	return list
}

// server is a server block.
type server struct {
	name                         string
	listens, isPublic, isDefault bool
}

// SiteName returns the name of the default server on the ports 80 and 443, or else of the first server there that has a name, or "".
func SiteName(directives []Directive) (name string) {
	var current server
	for _, d := range append(directives, Directive{[]string{"server"}, "{"}) {
		switch {
		case len(d.Words) == 0:
		case d.Words[0] == "server" && d.End == "{":
			if isSite := current.name != "" && (current.isPublic || !current.listens); isSite && current.isDefault {
				return current.name
			} else if isSite && name == "" {
				name = current.name
			}
			current = server{}
		case d.Words[0] == "server_name" && current.name == "":
			if at := slices.IndexFunc(d.Words[1:], isHostName); at >= 0 {
				current.name = strings.ToLower(d.Words[1+at])
			}
		case d.Words[0] == "listen" && len(d.Words) > 1:
			current.listens = true
			if isPublicListener(d.Words[1]) {
				current.isPublic = true
				current.isDefault = current.isDefault || slices.Contains(d.Words, "default_server")
			}
		}
	}
	return name
}

func isPublicListener(listener string) bool {
	isLocal := strings.HasPrefix(listener, "127.") || strings.HasPrefix(listener, "[::1]") || strings.HasPrefix(listener, "localhost")
	port := listener[strings.LastIndex(listener, ":")+1:]
	return !isLocal && (port == "80" || port == "443")
}

// isHostName reports whether a server name is a plain name of the DNS. It is not for "_", a wildcard or a regular expression.
func isHostName(name string) bool {
	const allowed = "abcdefghijklmnopqrstuvwxyz0123456789-."
	_, notAddress := netip.ParseAddr(name)
	isPlain := !strings.ContainsFunc(strings.ToLower(name), func(r rune) bool { return !strings.ContainsRune(allowed, r) })
	return isPlain && notAddress != nil && strings.Index(name, ".") > 0
}
