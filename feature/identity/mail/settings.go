package mail

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"net/url"
	"slices"

	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/feature/identity/branding"
	"github.com/sotto-edge/sotto/feature/identity/core"
	"github.com/sotto-edge/sotto/feature/identity/mail/message"
	"github.com/sotto-edge/sotto/feature/identity/secrets"
	"github.com/sotto-edge/sotto/internal/format/textfile"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

const settingsPurpose = "mail settings"

var (
	getSettings   = core.Domain.Query(`SELECT settings FROM id_smtp_settings WHERE organisation = ?`)
	countSettings = core.Domain.Query(`SELECT count(*) FROM id_smtp_settings`)
	dropSettings  = core.Domain.Query(`DELETE FROM id_smtp_settings WHERE organisation = ?`)
	putSettings   = core.Domain.Query(`INSERT INTO id_smtp_settings (organisation, settings) VALUES (?, ?)
		ON CONFLICT (organisation) DO UPDATE SET settings = excluded.settings`)
)

// mailSettings are the settings of one organization.
type mailSettings struct {
	Server           message.SMTPServer `json:"server"`
	From             string             `json:"from" maxLength:"254" doc:"Sender address."`
	LinkURL          string             `json:"linkUrl" maxLength:"300" doc:"Origin of the web client. The appliance's server.url overrides it."`
	Language         message.Language   `json:"language" enum:"en,ja"`
	SelfServiceReset bool               `json:"selfServiceReset,omitempty" doc:"Whether members can request a password reset link."`
	AlertsTo         []string           `json:"alertsTo,omitempty" maxItems:"10" doc:"Recipients of alerts. Only for the first organization."`
}

// validate checks everything but the server.
func (s mailSettings) validate() error {
	switch u, err := url.Parse(s.LinkURL); {
	case err != nil || u.Host == "" || s.LinkURL != "https://"+u.Host:
		return errors.New("link URL: want https://HOST or https://HOST:PORT")
	case s.SelfServiceReset && s.Server.Security == "none": // the appliance could listen on that port, and request links
		return errors.New("self-service reset: requires STARTTLS or TLS, which authenticates the SMTP server")
	case !message.IsAddress(s.From):
		return errors.New("from: want an address such as sotto@example.org, without a name")
	case slices.ContainsFunc(s.AlertsTo, func(to string) bool { return !message.IsAddress(to) }):
		return errors.New("alert recipients: want addresses without names")
	}
	return nil
}

// settingsStore combines the operator's settings with the stored ones.
type settingsStore struct {
	secrets secrets.Wrapper
	file    config.Mail
	linkURL string
}

// ValidateFile checks the operator's settings, without reading the files that they name.
func ValidateFile(file config.Mail, linkURL string) error {
	if s := (&settingsStore{file: file, linkURL: linkURL}); s.isFromFile() {
		return s.convertFile().validate()
	}
	return nil
}

func (s *settingsStore) isFromFile() bool { return s.file.Server != "" }

// isEnabled reports whether any organization sends mail.
func (s *settingsStore) isEnabled(tx *store.Tx) (bool, error) {
	var stored int
	err := tx.One(countSettings, nil, &stored)
	return s.isFromFile() || stored > 0, err
}

func (s *settingsStore) convertFile() *mailSettings {
	f := s.file
	return &mailSettings{
		Server: message.SMTPServer{Address: f.Server, Security: cmp.Or(f.Security, "starttls"), Username: f.Username}, From: f.From,
		LinkURL: s.linkURL, Language: message.Language(cmp.Or(f.Language, "en")), SelfServiceReset: f.SelfServiceReset, AlertsTo: f.AlertsTo,
	}
}

// read returns nil if an organization sends no mail.
func (s *settingsStore) read(tx *store.Tx, organisation string) (*mailSettings, error) {
	if s.isFromFile() {
		return s.convertFile(), nil
	}
	rows, err := store.All(tx, getSettings, []any{organisation}, core.ScanText)
	if err != nil || len(rows) == 0 {
		return nil, err
	}
	var out mailSettings
	err = unwrapJSON(s.secrets, settingsPurpose, organisation, rows[0], &out)
	out.LinkURL = cmp.Or(s.linkURL, out.LinkURL)
	return &out, err
}

// require is read for operations that need mail.
func (s *settingsStore) require(tx *store.Tx, organisation string) (*mailSettings, error) {
	settings, err := s.read(tx, organisation)
	if err == nil && settings == nil {
		err = errNotConfigured()
	}
	return settings, err
}

// loadFiles adds the operator's password and CA certificates, which can change without a restart.
func (s *settingsStore) loadFiles(server message.SMTPServer) (_ message.SMTPServer, err error) {
	for value, name := range map[*string]string{&server.Password: s.file.PasswordFile, &server.Roots: s.file.RootsFile} {
		if name == "" || !s.isFromFile() {
			continue
		}
		text, readErr := textfile.ReadSecret(name)
		if *value = text; readErr != nil {
			err = fmt.Errorf("the identity service cannot read a file of [mail]: %w", readErr)
		}
	}
	return server, err
}

func readSender(tx *store.Tx, organisation string, settings *mailSettings) (message.Sender, error) {
	brand, err := branding.Read(tx, organisation)
	return message.Sender{Address: settings.From, Name: cmp.Or(brand.Name, organisation), Logo: brand.Logo, ServerURL: settings.LinkURL}, err
}

func wrapJSON(w secrets.Wrapper, purpose, row string, value any) string {
	text, _ := json.Marshal(value) // cannot fail for settings and messages
	return w.Wrap(purpose, row, text)
}

func unwrapJSON(w secrets.Wrapper, purpose, row, wrapped string, into any) error {
	text, err := w.Unwrap(purpose, row, wrapped)
	if err != nil {
		return err
	}
	return json.Unmarshal(text, into)
}
