package builtin

import (
	"strings"
	"testing"
	"time"
)

func checkParams(text string) map[string]string {
	params := map[string]string{}
	for _, pair := range strings.Fields(text) {
		name, value, _ := strings.Cut(pair, "=")
		params[name] = value
	}
	return params
}

func TestParseCheck_ReadsFractionsAndDefaults(t *testing.T) {
	got, err := ParseCheck(checkParams("tcp=[::1]:80 interval=0.25 timeout=1.5s fall=1"))
	want := Check{TCP: "[::1]:80", VerifyTLS: true, Interval: 250 * time.Millisecond, Timeout: 1500 * time.Millisecond,
		Dampen: 50 * time.Millisecond, Rise: 2, Fall: 1}
	if got != want || err != nil {
		t.Errorf("ParseCheck() = %+v, %v, want %+v", got, err, want)
	}
}

func TestParseCheck_RejectsInvalidParameters(t *testing.T) {
	for params, want := range map[string]string{
		"":                               "exactly one",
		"tcp=a:1 command=true":           "exactly one",
		"url=ftp://u:hunter2@a/":         "invalid url",
		"url=http://u:hunter2@a:99999/":  "invalid url",
		"url=http://u:hunter2@a/%zz":     "invalid url",
		"url=http:///path":               "invalid url",
		"tcp=a":                          "invalid tcp",
		"tcp=:80":                        "invalid tcp",
		"tcp=::1:80":                     "invalid tcp",
		"tcp=a:80/path":                  "invalid tcp",
		"command=true interval=99ms":     "invalid interval",
		"command=true timeout=soon":      "invalid timeout",
		"command=true dampen=-1":         "invalid dampen",
		"command=true rise=0":            "invalid rise",
		"command=true fall=1.5":          "invalid fall",
		"url=https://a/ tls_verify=when": "invalid tls_verify",
	} {
		_, err := ParseCheck(checkParams(params))
		if err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "hunter2") {
			t.Errorf("ParseCheck(%q) = %v, want an error with %q and without the password", params, err, want)
		}
	}
}

func TestParseCheck_KeepsStoredDurations(t *testing.T) {
	params := map[string]string{"tcp": "127.0.0.1:80", "interval": "1h0", "timeout": "1s5", "dampen": "1m"}
	if c, err := ParseCheck(params); err != nil || c.Interval != time.Hour || c.Timeout != 6*time.Second || c.Dampen != time.Minute {
		t.Errorf("ParseCheck() = %+v, %v", c, err)
	}
	if problems := CheckErrors(params); len(problems) != 1 {
		t.Errorf("CheckErrors() = %v, want only timeout refused", problems)
	}
}
