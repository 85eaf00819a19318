package operations

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"net/netip"
	"slices"
	"sync/atomic"
	"time"

	"github.com/sotto-edge/sotto/control/activity"
	"github.com/sotto-edge/sotto/control/admin"
	"github.com/sotto-edge/sotto/control/adminaccess"
	"github.com/sotto-edge/sotto/control/refusals"
	"github.com/sotto-edge/sotto/control/usage"
	"github.com/sotto-edge/sotto/internal/net/hostaddr"
	"github.com/sotto-edge/sotto/internal/telemetry/obs"
	"github.com/sotto-edge/sotto/signaling"
	"github.com/sotto-edge/sotto/turn"
)

// activityLog records meeting events, admin API requests, and requests refused by HTTP and TURN.
// It also owns the usage counters, which are fed by the same events.
type activityLog struct {
	*activity.Log
	usage   *usageCounter
	version string
	// running is false in a process that has not yet taken over in an upgrade, or has handed over.
	running *atomic.Bool
}

// readInterval is the minimum time between entries for a read-only admin request, which dashboards
// send all day.
const readInterval = time.Hour

func newActivityLog(cfg EventsConfig) activityLog {
	counter := &usageCounter{Recorder: usage.New(cfg.Store, cfg.Log), starts: map[string]time.Time{}}
	entries := activity.Config{Store: cfg.Store, Keep: time.Duration(cfg.Settings.Activity.KeepDays) * 24 * time.Hour, Log: cfg.Log}
	entries.Database, entries.Spool = cfg.Database, cfg.Spool
	d := activityLog{activity.New(entries), counter, cfg.Version, new(atomic.Bool)}
	if f, ok := cfg.Log.Handler().(*activity.Failures); ok {
		f.KeepIn(d.Log)
	}
	cfg.Metrics.ExposeJob(counter.Job)
	obs.Expose(cfg.Metrics, "sotto_activity", func() (activity.Stats, error) { return d.Stats(), nil })
	if d.running.Store(!cfg.Successor); !cfg.Successor {
		d.Add(activity.Entry{Kind: activity.Admin, Event: "server.started", Object: cfg.Version})
	}
	return d
}

// close records the shutdown and flushes pending entries.
func (d activityLog) close() error {
	if d.running.Load() {
		d.Add(activity.Entry{Kind: activity.Admin, Event: "server.stopped", Object: d.version})
	}
	return errors.Join(d.usage.Close(), d.Log.Close())
}

// Witness implements signaling.Witness.
func (d activityLog) Witness(e signaling.LifeEvent) {
	d.usage.countMeetingEvent(e)
	out := activity.Entry{Kind: activity.Meeting, Event: eventNames[e.Type], Room: e.Room, Reason: e.Why, Actor: actorID(e.Who)}
	party := e.Room
	switch e.Type {
	case signaling.MeetingOpened:
		out.Event, party = "meeting.opened", cmp.Or(e.Who.Account, e.Why)
		if e.From != "" { // the owner token does not identify a person
			out.Source = refusals.FormatSource(e.From)
		}
	case signaling.ParticipantJoined, signaling.ParticipantLeft:
		// Guests must not hide the join of an account, by which a legal hold finds its recordings.
		out.Object, party = e.Who.ID, e.Room+" "+e.Who.Account
	case signaling.RecordingStarted:
		out.Actor, out.Object = actorID(e.By), e.By.ID
	case signaling.Moderated:
		out.Event, out.Actor, out.Object = "participant.moderated", actorID(e.By), e.Who.ID
	case signaling.ParticipantWaiting: // anyone with a link could fill the log
		return
	case signaling.CallRinging:
		return
	case signaling.CallAnswered, signaling.CallEnded:
		out.Object = e.Call.ID
	case signaling.EntryRefused:
		refusals.Record(d.Log, "join", e.Why, e.From)
		return
	}
	d.AddFor(party, out)
}

// actorID returns the account ID, or the participant ID of a guest.
func actorID(p signaling.Person) string { return cmp.Or(p.Account, p.ID) }

