package incidentd

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"gpcs/internal/api"
	"gpcs/internal/base/machine"
	"gpcs/internal/cib"
	"gpcs/internal/engine/alert"
	"gpcs/internal/engine/alert/send"
	"gpcs/internal/history/incident"
)

// The delay after a failed delivery starts at firstRetry and doubles, to a maximum of maxRetry.
const (
	firstRetry = 5 * time.Second
	maxRetry   = 2 * time.Minute
)

// reminderInterval is the time between two repetitions of the open incidents; see remindLocked.
const reminderInterval = 2 * time.Minute

// courier sends the messages. Each recipient gets one message at a time, and does not delay the others.
type courier struct {
	service *Service
	sending sync.WaitGroup

	mu         sync.Mutex // guards the following
	recipients map[string]*recipient
}

// recipient is the state of the deliveries to one target.
type recipient struct {
	isBusy   bool
	lastID   string // of the last message that was accepted
	failures int    // in a row
	refusals int    // among those failures
	retryAt  time.Time
	remindAt time.Time
	warning  string // about the last failure
}

func newCourier(s *Service) *courier {
	return &courier{service: s, recipients: map[string]*recipient{}}
}

// builtinTargets returns the enabled recipients of the built-in alerts.
func builtinTargets(doc *cib.Document) []alert.Target {
	return slices.DeleteFunc(alert.Targets(doc, time.Now()), func(t alert.Target) bool { return !t.IsBuiltin() || t.RecipientID == "" })
}

// messageTargets returns those of builtinTargets that receive the messages about incidents.
func messageTargets(doc *cib.Document) []alert.Target {
	return slices.DeleteFunc(builtinTargets(doc), func(t alert.Target) bool { return t.Path == alert.HeartbeatPath })
}

// send begins the delivery of the next unsent message of each target. It returns the warnings about the deliveries that have failed.
func (c *courier) send(ctx context.Context, doc *cib.Document, unsent []incident.Message) (warnings []string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, t := range messageTargets(doc) {
		own := slices.DeleteFunc(slices.Clone(unsent), func(m incident.Message) bool { return m.Recipient != t.Key() })
		r := c.recipients[t.Key()]
		if r == nil {
			r = &recipient{}
			c.recipients[t.Key()] = r
		}
		if len(own) == 0 {
			c.remindLocked(ctx, t, r)
			continue
		}
		// A message that was refused for its content must not hold up the others.
		next := own[r.refusals%len(own)]
		if !r.isBusy && r.lastID != next.ID && !time.Now().Before(r.retryAt) {
			r.isBusy = true
			c.sending.Go(func() { c.deliver(ctx, t, r, next) })
		}
		if r.warning != "" {
			warnings = append(warnings, r.warning)
		}
	}
	return warnings
}

// remindLocked repeats the open incidents to Alertmanager if that is due, because it keeps its alerts only in memory.
func (c *courier) remindLocked(ctx context.Context, t alert.Target, r *recipient) {
	if t.Option("format") != "alertmanager" || r.isBusy || time.Now().Before(r.remindAt) {
		return
	}
	r.isBusy, r.remindAt = true, time.Now().Add(reminderInterval)
	c.sending.Go(func() {
		for _, m := range c.service.reminders(t.Key()) {
			_ = send.To(ctx, machine.Or(c.service.opts.Machine), t, c.service.compose(m)) // the next reminder tries again
		}
		c.mu.Lock()
		defer c.mu.Unlock()
		r.isBusy = false
	})
}

func (c *courier) deliver(ctx context.Context, t alert.Target, r *recipient, m incident.Message) {
	opts := c.service.opts
	err := send.To(ctx, machine.Or(opts.Machine), t, c.service.compose(m))
	if err == nil {
		c.service.publish(m.Delivered(opts.NodeName, time.Now()))
	} else if ctx.Err() == nil {
		opts.Log.Warn("failed to send an alert", "alert", t.Alert, "recipient", t.RecipientID, "message", m.ID, "err", err)
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if err == nil {
		*r = recipient{lastID: m.ID, remindAt: time.Now().Add(reminderInterval)}
	} else {
		*r = recipient{failures: r.failures + 1, refusals: r.refusals, retryAt: time.Now().Add(min(firstRetry<<min(r.failures, 10), maxRetry)),
			warning: unreachableWarning(t, err)}
	}
	if errors.Is(err, send.ErrRefused) {
		r.refusals++
	}
	c.service.wake()
}

func (c *courier) wait() { c.sending.Wait() }

func (s *Service) compose(m incident.Message) send.Message {
	out := send.Message{ID: m.ID, Status: send.Status(m.Phase), Cluster: s.opts.ClusterName, Node: s.opts.NodeName, Incident: &m.Incident}
	out.Title = fmt.Sprintf("[%s] %s", out.Cluster, m.Subject())
	out.Text = out.Title + "\n\n" + strings.Join(m.Body(time.Local), "\n")
	return out
}

// TestAlert sends a test message from this node to each enabled recipient of a built-in alert.
func (s *Service) TestAlert(ctx context.Context, id string) ([]api.AlertTestResult, error) {
	var targets []alert.Target
	if doc := s.opts.Cluster.Document(); doc != nil {
		targets = slices.DeleteFunc(builtinTargets(doc), func(t alert.Target) bool { return t.Alert != id })
	}
	if len(targets) == 0 {
		return nil, fmt.Errorf("'%s' is not a built-in alert with an enabled recipient. Run 'pcs alert' to list the alerts", id)
	}
	slices.Reverse(targets) // to the order of the configuration
	results := make([]api.AlertTestResult, len(targets))
	var sending sync.WaitGroup
	for i, t := range targets {
		m := send.Message{ID: "test." + strings.ToLower(rand.Text()[:10]), Status: send.Test, Cluster: s.opts.ClusterName, Node: s.opts.NodeName}
		m.Title = fmt.Sprintf("[%s] Test of alert %s", m.Cluster, id)
		m.Text = m.Title + "\n\nNothing has failed. " + m.Node + " sent this message for 'pcs alert test'."
		results[i].Recipient = t.RecipientID
		sending.Go(func() {
			if err := send.To(ctx, machine.Or(s.opts.Machine), t, m); err != nil {
				results[i].Error = err.Error()
			}
		})
	}
	sending.Wait()
	return results, nil
}
