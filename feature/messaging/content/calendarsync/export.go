package calendarsync

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"path"
	"slices"
	"strconv"
	"strings"

	"github.com/sotto-edge/sotto/client/messaging/envelope"
	"github.com/sotto-edge/sotto/feature/messaging/content"
	"github.com/sotto-edge/sotto/feature/messaging/content/caldav"
	"github.com/sotto-edge/sotto/internal/format/ical"
	"github.com/sotto-edge/sotto/internal/format/lazyregexp"
	kmswire "github.com/sotto-edge/sotto/kms/wire"
	"github.com/sotto-edge/sotto/signaling"
)

// These keep the appliance from naming a user's own event, and from adding properties such as an
// ATTENDEE, to whom the server would mail the title.
var (
	uidPattern  = lazyregexp.New(`^m_[a-z0-9]{1,64}@sotto$`)
	rulePattern = lazyregexp.New(`^[A-Z0-9=;,-]*$`)
)

// version has a digest of each part of an event. Only a part that changes in Sotto is written again.
type version struct {
	Start       string `json:"s"`
	Times       string `json:"t"`
	Summary     string `json:"n"`
	Description string `json:"d"`
	Link        string `json:"l"`
}

// newVersion takes the space of a decrypted title and agenda, or "". The appliance sees whether an event is
// written, so equal text from another source must not confirm a guess.
func newVersion(e ical.Event, space string) version {
	pattern, _, _ := strings.Cut(e.Recurrence.Rule, ";COUNT=")
	pattern, _, _ = strings.Cut(pattern, ";BYMONTHDAY=") // follows from the start, and moves no instance
	start := digestValues(e.Start, e.Recurrence.Zone.String(), pattern)
	return version{start, digestValues(start, e.End, e.Recurrence.Rule), digestValues(space, e.Summary), digestValues(space, e.Description), digestValues(e.URL)}
}

func nameObject(uid string) string { return "sotto-" + strings.TrimSuffix(uid, "@sotto") + ".ics" }

// isMailed reports whether an event came with an invitation by mail, which also brings its updates.
func (o object) isMailed() bool {
	return o.master != nil && o.master.GetText("ORGANIZER") != "" && path.Base(o.path) != nameObject(o.master.GetText("UID"))
}

// exportMeetings writes the account's meetings to the calendar, and deletes those that it no longer has.
func (p *pass) exportMeetings(ctx context.Context, objects []object) error {
	agendas, err := p.openAgendas(ctx)
	if err != nil {
		return err
	}
	present, current := map[string]object{}, map[string]bool{}
	for _, o := range objects {
		if o.master != nil && uidPattern().MatchString(o.master.GetText("UID")) {
			present[o.master.GetText("UID")] = o
		}
	}
	for _, m := range p.snapshot.ListExported() {
		if current[m.UID] = true; !m.IsOver(p.now) && !present[m.UID].isMailed() {
			agenda := agendas[m.Room]
			m.Title, m.Access = cmp.Or(agenda.content.Title, m.Title), strings.TrimSpace(agenda.content.Agenda+"\n\n"+m.Access)
			p.recordResult(m.Title, p.writeMeeting(ctx, m, agenda.space, present[m.UID].path))
		}
	}
	for _, uid := range slices.Sorted(maps.Keys(present)) {
		// An event that the user has imported, as from another installation, is not the connector's to delete.
		o := present[uid]
		if !current[uid] && len(o.occurrences) > 0 && (p.report.Written[uid] != version{} || o.master.GetText(ownerProperty) == p.account) {
			current[uid] = !p.recordResult(o.master.GetText("SUMMARY"), p.editObject(ctx, o.path, uid, nil))
		}
	}
	maps.DeleteFunc(p.report.Written, func(uid string, _ version) bool { return !current[uid] })
	return nil
}

// ownerProperty names the account for which an event was created. Unlike the report, it outlasts a
// disconnection.
const ownerProperty = "X-SOTTO-ACCOUNT"

// spaceAgenda is a title and agenda that a key of the space has decrypted.
type spaceAgenda struct {
	space   string
	content envelope.Agenda
}

