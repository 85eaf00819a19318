package dialin

import (
	"cmp"
	"encoding/json"

	"github.com/sotto-edge/sotto/control/activity"
	"github.com/sotto-edge/sotto/control/usage"
	"github.com/sotto-edge/sotto/feature/sip/fraud"
	"github.com/sotto-edge/sotto/feature/sip/phonelink"
	"github.com/sotto-edge/sotto/feature/sip/store"
	"github.com/sotto-edge/sotto/signaling"
)

// receiveEvent passes an event of a gateway to the activity log and the webhooks. The activity log gets
// IDs, not telephone numbers, because it has its own retention period.
func (p *Phones) receiveEvent(e phonelink.Event) {
	var (
		cdr       store.CDR
		alert     fraud.Alert
		emergency store.EmergencyCall
		topic     string
	)
	switch {
	case e.Type == phonelink.EventCallEnded && json.Unmarshal(e.Data, &cdr) == nil:
		topic = chooseCallTopic(cdr)
		countCall(p.cfg.Usage, cdr)
		if cdr.ApplicationCall != "" {
			p.reportHangup(signaling.Hangup{Room: cdr.Room, Call: cdr.ApplicationCall, StartedAt: cdr.StartedAt})
		}
		if cdr.Direction == store.Outbound && (cdr.LinkedID == "" || cdr.User != "") {
			entry := activity.Entry{Kind: activity.Meeting, Event: "sip.dialed", Actor: cdr.User, Room: cdr.Room, Object: cdr.ID}
			if cdr.AnsweredAt.IsZero() {
				entry.Outcome = activity.Refused
			}
			p.cfg.Activity.Add(entry)
		}
	case e.Type == phonelink.EventFraudAlert && json.Unmarshal(e.Data, &alert) == nil:
		p.cfg.Activity.Add(activity.Entry{
			Kind: activity.Security, Event: e.Type, Outcome: activity.Refused, Reason: alert.Rule, Actor: alert.User, Room: alert.Room,
		})
	case e.Type == phonelink.EventEmergencyCall && json.Unmarshal(e.Data, &emergency) == nil:
		entry := activity.Entry{Kind: activity.Security, Event: e.Type, Actor: cmp.Or(emergency.User, "account:"+emergency.Account), Object: emergency.ID}
		topic = "emergency:" + entry.Actor // apart from the caller's other calls, whose backlog would defer it
		if !emergency.Routed {
			entry.Outcome = activity.Refused
		}
		p.cfg.Activity.Add(entry)
	default:
		p.cfg.Log.Warn("unknown or malformed event from a SIP gateway", "type", e.Type)
		return
	}
	if err := p.cfg.SendWebhook(topic, e.Type, e.Time, e.Data); err != nil {
		p.cfg.Log.Error("webhook not sent", "err", err)
	}
}

// chooseCallTopic returns the webhook topic of a call. It is never the calling number, which a caller can vary.
func chooseCallTopic(cdr store.CDR) string {
	switch {
	case cdr.Room != "":
		return cdr.Room
	case cdr.Account != "":
		return "account:" + cdr.Account
	}
	return "trunk:" + cdr.Trunk
}

// countCall counts a call between people once, by the leg of its caller.
func countCall(u *usage.Recorder, cdr store.CDR) {
	if !cdr.AnsweredAt.IsZero() && (cdr.LinkedID == "" || cdr.LinkedID == cdr.ID) {
		u.Add(usage.Calls, cdr.EndedAt, 1)
		u.AddDuration(usage.CallSeconds, cdr.EndedAt, cdr.EndedAt.Sub(cdr.AnsweredAt))
	}
}
