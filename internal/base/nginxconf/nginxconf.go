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

// Expand returns the directives of the files that match a pattern, and follows their includes. read returns the matching files.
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

// Site is a server block with a name that clients can reach on port 80 or 443.
type Site struct {
	Name string `json:"name"`
	// Addresses lists the hosts on which it listens. "*" stands for all.
	Addresses []string `json:"addresses"`
}

// ListensOn reports whether the site is served on an address.
func (s Site) ListensOn(address string) bool {
	return slices.Contains(s.Addresses, "*") || slices.Contains(s.Addresses, address)
}

// Sites returns the sites in the order of the configuration, but with the default servers first.
func Sites(directives []Directive) (sites []Site) {
	var current Site
	var listens, isDefault bool
	for _, d := range append(directives, Directive{[]string{"server"}, "{"}) {
		switch {
		case len(d.Words) == 0:
		case d.Words[0] == "server" && d.End == "{":
			if !listens {
				current.Addresses = []string{"*"}
			}
			if isSite := current.Name != "" && current.Addresses != nil; isSite && isDefault {
				sites = slices.Insert(sites, 0, current)
			} else if isSite {
				sites = append(sites, current)
			}
			current, listens, isDefault = Site{}, false, false
		case d.Words[0] == "server_name" && current.Name == "":
			if at := slices.IndexFunc(d.Words[1:], isHostName); at >= 0 {
				current.Name = strings.ToLower(d.Words[1+at])
			}
		case d.Words[0] == "listen" && len(d.Words) > 1:
			listens = true
			if host, isWeb := webListener(d.Words[1]); isWeb {
				current.Addresses = append(current.Addresses, host)
				isDefault = isDefault || slices.Contains(d.Words, "default_server")
			}
		}
	}
	return sites
}

// webListener returns the host of a listener, and whether its port is 80 or 443.
func webListener(listener string) (host string, isWeb bool) {
	host, port, hasHost := strings.CutLast(listener, ":")
	switch {
	case !hasHost && strings.Contains(listener, "."):
		host, port = listener, "80"
	case !hasHost:
		host, port = "*", listener
	case host == "[::]" || host == "0.0.0.0":
		host = "*"
	}
	return strings.Trim(host, "[]"), port == "80" || port == "443"
}

// isHostName reports whether a server name is a plain name of the DNS. It is not for "_", a wildcard or a regular expression.
func isHostName(name string) bool {
	const allowed = "abcdefghijklmnopqrstuvwxyz0123456789-."
	_, notAddress := netip.ParseAddr(name)
	isPlain := !strings.ContainsFunc(strings.ToLower(name), func(r rune) bool { return !strings.ContainsRune(allowed, r) })
	return isPlain && notAddress != nil && strings.Index(name, ".") > 0
}
