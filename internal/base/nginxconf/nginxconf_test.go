package nginxconf

import (
	"fmt"
	"testing"
)

func TestSites(t *testing.T) {
	const stock = "server { listen 80 default_server; server_name _; }\n"
	for sites, want := range map[string]string{
		stock: "[]",
		stock + "server { listen 443 ssl; server_name *.a.example Shop.example; location / { } }":                      "[{shop.example [*]}]",
		"server { server_name a.example; } server { listen [::]:80 default_server; server_name b.example; }":           "[{b.example [*]} {a.example [*]}]",
		"server { listen 8080; server_name a.example; } server { listen 192.0.2.1; server_name b.example; }":           "[{b.example [192.0.2.1]}]",
		"upstream u { server a.example:80; } server { server_name localhost 192.0.2.1 ~^x .c.example 'a/b.example'; }": "[]",
		"# server { server_name a.example; }\ninclude main;":                                                           "[]",
	} {
		files := map[string]string{"main": "http { include sites/*; }", "sites/*": sites}
		if got := fmt.Sprint(Sites(Expand("main", func(pattern string) [][]byte { return [][]byte{[]byte(files[pattern])} }))); got != want {
			t.Errorf("Sites(%q) = %s, want %s", sites, got, want)
		}
	}
}
