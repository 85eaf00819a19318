package slackformat

import (
	"cmp"
	"maps"
	"slices"
	"strings"
)

var statusMarks = map[string]string{"firing": "🔴", "resolved": "🟢"}

// typeMarks has Apprise's types of notifications.
var typeMarks = map[string]string{"failure": "🔴", "warning": "🟡", "success": "🟢"}

// renderNotification renders the title and the message of Apprise or Grafana, whose message describes its alerts.
func renderNotification(payload object) string {
	title, message := formatBold(renderPlain(payload.text("title"))), renderPlain(payload.text("message"))
	if strings.TrimSpace(message) == "" {
		return joinParts("\n", title, renderAlerts(payload))
	}
	return prependLabel(cmp.Or(statusMarks[payload.text("status")], typeMarks[payload.text("type")]), joinParts("\n", title, message))
}

// renderAlerts renders a notification of Alertmanager's webhook_configs.
func renderAlerts(payload object) string {
	text := payload.renderEach("alerts", "\n\n", renderAlert)
	if omitted := payload.text("truncatedAlerts"); text != "" && omitted != "" && omitted != "0" {
		text += "\n\n… +" + renderPlain(omitted) // no words, because the reader's language is unknown
	}
	return text
}

func renderAlert(alert object) string {
	status, labels, annotations := alert.text("status"), alert.child("labels"), alert.child("annotations")
	lines := []string{annotations.text("summary"), annotations.text("description")}
	for _, name := range slices.Sorted(maps.Keys(annotations)) {
		if name != "summary" && name != "description" {
			lines = append(lines, formatField(name, annotations.text(name)))
		}
	}
	var pairs []string
	for _, name := range slices.Sorted(maps.Keys(labels)) {
		if name != "alertname" {
			pairs = append(pairs, encloseText("`", name+"="+labels.text(name)))
		}
	}
	title := linkBreaker.Replace(joinParts(": ", strings.ToUpper(status), labels.text("alertname")))
	return joinParts("\n", prependLabel(statusMarks[status], formatBold(formatLink(title, alert.text("generatorURL")))),
		linkBreaker.Replace(joinParts("\n", append(lines, strings.Join(pairs, " "))...)))
}
