package server

import (
	"net/url"
	"os"
	"path/filepath"
	"testing"
)

// Booth files are stored and returned in the formats that pcs uses.
func TestBooth_SavesAndReturnsFiles(t *testing.T) {
	n := start(t, nil)
	n.token = n.login("hacluster")
	data := func(text string, more ...string) url.Values {
		form := url.Values{"data_json": {text}}
		for _, name := range more {
			form.Set(name, "1")
		}
		return form
	}
	const both = `{"config":{"name":"booth.conf","data":"authfile = /etc/booth/booth.key\nsite = 10.0.0.1\n"},"authfile":{"name":"booth.key","data":"a2V5"}}`
	n.want("POST", "/remote/booth_set_config", data(both), 400, "Configuration directory for booth '/etc/booth' is missing. Is booth installed?")
	if err := os.MkdirAll(n.root.BoothDir(), 0o755); err != nil {
		t.Fatal(err)
	}
	n.want("POST", "/remote/booth_set_config", data(both), 200, "Booth configuration saved.")
	n.want("GET", "/remote/booth_get_config", nil, 200, both)
	n.want("POST", "/remote/booth_get_config", url.Values{"name": {"a/b"}}, 400, "Invalid name of booth configuration")
	n.want("POST", "/remote/booth_get_config", url.Values{"name": {"other"}}, 400, "Config doesn't exist")

	const files = `[{"name":"other.conf","data":"site = ` +
		`10.0.0.1\n","is_authfile":false},{"name":"booth.key","data":"bmV3","is_authfile":true},{"name":"x/y.conf","data":""}]`
	n.want("POST", "/remote/booth_save_files", data(files), 200,
		`{"existing":["booth.key"],"failed":{"x/y.conf":"Invalid input data format"},"saved":["other.conf"]}`)
	n.want("POST", "/remote/booth_save_files", data(files, "rewrite_existing"), 200,
		`{"existing":["other.conf","booth.key"],"failed":{"x/y.conf":"Invalid input data format"},"saved":[]}`)
	for name, want := range map[string]string{"other.conf": "site = 10.0.0.1\n", "booth.key": "new"} {
		file := filepath.Join(n.root.BoothDir(), name)
		if text, err := os.ReadFile(file); err != nil || string(text) != want {
			t.Errorf("%s = %q, %v, want %q", name, text, err, want)
		}
	}
	if info, err := os.Stat(filepath.Join(n.root.BoothDir(), "booth.key")); err != nil || info.Mode() != 0o600 {
		t.Errorf("Stat(booth.key) = %v, %v, want mode 0600", info, err)
	}
}
