package access

import (
	"context"
	"errors"
	"time"

	"github.com/sotto-edge/sotto/internal/auth/grant"
	"github.com/sotto-edge/sotto/internal/auth/leaver"
	"github.com/sotto-edge/sotto/internal/format/mailaddress"
	"github.com/sotto-edge/sotto/kms/keyring"
	"github.com/sotto-edge/sotto/kms/seal"
	"github.com/sotto-edge/sotto/kms/servicesettings"
	"github.com/sotto-edge/sotto/kms/wire"
)

// MailSchema has the domain of the addresses of spaces. It decides where senders deliver plaintext, so
// members learn it from the KMS.
var MailSchema = servicesettings.Schema{
	Service: "mail", Type: keyring.Mail, Fields: []servicesettings.Field{{Name: "domain", Kind: servicesettings.Text, Required: true}},
	Validate: func(v servicesettings.Values) error { return mailaddress.ValidateDomain(v["domain"]) },
}

// Sources implements kms.Sources, including mail.
type Sources struct {
	keyring.Sources
	settings servicesettings.Registry
}

// NewSources returns sources that never get a key that a leaver has. members is nil if the KMS follows
// no identity service.
func NewSources(ring *keyring.Keyring, members *Members, settings servicesettings.Registry) Sources {
	sources := Sources{keyring.Sources{Keyring: ring, FindEnd: members.FindSourceEnd}, settings}
	if members != nil {
		sources.CatchUp = func(ctx context.Context, resource wire.URI) error {
			return members.catchUp(ctx, wire.Caller{}, resource)
		}
	}
	return sources
}

// FindSourceEnd is keyring.Sources.FindEnd. On nil Members it ends nothing.
func (m *Members) FindSourceEnd(owner, device string, issued time.Time) string {
	if m == nil {
		return ""
	}
	user, _ := leaver.SplitAccount(owner)
	if device == "" && m.statuses.Account(user).Wiped.After(issued) { // any device may have set the secret
		return string(grant.DeviceWiped)
	}
	l := grant.Lineage{Account: user, Device: device, IssuedAt: issued.UnixMilli(), Binding: grant.BindAccount}
	if m.statuses.Account(user).IsBot() { // its sources pause, resume and end with its key
		l.Binding = grant.BindSignIns
	}
	return string(m.statuses.FindEnd(context.Background(), l)) // these bindings need no request
}

// ReadMailDomain returns "" unless the officers have consented to mail and approved a domain.
func (s Sources) ReadMailDomain(ctx context.Context) (string, error) {
	if consented, err := (keyring.ConsentReader{Keyring: s.Keyring}).HasConsent(ctx, string(keyring.Mail)); !consented {
		return "", err
	}
	values, err := s.settings.ReadApproved(ctx, keyring.Mail)
	if errors.Is(err, seal.ErrSealed) {
		return "", wire.Refuse(wire.StatusUnavailable, "the KMS is sealed")
	}
	return values["domain"], err
}
