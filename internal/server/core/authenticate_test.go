package core

import (
	"context"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"testing"
	"time"

	"gpcs/internal/auth"
	"gpcs/internal/base/machine"
	"gpcs/internal/base/paths"
	"gpcs/test/testutil/filetest"
)

func TestProtect_LocalSocketChecksTheAccount(t *testing.T) {
	const amy, hacluster = 1001, 189
	b := &Backend{Root: paths.Root(t.TempDir()), Log: slog.New(slog.DiscardHandler), Now: time.Now}
	b.Init(time.Hour, nil)
	filetest.Write(t, b.Root.Join("/etc/passwd"), "hacluster:x:189:189::/:/bin/false\namy:x:1001:1001::/:/bin/sh\n", 0o600)
	filetest.Write(t, b.Root.Join("/etc/group"), "haclient:x:189:amy\n", 0o600)
	handler := b.Protect(Route{Need: auth.Read, Handle: func(http.ResponseWriter, *http.Request, auth.User) {}})
	for _, c := range []struct {
		name, shadow string
		uid          uint32
		want         int
	}{
		{"active", "amy:$6$s$h:20000::::::", amy, http.StatusOK},
		{"never had a password", "amy:!:20000::::::", amy, http.StatusOK},
		{"never had a password, RHEL", "amy:!!:0::::::", amy, http.StatusOK},
		{"no shadow entry", "", amy, http.StatusOK},
		{"locked", "amy:!$6$s$h:20000::::::", amy, http.StatusForbidden},
		{"expired", "amy:$6$s$h:20000:::::1:", amy, http.StatusForbidden},
		{"expired without a password", "amy:*:20000:::::1:", amy, http.StatusForbidden},
		{"password expired", "amy:$6$s$h:1::30::::", amy, http.StatusOK},
		{"locked hacluster", "hacluster:!$6$s$h:20000:::::1:", hacluster, http.StatusOK},
	} {
		filetest.Write(t, b.Root.Join("/etc/shadow"), c.shadow+"\n", 0o600)
		w := httptest.NewRecorder()
		handler(w, httptest.NewRequestWithContext(context.WithValue(t.Context(), peerKey{}, machine.Peer{UID: c.uid}), "GET", "/", nil))
		if w.Code != c.want {
			t.Errorf("%s: status = %d (%s), want %d", c.name, w.Code, w.Body, c.want)
		}
	}
}