// openAgendas decrypts, by room, the agendas of the spaces that the KMS lists the account in.
func (p *pass) openAgendas(ctx context.Context) (map[string]spaceAgenda, error) {
	var spaces []kmswire.ID
	for _, a := range p.snapshot.Agendas {
		if id, ok := kmswire.ParseID(a.Space); ok && !slices.Contains(spaces, id) {
			spaces = append(spaces, id)
		}
	}
	spaces, err := p.env.Keys.KMS().FilterResources(ctx, p.account, spaces)
	if err != nil {
		return nil, err
	}
	agendas := map[string]spaceAgenda{}
	for _, a := range p.snapshot.Agendas {
		if id, _ := kmswire.ParseID(a.Space); a.Content == nil || !slices.Contains(spaces, id) {
			continue
		}
		var agenda envelope.Agenda
		err := p.env.Keys.Open(ctx, a.Space, envelope.Context{Purpose: envelope.ForAgenda, Sender: a.Sender, Message: a.Room}, *a.Content, &agenda)
		if err == nil {
			agendas[a.Room] = spaceAgenda{a.Space, agenda}
		} else if !errors.Is(err, content.ErrUnreadable) {
			return nil, err
		}
	}
	return agendas, nil
}

// writeMeeting creates the event of a meeting, or updates the one at a path. An event that the user has
// deleted returns only when the meeting changes.
func (p *pass) writeMeeting(ctx context.Context, m signaling.CalendarMeeting, space, path string) error {
	event, err := m.BuildEvent(p.now)
	if err != nil || !uidPattern().MatchString(m.UID) || !rulePattern().MatchString(m.Rule) || !linkPattern().MatchString(m.Link) {
		return errUnreadable
	}
	previous, next := p.report.Written[m.UID], newVersion(event, space)
	if previous == next {
		return nil
	}
	wanted, err := ical.Parse(ical.Append(nil, event))
	if err != nil {
		return errUnreadable
	}
	findMaster(wanted).SetText(ownerProperty, p.account)
	path = cmp.Or(path, p.connection.Calendar+nameObject(m.UID))
	err = p.editObject(ctx, path, m.UID, func(existing *ical.Component) { mergeEvent(existing, wanted, previous, next) })
	if errors.Is(err, caldav.ErrNotFound) {
		err = p.countWrite(p.client.PutObject(ctx, path, "", wanted.Encode()))
	}
	if err == nil {
		p.report.Written[m.UID] = next
	}
	return err
}

// mergeEvent copies the parts that differ between two versions, and keeps all else that the user has
// added. Exceptions are dropped only if the instances that they refer to have moved.
func mergeEvent(existing, wanted *ical.Component, previous, next version) {
	master, source := findMaster(existing), findMaster(wanted)
	if previous.Times != next.Times {
		if master.GetText("DTSTART") != source.GetText("DTSTART") || previous.Start != "" && previous.Start != next.Start {
			existing.RemoveChildren(func(c *ical.Component) bool { return c.IsOverride() && c != master })
			master.CopyProperties(source, "EXDATE", "RDATE", "RECURRENCE-ID")
		}
		if ical.MissesFebruary(source.GetText("RRULE")) {
			master.CopyProperties(source, "RDATE")
		}
		master.CopyProperties(source, "DTSTART", "DTEND", "DURATION", "RRULE")
		for _, zone := range wanted.ListChildren("VTIMEZONE") {
			existing.RemoveChildren(func(c *ical.Component) bool { return c.GetText("TZID") == zone.GetText("TZID") })
			existing.PrependChild(zone)
		}
	}
	for _, event := range existing.ListChildren("VEVENT") {
		if previous.Summary != next.Summary {
			for _, alarm := range event.ListChildren("VALARM") {
				if alarm.GetText("DESCRIPTION") == event.GetText("SUMMARY") {
					alarm.SetText("DESCRIPTION", source.GetText("SUMMARY"))
				}
			}
			event.CopyProperties(source, "SUMMARY")
		}
		if previous.Description != next.Description {
			event.CopyProperties(source, "DESCRIPTION", "X-ALT-DESC") // Outlook would show its outdated HTML
		}
		if previous.Link != next.Link {
			event.CopyProperties(source, "LOCATION", "URL")
		}
		own, _ := strconv.Atoi(event.GetText("SEQUENCE")) // absent: 0
		revision, _ := strconv.Atoi(source.GetText("SEQUENCE"))
		event.SetText("SEQUENCE", strconv.Itoa(max(own+1, revision)))
		event.CopyProperties(source, "DTSTAMP", "LAST-MODIFIED")
	}
}
