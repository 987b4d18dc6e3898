package server

import (
	"net/http"
	"os"
	"strconv"
	"strings"
	"testing"

	"gpcs/internal/api"
	"gpcs/internal/cib"
	"gpcs/internal/server/core"
	"gpcs/internal/server/library"
	"gpcs/internal/server/rest"
)

func TestLimits_ErrorNamesTheLimit(t *testing.T) {
	n := start(t, nil)
	n.token = n.login("hacluster")
	large := strings.Repeat("x", core.BodyLimit)
	for _, c := range []struct {
		path, kind, body string
		status, limit    int
	}{
		{"/remote/put_file", "application/x-www-form-urlencoded", "data_json=" + large, 413, core.BodyLimit},
		{"/run_pcs", "application/x-www-form-urlencoded", "command=" + large, 413, core.BodyLimit},
		{"/api/v1/status-full-cluster-status-plaintext/v1", "application/json", `"` + large + `"`, 413, core.BodyLimit},
		{"/api/v2/task/create", "application/json", `"` + large + `"`, 413, core.BodyLimit},
		{"/remote/auth", "application/x-www-form-urlencoded", "username=" + large[:core.LoginLimit], 400, core.LoginLimit},
		{api.PathChange, "application/json", `{"reason":"` + large[:core.ReasonLimit+1] + `"}`, 400, core.ReasonLimit},
		{api.PathRefresh, "application/json", `{"reason":"` + large[:core.ReasonLimit+1] + `"}`, 400, core.ReasonLimit},
		{api.PathPermissions, "application/json", `{"reason":"` + large[:core.ReasonLimit+1] + `"}`, 400, core.ReasonLimit},
		{api.PathRefresh, "application/json", `"` + large + `"`, 400, core.BodyLimit},
	} {
		code, body := n.raw("POST", c.path, strings.NewReader(c.body), c.kind, n.token)
		if code != c.status || !strings.Contains(body, strconv.Itoa(c.limit)) {
			t.Errorf("POST %s = %d %.200s, want %d and the limit %d", c.path, code, body, c.status, c.limit)
		}
	}
}

// A login form that is partly malformed is rejected, even if it contains valid credentials.
func TestLogin_RejectsMalformedForm(t *testing.T) {
	form := "username=hacluster&password=Secret.123&more=%zz"
	if code, body := start(t, nil).raw("POST", "/remote/auth", strings.NewReader(form), "application/x-www-form-urlencoded", ""); code != http.StatusBadRequest {
		t.Errorf("login with a malformed form = %d %s, want 400", code, body)
	}
}

func TestRoutes_RejectInvalidUTF8(t *testing.T) {
	n := start(t, nil)
	n.token = n.login("hacluster")
	for path, kind := range map[string]string{
		"/api/v1/resource-create/v1": "application/json", "/api/v2/task/create": "application/json", api.PathChange: "application/json",
		"/remote/known_hosts_change": "application/x-www-form-urlencoded",
	} {
		body := "{\"id\":\"gr\xfcn\"}"
		if strings.HasSuffix(kind, "urlencoded") {
			body = `data_json={"id":"gr%FCn"}`
		}
		if code, respBody := n.raw("POST", path, strings.NewReader(body), kind, n.token); code != http.StatusBadRequest || !strings.Contains(respBody, "UTF-8") {
			t.Errorf("POST %s = %d %s, want 400 and a message about UTF-8", path, code, respBody)
		}
	}
	if len(n.cluster.requests) > 0 {
		t.Errorf("CIB requests = %+v, want none", n.cluster.requests)
	}
}

// TestLimits_MatchDocumentation checks that docs/reference/limits.md states the limits that the code uses.
func TestLimits_MatchDocumentation(t *testing.T) {
	page, err := os.ReadFile("../../docs/reference/limits.md")
	if err != nil {
		t.Fatal(err)
	}
	for what, figure := range map[string]bool{
		"4 MiB (4,194,304 bytes)": core.BodyLimit == 4194304, "128 MiB, as JSON": core.ChangeLimit == 128<<20, "| 16 KiB | status 400": core.LoginLimit == 16<<10,
		"| 64 KiB | status 431": core.HeaderLimit == 64<<10, "67,108,864": cib.MaxSize == 67108864, "Just under 128 KiB": cib.MaxString == 128<<10,
		"16 changes; 8 additional commands":                             library.MaxChanges == 16 && library.MaxRecovery == 8,
		"8 plans and queries from users with write permission; 4 plans": library.MaxWriterQueries == 8 && library.MaxReaderQueries == 4,
		"| 256 | status 503":                                            library.MaxTasks == 256,
		"| 8 per login session or token user, 32 in total":              rest.MaxStreamsPerSession == 8 && rest.MaxStreams == 32,
	} {
		if !figure || !strings.Contains(string(page), what) {
			t.Errorf("docs/reference/limits.md and the code differ: %s", what)
		}
	}
}
