package send

import (
	"bytes"
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"gpcs/internal/engine/alert"
)

func postWebhook(ctx context.Context, dial dialFunc, config *tls.Config, t alert.Target, m Message) error {
	var content any = m
	switch formatOf(t) {
	case "alertmanager":
		content = alertmanagerAlerts(m, time.Now())
	case "slack":
		content = slackPost(m)
	case "mattermost":
		content = mattermostPost(m)
	case "teams":
		content = teamsPost(m)
	}
	body, err := json.Marshal(content)
	if err != nil {
		return err
	}
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, t.Recipient, bytes.NewReader(body))
	if err != nil {
		return errors.New("the URL is invalid")
	}
	request.Header.Set("Content-Type", "application/json")
	request.Header.Set("Idempotency-Key", m.ID)
	return perform(request, dial, config, t)
}

// requestHeartbeat uses the method GET, which all services for heartbeats accept.
func requestHeartbeat(ctx context.Context, dial dialFunc, config *tls.Config, t alert.Target) error {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, t.Recipient, nil)
	if err != nil {
		return errors.New("the URL is invalid")
	}
	return perform(request, dial, config, t)
}

// contentErrors are the statuses with which a server refuses one message rather than its sender.
var contentErrors = []int{http.StatusBadRequest, http.StatusForbidden, http.StatusRequestEntityTooLarge, http.StatusUnprocessableEntity}

// ignoredPings has the bodies with which Healthchecks responds to a request that it ignores. The status is 200.
var ignoredPings = map[string]string{
	"OK (not found)":    "has no check with the UUID in the URL",
	"OK (rate limited)": "has ignored the request, because it gets too many. Raise the interval",
}

// perform sends a request, and returns an error unless it succeeds.
func perform(request *http.Request, dial dialFunc, config *tls.Config, t alert.Target) error {
	if token := t.Option("token"); token != "" {
		request.Header.Set("Authorization", "Bearer "+token)
	}
	client := http.Client{
		Transport: &http.Transport{DialContext: dial, TLSClientConfig: config, Proxy: http.ProxyFromEnvironment, DisableKeepAlives: true},
		// A redirected POST may become a GET, which would look like a delivery.
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}
	response, err := client.Do(request)
	if withURL := (*url.Error)(nil); errors.As(err, &withURL) { // the path of a webhook is its password
		return withURL.Err
	} else if err != nil {
		return err
	}
	defer response.Body.Close()
	if response.StatusCode/100 != 2 {
		return failure{fmt.Sprintf("%s responded with %d %s", request.URL.Host, response.StatusCode, http.StatusText(response.StatusCode)),
			slices.Contains(contentErrors, response.StatusCode)}
	}
	const maxBody = 64
	body, _ := io.ReadAll(io.LimitReader(response.Body, maxBody)) // the status alone counts if the body does not arrive
	if reason, isIgnored := ignoredPings[strings.TrimSpace(string(body))]; isIgnored {
		return failure{text: request.URL.Host + " " + reason}
	}
	return nil
}
