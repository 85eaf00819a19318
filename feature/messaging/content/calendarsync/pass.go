package calendarsync

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/sotto-edge/sotto/client/messaging/envelope"
	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/feature/messaging/calendar"
	"github.com/sotto-edge/sotto/feature/messaging/content"
	"github.com/sotto-edge/sotto/feature/messaging/content/caldav"
	"github.com/sotto-edge/sotto/feature/messaging/contentlink"
	"github.com/sotto-edge/sotto/internal/format/ical"
)

const (
	// horizon is a little less than how far ahead a meeting can be scheduled.
	horizon = 399 * 24 * time.Hour
	// queryMargin covers a server that interprets floating times in another zone.
	queryMargin = 48 * time.Hour
	maxWrites   = 50 // in one pass
)

var (
	errUnreadable = errors.New("calendarsync: the event cannot be read")
	errPostponed  = errors.New("calendarsync: the write is left to the next pass")
)

// pass reconciles one calendar with one account's meetings.
type pass struct {
	env        content.Env
	account    string
	stored     wire.CalendarConnection
	connection connection
	client     caldav.Client
	snapshot   calendar.Snapshot
	now        time.Time

	report  report
	stats   calendar.Stats
	due     time.Time // of the next pass, if nothing changes
	failure error     // the first that is not a notice
}

// object is a calendar object that concerns Sotto.
type object struct {
	path        string
	id          string          // see deriveEventID; empty if the object is malformed
	text        string          // unfolded
	master      *ical.Component // the VEVENT of the series, or the first; nil if the object is malformed
	occurrences []ical.Occurrence
	unreadable  bool
	invitation  bool
}

func (p *pass) reconcileCalendar(ctx context.Context) error {
	// Only a key that no other user has ever had proves that this user has chosen the calendar.
	resource, err := p.env.Keys.FetchResource(ctx, p.stored.Resource)
	if err != nil {
		return err
	} else if !content.IsMember(resource, p.account) || len(resource.Authorizations) != 1 || len(resource.Keys) != 1 {
		return errReconnect
	}
	if p.snapshot, err = calendar.ReadSnapshot.Call(ctx, p.env.Core, calendar.SnapshotRequest{Account: p.account, WithLinks: true}); err != nil {
		return err
	}
	objects, err := p.listObjects(ctx)
	if err != nil {
		return err
	}
	target := p.connection.Server + p.connection.Calendar
	if p.report.Notices = nil; p.report.Calendar != target || p.report.Written == nil {
		p.report.Calendar, p.report.Written = target, map[string]version{}
	}
	if err := p.exportMeetings(ctx, objects); err != nil {
		return err
	}
	p.followEvents(ctx, objects)
	return p.failure
}

func (p *pass) listObjects(ctx context.Context) (objects []object, _ error) {
	found, err := p.client.ListEvents(ctx, p.connection.Calendar, p.now.Add(-queryMargin))
	if err != nil {
		return nil, err
	}
	key, err := p.env.Keys.SpaceKey(ctx, p.stored.Resource, p.stored.Content.Key)
	if err != nil {
		return nil, err
	}
	defer clear(key)
	zone, _ := ical.LoadZone(p.connection.TimeZone)
	for _, path := range slices.Sorted(maps.Keys(found)) {
		o := object{path: path, text: ical.Unfold(found[path])}
		if !strings.Contains(strings.ToLower(o.text), "sotto") && !strings.Contains(o.text, "/m/") {
			continue
		}
		parsed, err := ical.Parse([]byte(found[path]))
		if err == nil {
			o.master = findMaster(parsed)
			o.occurrences, err = ical.ListOccurrences(parsed, cmp.Or(zone, time.UTC), p.now, p.now.Add(horizon))
		}
		if o.unreadable = err != nil; ctx.Err() != nil {
			return nil, ctx.Err()
		}
		o.invitation = p.connection.isInvitation(found[path])
		if o.master != nil {
			if o.id, err = deriveEventID(key, o.master.GetText("UID")); err != nil {
				return nil, err
			}
		}
		// A series matters only with its next instance.
		seen := map[*ical.Component]bool{}
		o.occurrences = slices.Clone(slices.DeleteFunc(o.occurrences, func(instance ical.Occurrence) (repeated bool) {
			repeated, seen[instance.Event] = seen[instance.Event], true
			return repeated
		}))
		objects = append(objects, o)
	}
	return objects, nil
}

