package signaling

import (
	"context"

	"github.com/sotto-edge/sotto/internal/format/ical"
)

// openAccounts is an organization without rules. Other fakes embed it.
type openAccounts struct{}

func (openAccounts) AllowsJoining(Caller) bool                                 { return true }
func (openAccounts) AuthorizeFeature(context.Context, Principal, string) error { return nil }
func (openAccounts) AuthorizeCaller(context.Context, Caller, string) error     { return nil }
func (openAccounts) AllowsViewers() bool                                       { return true }
func (openAccounts) HasOptedIn(string, string) bool                            { return false }
func (openAccounts) IsLeaver(string) bool                                      { return false }
func (openAccounts) GetSpaces() Spaces                                         { return nil }
func (openAccounts) CheckInvitees(context.Context, string, []string) error     { return nil }
func (openAccounts) CheckTransfer(context.Context, string, string) error       { return nil }
func (openAccounts) NotifyInvitees(context.Context, Caller, []string) error    { return nil }
func (openAccounts) MailInvitation(context.Context, ical.MeetingMail) error    { return nil }
func (openAccounts) GetHostName() string                                       { return "example.org" }

func (openAccounts) IdentifyCaller(_ Caller, p Principal) (Principal, error) { return p, nil }

func (openAccounts) AllowsWhiteboardImages(context.Context, string) (bool, error) { return true, nil }

func (openAccounts) FilterContacts(_ context.Context, _ Caller, ids []string) ([]string, error) {
	return ids, nil
}

func (openAccounts) MinimumEncryption(context.Context, string) EncryptionPolicy {
	return EncryptionPolicy{}
}

func (openAccounts) RoomMinimum(context.Context, string) (EncryptionPolicy, error) {
	return EncryptionPolicy{}, nil
}
