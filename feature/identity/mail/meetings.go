package mail

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"strconv"
	"strings"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"github.com/sotto-edge/sotto/feature/identity/core"
	"github.com/sotto-edge/sotto/feature/identity/input"
	"github.com/sotto-edge/sotto/feature/identity/mail/alerts"
	"github.com/sotto-edge/sotto/feature/identity/mail/message"
	"github.com/sotto-edge/sotto/feature/identity/route"
	"github.com/sotto-edge/sotto/internal/format/ical"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

// The messages about meetings in an hour.
const (
	meetingsPerPair         = 30 // of organizer and invitee
	meetingsPerOrganizer    = 500
	meetingsPerOrganisation = 5000
)

// meetingMailer mails calendar invitations (RFC 6047) to the accounts that the appliance names.
type meetingMailer struct {
	core  *core.Core
	queue *queue
}

// meeting is what the messages about one change have in common.
type meeting struct {
	ical.MeetingMail
	zone      *time.Location
	organizer core.Account
	settings  *mailSettings
}

func (s *meetingMailer) register(api huma.API) {
	huma.Register(api, route.Describe("mail-meeting", http.MethodPost, alerts.MeetingPath, "Mail a change of a meeting to its invitees (the appliance)", route.Needs{}, 204, 400, 403),
		func(ctx context.Context, in *route.Body[ical.MeetingMail]) (*route.Empty, error) {
			if err := requireAppliance(core.CallerOf(ctx)); err != nil {
				return nil, err
			}
			zone, err := time.LoadLocation(in.Body.TimeZone)
			if err != nil {
				return nil, core.BadRequest(errors.New("the time zone is unknown"))
			}
			if enabled, err := core.Read(ctx, s.core, s.queue.settings.isEnabled); !enabled {
				return nil, err
			}
			defer s.queue.changed.Ring()
			return nil, s.core.ReportError(ctx, s.core.Update(ctx, func(tx *store.Tx) error { return s.queueChange(tx, meeting{MeetingMail: in.Body, zone: zone}) }))
		})
}

// findRecipient reports false unless an ID is that of an active person with a mailbox.
func findRecipient(tx *store.Tx, id string) (a core.Account, ok bool, err error) {
	if !input.IsStorable(id) {
		return a, false, nil
	}
	if a, err = core.FindAccount(tx, id); errors.Is(err, store.ErrNone) {
		return a, false, nil
	}
	return a, err == nil && a.State == core.Active && !strings.HasSuffix(a.Email, ".invalid"), err
}

func (s *meetingMailer) queueChange(tx *store.Tx, m meeting) (err error) {
	if m.organizer, err = core.FindAccount(tx, m.Organizer); errors.Is(err, store.ErrNone) {
		return nil
	} else if err != nil {
		return err
	}
	if m.settings, err = s.queue.settings.read(tx, m.organizer.Organisation); err != nil || m.settings == nil || m.settings.Server.IsAlertsOnly() {
		return err
	}
	// The appliance repeats a request whose response was lost.
	if isNew, err := s.queue.takeQuota(tx, quota{"revision", fmt.Sprint(m.UID, " ", m.Sequence), 1}); err != nil || !isNew {
		return err
	}
	for template, invitees := range map[string][]string{"added": m.Added, "updated": m.Updated, "canceled": m.Canceled} {
		for _, id := range invitees {
			if err := s.queueMessage(tx, m, template, id); err != nil && !isLimited(err) {
				return err
			}
		}
	}
	return nil
}

func (s *meetingMailer) queueMessage(tx *store.Tx, m meeting, template, invitee string) error {
	to, ok, err := findRecipient(tx, invitee)
	if !ok || to.Organisation != m.organizer.Organisation {
		return err
	}
	return s.queue.add(tx, envelope{organisation: to.Organisation, invitee: to.ID}, m.composeMessage(template, to, s.core.Now()),
		quota{"invitations to a colleague", m.Organizer + " " + to.ID, meetingsPerPair},
		quota{"invitations of an organizer", m.Organizer, meetingsPerOrganizer},
		quota{"invitations", to.Organisation, meetingsPerOrganisation})
}

// composeMessage names the sender's address as ORGANIZER: calendars accept changes only from that
// address, and it stays the same when the meeting is transferred.
func (m meeting) composeMessage(template string, to core.Account, now time.Time) message.Message {
	l, link := m.settings.Language, m.settings.LinkURL+"/m/"+m.Room+m.Fragment
	access := l.Translate("meeting.code", m.Code) + m.DialIn
	event := ical.Event{
		UID: m.UID, Sequence: m.Sequence, Stamp: now, Start: m.Start, End: m.Start.Add(time.Duration(m.Minutes) * time.Minute),
		Summary: m.Title, Description: link + "\n" + access, URL: link, Cancelled: template == "canceled",
		Recurrence: ical.Recurrence{Rule: m.Rule, Zone: m.zone, FirstLocal: m.FirstLocal, Last: m.Last},
		Organizer:  ical.Person{Name: m.organizer.Name, Email: m.settings.From}, Attendee: ical.Person{Name: to.Name, Email: to.Email},
	}
	when := l.Translate("meeting.time", l.FormatTime(m.Start.In(m.zone)), strconv.Itoa(m.Minutes))
	if strings.Contains(m.Rule, "COUNT=") {
		when += "\n" + l.Translate("meeting.repeat", l.Translate("repeat."+m.Repeat), l.FormatDate(m.Last.In(m.zone)))
	} else if m.Repeat != "" {
		when += "\n" + l.Translate("meeting.endless", l.Translate("repeat."+m.Repeat))
	}
	out := message.Message{
		Language: l, To: to.Email, ReplyTo: m.organizer.Email, Subject: l.Translate(template+".subject", m.Title),
		Paragraphs: []string{l.Translate(template+".body", m.organizer.Name, m.organizer.Email), when},
		Calendar:   string(ical.Append(nil, event)), CalendarMethod: event.SelectMethod(),
	}
	if !event.Cancelled {
		out.Paragraphs, out.Link, out.LinkLabel, out.Footer = append(out.Paragraphs, access), link, l.Translate("meeting.link"), l.Translate("meeting.footer")
	}
	return out
}
