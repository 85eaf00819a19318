package calendarsync

import (
	"context"
	"crypto/hkdf"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/sotto-edge/sotto/client/messaging/envelope"
	"github.com/sotto-edge/sotto/feature/messaging/calendar"
	"github.com/sotto-edge/sotto/internal/format/ical"
	"github.com/sotto-edge/sotto/internal/format/lazyregexp"
)

const (
	maxMeetingLength = 24 * time.Hour
	maxLocationBytes = 4096
)

var (
	// keywordPattern does not match within an address or a URL. Japanese input methods type a full-width @.
	keywordPattern = lazyregexp.New(`(?i)(?:^|[^\w./+-])([@＠]sotto)(?:$|[^\w.@-]|\.(?:$|\s))`)
	linkPattern    = lazyregexp.New(`^https://[\pL\w.:\[\]-]+/m/[\w-]+(#[\w=-]+)?$`)
	roomPattern    = lazyregexp.New(`^[a-z2-7]{5}(-[a-z2-7]{5}){3}-[a-z2-7]{6}$`)
)

// containsLink matches only a whole room ID. The appliance supplies the room and sees the result, so with
// any other search text it could read an event one character at a time.
func containsLink(text, room string) bool {
	return roomPattern().MatchString(room) && strings.Contains(text, "/m/"+room)
}

// replaceKeyword separates the link from adjacent text, which calendars would take for a part of it.
func replaceKeyword(location, link string) string {
	for match := keywordPattern().FindStringSubmatchIndex(location); match != nil; match = keywordPattern().FindStringSubmatchIndex(location) {
		location = strings.TrimSpace(strings.TrimSpace(location[:match[2]]) + " " + link + " " + strings.TrimSpace(location[match[3]:]))
		link = "" // further keywords are removed
	}
	return location
}

func hasKeyword(event *ical.Component) bool {
	location := event.GetText("LOCATION")
	return len(location) <= maxLocationBytes && keywordPattern().MatchString(location)
}

// findLine returns the value of the first property of a name that matches, in text that may be malformed.
func findLine(text, name string, matches func(string) bool) string {
	for line := range strings.Lines(text) {
		if header, value, _ := strings.Cut(line, ":"); strings.HasPrefix(strings.ToUpper(header), name) && matches(value) {
			return strings.TrimSpace(value)
		}
	}
	return ""
}

func (o object) getTitle() string {
	if o.master != nil {
		return o.master.GetText("SUMMARY")
	}
	return findLine(o.text, "SUMMARY", func(string) bool { return true })
}

// isInvitation reports whether another person may have written a calendar object: it has another organizer
// (RFC 6638 §3.2.2.1), or it comes from a meeting in Sotto. The object may be malformed.
func (c connection) isInvitation(data string) bool {
	return slices.ContainsFunc(ical.ScanProperties(data, "ORGANIZER"), func(p ical.Property) bool { return !c.isOrganizer(p) }) ||
		slices.ContainsFunc(ical.ScanProperties(data, "UID"), func(p ical.Property) bool { return uidPattern().MatchString(p.Value) })
}

// isOrganizer reads the EMAIL parameter, which any sender can set, only if the value is no mail address.
func (c connection) isOrganizer(organizer ical.Property) bool {
	normalize := func(address string) string {
		return strings.TrimPrefix(strings.ToLower(strings.TrimSpace(address)), "mailto:")
	}
	isOwn := func(address string) bool {
		return slices.ContainsFunc(append([]string{c.User}, c.Addresses...), func(own string) bool { return own != "" && normalize(own) == normalize(address) })
	}
	return organizer.Name != "" && organizer.Value == "" || isOwn(organizer.Value) ||
		!strings.Contains(strings.ToLower(organizer.Value), "mailto:") && isOwn(organizer.GetParameter("EMAIL"))
}

// followEvents gives links to the events that ask for one, and moves their meetings with them.
func (p *pass) followEvents(ctx context.Context, objects []object) {
	requested := map[string]bool{}
	for _, o := range objects {
		i := slices.IndexFunc(o.occurrences, func(next ical.Occurrence) bool { return hasKeyword(next.Event) })
		switch {
		case o.unreadable && findLine(o.text, "LOCATION", keywordPattern().MatchString) != "":
			p.report.addNotice(o.getTitle(), reasonUnreadable)
		case i < 0:
		case o.invitation:
			p.report.addNotice(o.getTitle(), reasonNotOrganizer)
		default:
			requested[o.id] = true
			p.recordResult(o.getTitle(), p.addLink(ctx, o, o.occurrences[i]))
		}
	}
	for _, r := range p.snapshot.Reservations {
		if !requested[r.Event] {
			p.recordResult(p.followReservation(ctx, r, objects))
		}
	}
}

