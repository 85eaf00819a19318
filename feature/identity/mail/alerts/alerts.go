// Package alerts turns the health findings of a cluster's nodes into few messages, and defines the
// mail protocol between the appliance and the identity service. Start with [Tracker.Update].
package alerts

import (
	"crypto/rand"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/sotto-edge/sotto/control/health"
	"github.com/sotto-edge/sotto/feature/identity/mail/message"
)

const (
	raiseDelay = 20 * time.Second // longer than the restart of a service
	clearDelay = 40 * time.Second // longer than the restart of a node
	// reportLifetime is how long the findings of a silent node count.
	reportLifetime = 10 * time.Minute

	// MaxPerHour limits the messages to each recipient. Further changes wait, and share a message.
	MaxPerHour = 6
	maxTracked = 100
	maxNodes   = 64
)

// Alert is a finding of one or more nodes.
type Alert struct {
	Finding HealthFinding        `json:"finding"`
	Nodes   map[string]time.Time `json:"nodes" maxProperties:"64" doc:"Time of the last report, by node. Empty: the finding has ended."`
	Since   time.Time            `json:"since"`
	Seen    time.Time            `json:"seen"`
	Mailed  bool                 `json:"mailed"`
}

// Tracker decides which changes are mailed. Its zero value is empty, and its JSON form is stored.
type Tracker struct {
	Alerts []*Alert    `json:"alerts,omitempty"`
	Sent   []time.Time `json:"sent,omitempty"` // in the last hour
}

// isSame ignores the description, which may hold changing numbers, unless it names a new version.
func (f HealthFinding) isSame(g HealthFinding) bool {
	return f.Kind == g.Kind && f.Subject == g.Subject && (f.Kind != health.UpdateAvailable || f.Found == g.Found)
}

// Update replaces the findings of a node.
func (t *Tracker) Update(report HealthReport, now time.Time) {
	for _, a := range t.Alerts {
		if len(a.Nodes) > 0 {
			a.Seen = now
		}
		maps.DeleteFunc(a.Nodes, func(node string, at time.Time) bool { return node == report.Node || now.Sub(at) > reportLifetime })
	}
	for _, f := range report.Findings {
		i := slices.IndexFunc(t.Alerts, func(a *Alert) bool { return a.Finding.isSame(f) })
		if i < 0 && len(t.Alerts) < maxTracked {
			i, t.Alerts = len(t.Alerts), append(t.Alerts, &Alert{Nodes: map[string]time.Time{}, Since: now})
		}
		if i >= 0 && len(t.Alerts[i].Nodes) < maxNodes {
			t.Alerts[i].Finding, t.Alerts[i].Nodes[report.Node] = f, now
		}
	}
	t.Alerts = slices.DeleteFunc(t.Alerts, func(a *Alert) bool {
		if a.Finding.Kind == health.UpdateAvailable { // a restarted node may take long to read the feed again
			return len(a.Nodes) == 0 && now.Sub(a.Seen) > 24*time.Hour
		}
		return len(a.Nodes) == 0 && !a.Mailed && now.Sub(a.Seen) >= clearDelay
	})
	t.Sent = slices.DeleteFunc(t.Sent, func(at time.Time) bool { return now.Sub(at) >= time.Hour })
}

func (a *Alert) isPending() bool {
	if len(a.Nodes) > 0 {
		return !a.Mailed
	}
	return a.Mailed && a.Finding.Kind != health.UpdateAvailable
}

// HasPending reports whether a change has not been mailed yet.
func (t *Tracker) HasPending() bool { return slices.ContainsFunc(t.Alerts, (*Alert).isPending) }

// Flush passes the changes that are due to send. If that fails, they stay due.
func (t *Tracker) Flush(now time.Time, send func(AlertDigest) error) error {
	var raised, cleared []*Alert
	for _, a := range t.Alerts {
		switch {
		case !a.isPending():
		case !a.Mailed && now.Sub(a.Since) >= raiseDelay:
			raised = append(raised, a)
		case a.Mailed && now.Sub(a.Seen) >= clearDelay:
			cleared = append(cleared, a)
		}
	}
	var digest AlertDigest
	for _, a := range slices.Concat(raised, cleared) {
		digest.Alerts = append(digest.Alerts, *a)
	}
	if len(digest.Alerts) == 0 || len(t.Sent) >= MaxPerHour {
		return nil
	}
	if err := send(digest); err != nil {
		return err
	}
	for _, a := range raised {
		a.Mailed = true
	}
	t.Alerts, t.Sent = slices.DeleteFunc(t.Alerts, func(a *Alert) bool { return slices.Contains(cleared, a) }), append(t.Sent, now)
	return nil
}

func (a Alert) formatHeading(l message.Language) string {
	name := string(a.Finding.Kind) + " (" + a.Finding.Subject + ")"
	switch {
	case len(a.Nodes) == 0:
		return l.Translate("alert.cleared", name)
	case a.Finding.Kind == health.UpdateAvailable:
		return l.Translate("alert.update")
	}
	return l.Translate("alert.raised", name)
}

// Compose returns a message for each recipient of a route.
func (d AlertDigest) Compose(route AlertRoute, now time.Time) (messages []message.Message) {
	l := route.Language
	m := message.Message{Date: now, Language: l, Subject: "[Sotto] " + d.Alerts[0].formatHeading(l), Footer: l.Translate("alert.footer")}
	if len(d.Alerts) > 1 {
		m.Subject = l.Translate("alert.more", m.Subject, strconv.Itoa(len(d.Alerts)-1))
	}
	for _, a := range d.Alerts {
		paragraph := a.formatHeading(l)
		if nodes := slices.Sorted(maps.Keys(a.Nodes)); len(nodes) > 0 {
			paragraph += "\n" + l.Translate("alert.details", a.Finding.Found, a.Finding.Remedy, strings.Join(nodes, ", "), l.FormatTime(a.Since.UTC()))
		}
		m.Paragraphs = append(m.Paragraphs, paragraph)
	}
	for _, to := range route.To {
		m.ID, m.To = rand.Text(), to
		messages = append(messages, m)
	}
	return messages
}
