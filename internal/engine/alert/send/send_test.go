package send

import (
	"crypto/tls"
	"encoding/json"
	"encoding/pem"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"net/mail"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/emersion/go-sasl"
	"github.com/emersion/go-smtp"

	"gpcs/internal/api"
	"gpcs/internal/base/machine"
	"gpcs/internal/engine/alert"
)

var began = Message{ID: "i1.began.aa", Status: Began, Cluster: "lab", Node: "node1", Title: "[lab] node2 was lost", Text: "details\n.\nmore",
	Incident: &api.Incident{ID: "i1", BeganMS: 1000}}

func target(path, recipient string, options ...string) alert.Target {
	t := alert.Target{Alert: "ops", Path: path, Recipient: recipient, RecipientID: "r", Timeout: time.Minute}
	for _, o := range options {
		name, value, _ := strings.Cut(o, "=")
		t.Options = append(t.Options, alert.Var{Name: name, Value: value})
	}
	return t
}

// mailbox is an SMTP session that accepts the password "s3cret".
type mailbox struct{ received chan string }

func (mailbox) Reset()                               {}
func (mailbox) Logout() error                        { return nil }
func (mailbox) Mail(string, *smtp.MailOptions) error { return nil }
func (mailbox) Rcpt(string, *smtp.RcptOptions) error { return nil }
func (mailbox) AuthMechanisms() []string             { return []string{sasl.Plain} }

func (mailbox) Auth(string) (sasl.Server, error) {
	return sasl.NewPlainServer(func(_, _, password string) error {
		if password != "s3cret" {
			return errors.New("wrong password " + password)
		}
		return nil
	}), nil
}

func (m mailbox) Data(r io.Reader) error {
	text, err := io.ReadAll(r)
	m.received <- string(text)
	return err
}

// startMailServer starts a server with the given value of the option "tls", and returns the options that reach and trust it.
func startMailServer(t *testing.T, mode string, box mailbox) (server, caFile string) {
	web := httptest.NewTLSServer(nil) // for its certificate
	web.Close()
	caFile = filepath.Join(t.TempDir(), "ca.pem")
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err := errors.Join(err, os.WriteFile(caFile, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: web.Certificate().Raw}), 0o600)); err != nil {
		t.Fatal(err)
	}
	s := smtp.NewServer(smtp.BackendFunc(func(c *smtp.Conn) (smtp.Session, error) {
		if name := c.Hostname(); name != "[127.0.0.1]" && name != "ha.example.com" {
			return nil, errors.New("unknown host " + name)
		}
		return box, nil
	}))
	switch config := (&tls.Config{Certificates: web.TLS.Certificates}); mode {
	case "implicit":
		listener = tls.NewListener(listener, config)
	case "starttls":
		s.TLSConfig = config
	default:
		s.AllowInsecureAuth = true
	}
	go func() { _ = s.Serve(listener) }()
	t.Cleanup(func() { _ = listener.Close() })
	return "server=" + listener.Addr().String(), "ca_file=" + caFile
}