// deriveEventID returns the ID of an event's reservation. It derives from the UID, so that a second attempt
// gets the same room.
func deriveEventID(key []byte, uid string) (string, error) {
	mac, err := hkdf.Key(sha256.New, key, nil, "sotto calendar event 1 "+uid, 16)
	return hex.EncodeToString(mac), err
}

func (p *pass) addLink(ctx context.Context, o object, next ical.Occurrence) error {
	if p.stats.Writes >= maxWrites {
		return errPostponed
	}
	m, err := calendar.Reserve.Call(ctx, p.env.Core, p.buildRequest(calendar.Reservation{Event: o.id}, next))
	if err != nil {
		return err
	} else if !linkPattern().MatchString(m.Link) {
		return errors.New("calendarsync: the appliance returned a malformed link")
	}
	if err := p.editObject(ctx, o.path, o.master.GetText("UID"), func(object *ical.Component) {
		for _, event := range object.ListChildren("VEVENT") {
			if hasKeyword(event) {
				event.SetText("LOCATION", replaceKeyword(event.GetText("LOCATION"), m.Link))
			}
		}
	}); err != nil {
		return err
	}
	// The encryption of the title is bound to the room, which the first request did not know.
	r := calendar.Reservation{Event: o.id, Room: m.Room}
	if r.Title, err = p.sealContent(ctx, envelope.ForAgenda, r.Room, envelope.Agenda{Title: shortenTitle(next.Event.GetText("SUMMARY"))}); err == nil {
		_, err = calendar.Reserve.Call(ctx, p.env.Core, p.buildRequest(r, next))
	}
	return err
}

// buildRequest covers the current day of an event that lasts longer than a meeting can. It also
// schedules a pass for the end of the meeting, when that moves on to the next occurrence.
func (p *pass) buildRequest(r calendar.Reservation, next ical.Occurrence) calendar.ReservationRequest {
	start := next.Start.Truncate(time.Minute)
	start = start.Add(max(p.now.Sub(start), 0).Truncate(maxMeetingLength))
	length := max(min(next.End.Sub(start), maxMeetingLength)+time.Minute-1, time.Minute).Truncate(time.Minute)
	if end := start.Add(length); end.Before(p.due) {
		p.due = end
	}
	return calendar.ReservationRequest{Reservation: r, Account: p.account, Start: start, Minutes: int(length / time.Minute)}
}

// followReservation keeps a meeting at the next occurrence of the user's own events that has its link. The
// UID is not enough, because programs split a series into two events to edit "this and following".
func (p *pass) followReservation(ctx context.Context, r calendar.Reservation, objects []object) (title string, err error) {
	var next ical.Occurrence
	m, scheduled := p.snapshot.FindMeeting(r.Room)
	for _, o := range objects {
		// With its first attendee, the original event may get an ORGANIZER that is an unknown alias of the user.
		isOriginal := scheduled && o.id != "" && o.id == r.Event
		if o.invitation && !isOriginal || !containsLink(o.text, r.Room) {
			continue
		} else if o.unreadable {
			return o.getTitle(), errUnreadable
		}
		for _, instance := range o.occurrences {
			if containsLink(ical.Unfold(string(instance.Event.Encode())), r.Room) && (next.Event == nil || instance.Start.Before(next.Start)) {
				next = instance
			}
		}
	}
	var stored envelope.Agenda
	hasTitle := r.Title != nil && p.openContent(ctx, envelope.ForAgenda, r.Room, *r.Title, &stored) == nil
	if next.Event == nil {
		if scheduled && !m.IsOver(p.now) && strings.HasPrefix(p.account, m.Organizer+"@") {
			_, err = calendar.Release.Call(ctx, p.env.Core, calendar.ReservationRequest{Reservation: r, Account: p.account})
		}
		return stored.Title, err
	}
	title, request := shortenTitle(next.Event.GetText("SUMMARY")), p.buildRequest(r, next)
	if !hasTitle || stored.Title != title {
		if request.Title, err = p.sealContent(ctx, envelope.ForAgenda, r.Room, envelope.Agenda{Title: title}); err != nil {
			return title, err
		}
	} else if scheduled && m.Start.Equal(request.Start) && m.Minutes == request.Minutes {
		return title, nil
	}
	_, err = calendar.Reserve.Call(ctx, p.env.Core, request)
	return title, err
}
