package send

import (
	"bytes"
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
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
		return fmt.Errorf("%s responded with %d %s", request.URL.Host, response.StatusCode, http.StatusText(response.StatusCode))
	}
	return nil
}

// alertmanagerAlert is an alert of Alertmanager's API v2.
type alertmanagerAlert struct {
	Labels      map[string]string `json:"labels"`
	Annotations map[string]string `json:"annotations"`
	StartsAt    time.Time         `json:"startsAt"`
	EndsAt      time.Time         `json:"endsAt"`
}

// Alertmanager resolves an alert at its end time, or after five minutes if it has none. gpcs does not repeat a message.
const (
	openAlertLifetime = 365 * 24 * time.Hour
	testAlertLifetime = 5 * time.Minute
)

// alertmanagerAlerts returns the alert for a message. Its labels identify it, so they are the same at its beginning and its end.
func alertmanagerAlerts(m Message, now time.Time) []alertmanagerAlert {
	a := alertmanagerAlert{Labels: map[string]string{"alertname": "GpcsTest", "cluster": m.Cluster, "incident": m.ID},
		Annotations: map[string]string{"summary": m.Title, "description": m.Text}, StartsAt: now, EndsAt: now.Add(testAlertLifetime)}
	if i := m.Incident; i != nil {
		a.Labels["alertname"], a.Labels["incident"] = "GpcsIncident", i.ID
		if a.StartsAt, a.EndsAt = time.UnixMilli(i.BeganMS), now.Add(openAlertLifetime); m.Status == Ended {
			a.EndsAt = time.UnixMilli(i.EndedMS) // an end in the future of Alertmanager's clock would be ignored
		}
		if a.EndsAt.Before(a.StartsAt) { // the clock was set back, and Alertmanager would refuse the alert
			a.StartsAt = a.EndsAt
		}
	}
	return []alertmanagerAlert{a}
}
