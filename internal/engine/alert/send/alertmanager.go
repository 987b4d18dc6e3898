package send

import (
	"time"

	"gpcs/internal/api"
)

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

// alertmanagerAlerts returns the alerts for a message. Labels identify an alert, so they are the same at its beginning and its end.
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
	return append([]alertmanagerAlert{a}, serviceAlerts(m, now)...)
}

// serviceAlerts returns an alert for each service that is down, and resolves it for the others. Alertmanager notifies nobody if only the
// text of the incident's alert changes.
func serviceAlerts(m Message, now time.Time) (alerts []alertmanagerAlert) {
	if m.Incident == nil {
		return nil
	}
	for _, s := range m.Incident.Services {
		since := time.UnixMilli(s.SinceMS)
		a := alertmanagerAlert{Labels: map[string]string{"alertname": "GpcsServiceDown", "cluster": m.Cluster, "service": s.Name},
			Annotations: map[string]string{"summary": "[" + m.Cluster + "] " + s.Headline(), "description": m.Text}, StartsAt: since, EndsAt: since}
		if s.State == api.ServiceDown {
			a.EndsAt = now.Add(openAlertLifetime)
		}
		alerts = append(alerts, a)
	}
	return alerts
}
