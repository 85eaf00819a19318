package gateway

import (
	"cmp"
	"encoding/json"
	"errors"
	"time"

	"github.com/sotto-edge/sotto/feature/sip/phonelink"
	"github.com/sotto-edge/sotto/feature/sip/store"
	"github.com/sotto-edge/sotto/feature/sip/ua"
)

const (
	// emergencyRingTimeout allows for the queue of an answering point.
	emergencyRingTimeout = 30 * time.Minute
	// emergencyProgressTimeout passes over a trunk that sends only 100 Trying. It may merely be slow, so it
	// gets a second attempt after the others.
	emergencyProgressTimeout = 10 * time.Second
)

// callEmergency needs neither the database nor the appliance, and applies no policy, block or limit.
// After any failure it tries the next trunk.
func (d *dialing) callEmergency(number string) (endpoint, *dialFailure) {
	g, trunks := d.g, d.settings.EmergencyTrunks()
	out := d.newOutsideLeg(number)
	out.record.Emergency, out.timeout = true, emergencyRingTimeout
	out.number = cmp.Or(out.number, d.settings.Calling.EmergencyCallback)
	callers := &g.cfg.Store.Fallback.EmergencyCallers
	callers.Add(out.number, store.EmergencyCaller{Number: d.from.Number, Name: d.from.Name, User: d.from.User, Account: d.party.account, At: time.Now()})

	g.counters.emergencies.Add(1)
	g.log.Warn("sip: emergency call", "call", d.linkedID, "number", number, "account", d.party.account, "user", d.party.user, "routed", len(trunks) > 0)
	data, _ := json.Marshal(store.EmergencyCall{ // cannot fail
		ID: d.linkedID, Number: number, From: d.from.Number, Name: d.from.Name, User: d.party.user, Account: d.party.account,
		Callback: out.number, Routed: len(trunks) > 0,
	})
	g.cfg.Link.Report(phonelink.Event{Type: phonelink.EventEmergencyCall, Data: data})

	leg, failure := d.runBranch(d.ctx, out, func() (dialog *ua.Call, failure *dialFailure) {
		g.calls.running.Go(func() { // the call must not wait for the disk
			if err := callers.Save(); err != nil {
				g.log.Warn("sip: emergency caller not saved", "error", err)
			}
		})
		failure = failLocally(403, phonelink.NotAllowed, "emergency services cannot be reached: there is no emergency trunk")
		attempts := g.trunks.sortByHealth(trunks)
		for i := 0; i < len(attempts); i++ {
			t := removePrivacySettings(attempts[i], cmp.Or(attempts[i].Region, d.settings.Policy.Region))
			t.MaxCalls = 0
			_ = g.calls.assignTrunk(out.call, t) // only the limit could refuse it
			options := out.selectTrunk(t, t.DialPrefix+number)
			if public := out.formatCallerID(*out.party.trunk); out.identifyToPBX(&options, t, t.DialPrefix+number) {
				options.Headers = append(options.Headers, ua.Header{Name: callbackHeader, Value: public})
			} else {
				ensureCallerID(&options, t, public)
			}
			options.Headers = append(options.Headers, ua.Header{Name: "Priority", Value: "emergency"})
			if options.Impatient, out.progressTimeout = i < len(attempts)-1, 0; options.Impatient {
				out.progressTimeout = emergencyProgressTimeout
			}
			if dialog, failure = out.sendInvite(options); failure == nil || out.ctx.Err() != nil {
				break
			}
			if errors.Is(failure.err, errNoProgress) && i < len(trunks) {
				attempts = append(attempts, t)
			}
		}
		return dialog, failure
	})
	if failure != nil && d.ctx.Err() == nil {
		g.counters.failedEmergencies.Add(1)
		g.log.Error("sip: emergency call failed", "call", d.linkedID, "reason", failure.reason)
		failure.setCause(failedEmergency)
	}
	return endpoint{leg: leg}, failure
}