func TestTo_Mail(t *testing.T) {
	for name, c := range map[string]struct {
		server    string
		options   []string
		isTrusted bool
		wantError string
	}{
		"a local relay":              {"none", nil, false, ""},
		"a local relay with a login": {"none", []string{"username=u", "password=s3cret"}, false, ""},
		"STARTTLS with a login":      {"starttls", []string{"tls=starttls", "username=u", "password=s3cret"}, true, ""},
		"implicit TLS with a login":  {"implicit", []string{"tls=implicit", "username=u", "password=s3cret"}, true, ""},
		"a server without STARTTLS":  {"none", []string{"tls=starttls"}, true, "STARTTLS"},
		"a name for the greeting":    {"starttls", []string{"tls=starttls", "helo=ha.example.com"}, true, ""},
		"a refused greeting":         {"starttls", []string{"tls=starttls", "helo=localhost"}, true, "unknown host localhost"},
		"an unknown certificate":     {"starttls", []string{"tls=starttls"}, false, "certificate"},
		"a wrong password":           {"starttls", []string{"tls=starttls", "username=u", "password=hunter2x"}, true, "wrong password"},
	} {
		t.Run(name, func(t *testing.T) {
			box := mailbox{make(chan string, 1)}
			server, caFile := startMailServer(t, c.server, box)
			if c.options = append(c.options, server); c.isTrusted {
				c.options = append(c.options, caFile)
			}
			err := To(t.Context(), machine.Or(nil), target(alert.MailPath, "ops@example.com", c.options...), began)
			if (err != nil) != (c.wantError != "") || err != nil && (!strings.Contains(err.Error(), c.wantError) || strings.Contains(err.Error(), "hunter2x")) {
				t.Fatalf("To() = %v, want the error %q without the password", err, c.wantError)
			}
			if err != nil {
				return
			}
			m, err := mail.ReadMessage(strings.NewReader(<-box.received))
			if err != nil {
				t.Fatal(err)
			}
			if body, _ := io.ReadAll(m.Body); m.Header.Get("Subject") != began.Title || !strings.HasPrefix(m.Header.Get("Message-ID"), "<"+began.ID) ||
				!strings.Contains(string(body), "more") {
				t.Errorf("mail = %v %q, want the title, the ID and the whole text of %+v", m.Header, body, began)
			}
		})
	}
}

func TestGreetingName(t *testing.T) {
	for _, c := range []struct{ node, address, want string }{
		{"n1.example.com", "192.0.2.1", "n1.example.com"}, {"n1", "192.0.2.1", "[192.0.2.1]"}, {"n1", "2001:db8::1", "[IPv6:2001:db8::1]"},
		{"192.0.2.9", "192.0.2.1", "[192.0.2.1]"}, {"localhost.localdomain", "192.0.2.1", "[192.0.2.1]"},
	} {
		if got := greetingName(c.node, &net.TCPAddr{IP: net.ParseIP(c.address), Port: 1}); got != c.want {
			t.Errorf("greetingName(%s, %s) = %s, want %s", c.node, c.address, got, c.want)
		}
	}
}

func TestTo_WebhookErrorsOmitTheURL(t *testing.T) {
	for want, handle := range map[string]http.HandlerFunc{
		"responded with 302": func(w http.ResponseWriter, r *http.Request) { http.Redirect(w, r, "/login", http.StatusFound) },
		"responded with 404": http.NotFound,
		"EOF":                func(http.ResponseWriter, *http.Request) { panic(http.ErrAbortHandler) },
	} {
		server := httptest.NewServer(handle)
		err := To(t.Context(), machine.Or(nil), target(alert.WebhookPath, server.URL+"/hooks/T0PS3CRET"), began)
		if server.Close(); err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "T0PS3CRET") {
			t.Errorf("To() = %v, want %q without the URL's path", err, want)
		}
	}
}

func TestTo_IgnoredHeartbeatIsAnError(t *testing.T) {
	for body, want := range map[string]string{"": "<nil>", "OK": "<nil>", "OK (not found)": "has no check", "OK (rate limited)\n": "too many"} {
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(w, body) }))
		err := To(t.Context(), machine.Or(nil), target(alert.HeartbeatPath, server.URL+"/T0PS3CRET"), Message{})
		if server.Close(); !strings.Contains(fmt.Sprint(err), want) || strings.Contains(fmt.Sprint(err), "T0PS3CRET") {
			t.Errorf("To() with the response %q = %v, want %q without the URL's path", body, err, want)
		}
	}
}

func TestTo_ChatTextStaysText(t *testing.T) {
	m := began
	m.Text = "a&b <!channel> @all\n```\n[x](http://y)"
	for format, want := range map[string]string{
		"json": m.Text, "slack": "a&amp;b &lt;!channel&gt; @all\n```\n[x](http://y)", "mattermost": "``````\n" + m.Text + "\n``````",
	} {
		var got struct{ Text string }
		server := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) { _ = json.NewDecoder(r.Body).Decode(&got) }))
		err := To(t.Context(), machine.Or(nil), target(alert.WebhookPath, server.URL, "format="+format), m)
		if server.Close(); err != nil || got.Text != want {
			t.Errorf("To() with format=%s = %v and the text %q, want %q", format, err, got.Text, want)
		}
	}
}

