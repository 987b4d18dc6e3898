package worker

import (
	"strings"
	"testing"
)

func TestNginxReferences_FollowsTheSyntax(t *testing.T) {
	for text, want := range map[string]string{
		"ssl_certificate\r\n  /srv/site.crt;":                 "/srv/site.crt",
		"include ../shop/*.conf;":                             "/etc/shop",
		"location / { root /srv/a; alias '/srv/my files'; }":  "/srv/a|/srv/my files",
		"root /srv/$host; root html;":                         "/srv",
		"# root /srv/old;\nroot # the new one\n/srv/new;":     "/srv/new",
		"proxy_ssl_trusted_certificate /srv/ca.crt;":          "/srv/ca.crt",
		"ssl_certificate_key data:secret/../../x;":            "",
		"ssl_certificate $file; return 200 'root /srv/text';": "",
		"root /srv/a; }}} 'unbalanced":                        "/srv/a",
	} {
		if got := strings.Join(nginxReferences([]byte(text), "/etc/nginx"), "|"); got != want {
			t.Errorf("nginxReferences(%q) = %q, want %q", text, got, want)
		}
	}
}

func TestLineReferences_SkipsComments(t *testing.T) {
	const text, want = "# Include /srv/old\nDocumentRoot \"/srv/www/\"\nbind :443 ssl crt /srv/site.pem\n", "/srv/www|/srv/site.pem"
	if got := strings.Join(lineReferences([]byte(text)), "|"); got != want {
		t.Errorf("lineReferences(%q) = %q, want %q", text, got, want)
	}
}