func (d activityLog) recordAdminRequest(r adminaccess.Record) {
	if isLocalCheck(r) {
		return
	}
	e := activity.Entry{Kind: activity.Admin, Event: r.Operation, Actor: r.Actor, Source: refusals.FormatSource(r.Remote), Room: r.Room, Object: r.Object}
	if r.Denial != "" {
		e.Kind, e.Event, e.Outcome, e.Reason = activity.Security, cmp.Or(r.Operation, "administer"), activity.Refused, r.Denial
		if r.Operation != "" && !r.Read { // an authenticated caller attempted a change
			d.Add(e)
		} else {
			d.Often(e, refusals.Interval)
		}
		return
	}
	if r.Status >= 400 {
		e.Outcome, e.Reason = activity.Refused, http.StatusText(r.Status)
	}
	if r.Status >= 500 {
		e.Outcome = activity.Failed
	}
	if r.Read {
		d.Often(e, readInterval)
	} else {
		d.Add(e)
	}
}

// isLocalCheck reports whether a request is one with which doctor examines the node on its own machine.
func isLocalCheck(r adminaccess.Record) bool {
	if r.Actor != adminaccess.AdminTokenActor || r.Status != http.StatusOK || !slices.Contains([]string{"run-doctor", "get-cluster", "list-node-links"}, r.Operation) {
		return false
	}
	remote, _ := netip.ParseAddrPort(r.Remote) // without either result, the request is recorded
	local, _ := hostaddr.ListAssigned()
	return hostaddr.Contains(local, remote.Addr().Unmap())
}

// Activity implements admin.Activity.
func (d activityLog) Activity(ctx context.Context, q admin.ActivityQuery) ([]admin.Deed, error) {
	rows, err := d.Rows(ctx, activity.Query{
		Kind: activity.Kind(q.Kind), Actor: q.Actor, Room: q.Room, Since: q.Since, Until: q.Until, Before: q.Before, Limit: q.Limit,
		Event: q.Event, Outcome: activity.Outcome(q.Outcome), Source: q.Source, Object: q.Object, Search: q.Search, HideReads: q.HideReads,
	})
	out := make([]admin.Deed, len(rows))
	for i, r := range rows {
		out[i] = admin.Deed{
			ID: r.ID(), At: r.At, Kind: string(r.Kind), Event: r.Event, Outcome: string(r.Outcome), Reason: r.Reason,
			Actor: r.Actor, Source: r.Source, Room: r.Room, Object: r.Object, Times: r.Times,
		}
	}
	return out, err
}

// recordTURNRefusals returns a task that records the growth of the TURN server's refusal counters
// once a minute. The packet path cannot afford an entry for each refusal.
func (d activityLog) recordTURNRefusals(stats func() turn.Stats) func(context.Context) error {
	return func(ctx context.Context) error {
		tick := time.NewTicker(refusals.Interval)
		defer tick.Stop()
		for last := stats(); ; {
			select {
			case <-tick.C:
				now := stats()
				d.recordTURNDelta(last, now)
				last = now
			case <-ctx.Done():
				d.recordTURNDelta(last, stats())
				return nil
			}
		}
	}
}

func (d activityLog) recordTURNDelta(last, now turn.Stats) {
	for _, c := range []struct {
		cause         string
		before, after uint64
	}{
		{"credentials have expired", last.Auth.Expired, now.Auth.Expired},
		{"no such user", last.Auth.UnknownUser, now.Auth.UnknownUser},
		{"wrong password", last.Auth.WrongPassword, now.Auth.WrongPassword},
		{"credentials of another user", last.Auth.OtherUser, now.Auth.OtherUser},
		{"quota", last.Requests.QuotaRefused, now.Requests.QuotaRefused},
		{"peer is not allowed", last.Requests.PeerForbidden, now.Requests.PeerForbidden},
		{"network is denied", last.Dropped.Denied, now.Dropped.Denied},
	} {
		if c.after > c.before {
			d.AddTimes(activity.Entry{Kind: activity.Security, Event: "relay", Outcome: activity.Refused, Reason: c.cause}, int64(c.after-c.before))
		}
	}
}
