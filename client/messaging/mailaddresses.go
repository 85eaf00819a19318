package messaging

import (
	"context"
	"crypto/rand"
	"errors"
	"strings"
	"time"

	"github.com/sotto-edge/sotto/client/kms"
	"github.com/sotto-edge/sotto/internal/format/mailaddress"
	kmswire "github.com/sotto-edge/sotto/kms/wire"
)

// ErrNoIncomingMail means that the organization does not receive mail into spaces.
var ErrNoIncomingMail = errors.New("messaging: incoming mail is turned off; the officers consent to it and set its domain")

// MailAddress is a secret address whose mail is posted to a group.
type MailAddress struct {
	ID      string // ID@DOMAIN is the sender of its messages
	Name    string
	Address string   // only from Create and Regenerate
	Senders []string // each an address, @DOMAIN, or * for anyone
	Owner   string   // the account that obtained the address
	Paused  bool     // the owner is no longer a member; Regenerate resumes it
	Created time.Time
	Used    time.Time // of the last delivery attempt; zero: never
}

func convertMailSource(s kmswire.Source) MailAddress {
	return MailAddress{ID: s.ID, Name: s.Name, Senders: strings.Fields(s.Senders), Owner: s.Owner, Paused: s.Paused, Created: s.Created, Used: s.Used}
}

// MailAddresses manages the mail addresses of a group of the account's own organization
// (docs/operate/incoming-mail.md). Changes need the right to change the members.
type MailAddresses struct {
	space   kmswire.ID
	sources kms.MailSources
}

// MailAddresses returns the mail addresses of the space. It sends no request.
func (s *Space) MailAddresses() MailAddresses {
	sources := s.IncomingWebhooks().sources
	id, _ := kmswire.ParseID(s.id) // the KMS client refuses a malformed space
	return MailAddresses{id, sources.Mail()}
}

// List returns the addresses, oldest first.
func (m MailAddresses) List(ctx context.Context) (addresses []MailAddress, _ error) {
	sources, _, err := m.sources.List(ctx)
	for _, s := range sources {
		addresses = append(addresses, convertMailSource(s))
	}
	return addresses, err
}

// Create adds an address with a name of up to 64 characters and at least one allowed sender. The address
// cannot be read again.
func (m MailAddresses) Create(ctx context.Context, name string, senders []string) (MailAddress, error) {
	return m.issueAddress(ctx, kmswire.Source{Name: strings.TrimSpace(name), Senders: strings.Join(senders, " ")})
}

// Regenerate replaces an address, and makes the account its owner.
func (m MailAddresses) Regenerate(ctx context.Context, id string) (MailAddress, error) {
	return m.issueAddress(ctx, kmswire.Source{ID: id})
}

// Update sets the name and the allowed senders, unless they are empty.
func (m MailAddresses) Update(ctx context.Context, id, name string, senders []string) error {
	_, err := m.sources.Save(ctx, kmswire.Source{ID: id, Name: strings.TrimSpace(name), Senders: strings.Join(senders, " ")})
	return err
}

// Delete removes an address. Its messages remain.
func (m MailAddresses) Delete(ctx context.Context, id string) error { return m.sources.Delete(ctx, id) }

func (m MailAddresses) issueAddress(ctx context.Context, source kmswire.Source) (MailAddress, error) {
	_, domain, err := m.sources.List(ctx)
	if err != nil {
		return MailAddress{}, err
	} else if domain == "" {
		return MailAddress{}, ErrNoIncomingMail
	}
	secret := strings.ToLower(rand.Text())[:26]
	source.Secret = kmswire.NewBearer(secret)
	if source, err = m.sources.Save(ctx, source); err != nil {
		return MailAddress{}, err
	}
	address := convertMailSource(source)
	address.Address = mailaddress.Format(m.space, secret, domain)
	return address, nil
}