func TestTo_TeamsGetsAdaptiveCard(t *testing.T) {
	m := began
	m.Text = "web is DOWN\n\n[x](http://y)"
	var got struct {
		ID, Type    string
		Attachments []struct {
			ContentType string
			Content     struct {
				Type string
				Body []struct{ Inlines []struct{ Type, Text string } }
			}
		}
	}
	server := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) { _ = json.NewDecoder(r.Body).Decode(&got) }))
	err := To(t.Context(), machine.Or(nil), target(alert.WebhookPath, server.URL, "format=teams"), m)
	want := "{" + m.ID + " message [{application/vnd.microsoft.card.adaptive {AdaptiveCard [{[{TextRun web is DOWN}]} {[{TextRun [x](http://y)}]}]}}]}"
	if server.Close(); err != nil || fmt.Sprint(got) != want {
		t.Errorf("To() with format=teams = %v and the body %v, want %s", err, got, want)
	}
}

func TestFormatOf_RecognizesChats(t *testing.T) {
	for _, c := range []struct{ url, option, want string }{
		{"https://hooks.slack.com/services/T/B/x", "token=", "slack"}, {"https://hooks.slack.com/services/T/B/x", "format=json", "json"},
		{"https://hooks.slack.com/triggers/x", "token=", ""}, {"https://example.com/services/x", "token=", ""},
		{"https://prod-1.westus.logic.azure.com:443/workflows/x", "token=", "teams"},
		{"https://default1.2.environment.api.powerplatform.com/powerautomate/x", "token=", "teams"},
	} {
		if got := formatOf(target(alert.WebhookPath, c.url, c.option)); got != c.want {
			t.Errorf("formatOf(%s, %s) = %q, want %q", c.url, c.option, got, c.want)
		}
	}
}

func TestTo_SilentServerTimesOut(t *testing.T) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close()
	for _, to := range []alert.Target{target(alert.MailPath, "a@b", "server="+listener.Addr().String()), target(alert.WebhookPath, "http://"+listener.Addr().String())} {
		to.Timeout = 50 * time.Millisecond
		if err := To(t.Context(), machine.Or(nil), to, began); err == nil {
			t.Errorf("To(%s) = nil, want a timeout", to.Path)
		}
	}
}

func TestAlertmanagerAlerts_EndResolvesTheSameAlert(t *testing.T) {
	now, ended := time.Unix(5000, 0), began
	ended.ID, ended.Status, ended.Incident = "i1.ended.aa", Ended, &api.Incident{ID: "i1", BeganMS: 1000, EndedMS: 2000}
	first, last := alertmanagerAlerts(began, now)[0], alertmanagerAlerts(ended, now)[0]
	firstLabels, _ := json.Marshal(first.Labels)
	lastLabels, _ := json.Marshal(last.Labels)
	if string(firstLabels) != string(lastLabels) || first.EndsAt.Sub(now) < 30*24*time.Hour || !last.EndsAt.Equal(time.UnixMilli(2000)) {
		t.Errorf("alerts = %+v and %+v, want the same labels, and an end only in the second", first, last)
	}
}

func TestAlertmanagerAlerts_ServiceFiresOnlyWhileDown(t *testing.T) {
	now := time.Unix(5000, 0)
	for _, state := range api.ServiceStates {
		m := Message{Status: Changed, Incident: &api.Incident{ID: "i1", BeganMS: 1000,
			Services: []api.IncidentService{{ServiceVerdict: api.ServiceVerdict{Name: "web", State: state}, SinceMS: 2000}}}}
		if a := alertmanagerAlerts(m, now)[1]; a.Labels["service"] != "web" || a.EndsAt.After(now) != (state == api.ServiceDown) {
			t.Errorf("alert of a service that is %s = %+v, want it to fire only if the service is down", state, a)
		}
	}
}
