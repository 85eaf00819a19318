package auth

import (
	"context"
	"net/url"

	"github.com/sotto-edge/sotto/internal/format/ical"
)

// Mailer has calendar invitations mailed to accounts.
type Mailer interface {
	MailInvitation(context.Context, ical.MeetingMail) error
}

// MailInvitation passes a change of a meeting to the Mailer, if there is one.
func (a *Accounts) MailInvitation(ctx context.Context, m ical.MeetingMail) error {
	if a.Mailer == nil {
		return nil
	}
	return a.Mailer.MailInvitation(ctx, m)
}

// GetHostName returns the host in server.url, or else the organization's domain.
func (a *Accounts) GetHostName() string {
	if u, err := url.Parse(a.url); err == nil && u.Host != "" {
		return u.Hostname()
	}
	return a.domain
}