func findMaster(object *ical.Component) *ical.Component {
	events := object.ListChildren("VEVENT")
	if len(events) == 0 {
		return nil
	}
	return events[max(slices.IndexFunc(events, func(e *ical.Component) bool { return !e.IsOverride() }), 0)]
}

// editObject applies an edit to the server's present version of the event with a UID. A nil edit
// deletes the event.
func (p *pass) editObject(ctx context.Context, path, uid string, edit func(*ical.Component)) error {
	if p.stats.Writes >= maxWrites {
		return errPostponed
	}
	data, etag, err := p.client.GetObject(ctx, path)
	if err != nil {
		return err
	}
	parsed, err := ical.Parse(data)
	if err != nil || findMaster(parsed) == nil || slices.ContainsFunc(parsed.ListChildren("VEVENT"), func(e *ical.Component) bool { return e.GetText("UID") != uid }) {
		return errUnreadable
	}
	if edit == nil {
		return p.countWrite(p.client.DeleteObject(ctx, path, etag))
	}
	if edit(parsed); bytes.Equal(parsed.Encode(), data) {
		return nil
	}
	return p.countWrite(p.client.PutObject(ctx, path, etag, parsed.Encode()))
}

func (p *pass) countWrite(err error) error {
	if err == nil {
		p.stats.Writes++
	} else if errors.Is(err, caldav.ErrChanged) {
		p.stats.Conflicts++
	}
	return err
}

// recordResult notes the failure of one event, which must not hold up the others, and reports success.
func (p *pass) recordResult(title string, err error) bool {
	switch {
	case err == nil:
	case errors.Is(err, errPostponed), errors.Is(err, caldav.ErrChanged), errors.Is(err, caldav.ErrNotFound):
		p.due = p.now
	case errors.Is(err, errUnreadable), errors.Is(err, caldav.ErrTooLarge):
		p.report.addNotice(title, reasonUnreadable)
	case errors.Is(err, caldav.ErrRefused):
		p.report.addNotice(title, reasonRefused)
	case contentlink.HasCode(err, wire.CodeForbidden):
		p.report.addNotice(title, reasonForbidden)
	case contentlink.HasCode(err, wire.CodeQuotaExceeded):
		p.report.addNotice(title, reasonLimit)
	default:
		p.failure = cmp.Or(p.failure, err)
	}
	return err == nil
}

// openContent decrypts what the user or the connector has encrypted under the key of the connection.
func (p *pass) openContent(ctx context.Context, purpose, room string, sealed wire.Sealed, plaintext any) error {
	return p.env.Keys.Open(ctx, p.stored.Resource, envelope.Context{Purpose: purpose, Sender: p.account, Message: room}, sealed, plaintext)
}

func (p *pass) sealContent(ctx context.Context, purpose, room string, plaintext any) (*wire.Sealed, error) {
	key, err := p.env.Keys.SpaceKey(ctx, p.stored.Resource, p.stored.Content.Key)
	if err != nil {
		return nil, err
	}
	defer clear(key)
	resource := wire.Space{ID: p.stored.Resource, Domain: p.env.Domain}.Resource()
	data, err := envelope.Seal(key, envelope.Context{Purpose: purpose, Resource: resource, Key: p.stored.Content.Key, Sender: p.account, Message: room}, plaintext)
	return &wire.Sealed{Key: p.stored.Content.Key, Data: data}, err
}

// saveReport sends the counters, and the report unless its digest is still previous.
func (p *pass) saveReport(ctx context.Context, previous string) (err error) {
	out := calendar.Report{Account: p.account, Stats: p.stats}
	if digestValues(p.report) != previous {
		out.Content, err = p.sealContent(ctx, envelope.ForCalendarReport, "", p.report)
	}
	if err == nil && out != (calendar.Report{Account: p.account}) {
		_, err = calendar.SaveReport.Call(ctx, p.env.Core, out)
	}
	return err
}
