package keyring

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"github.com/sotto-edge/sotto/internal/auth/connectorcert"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

// storedConsentTypes has the stored names of the confined types that version 0.5 does not know. That
// version releases every key to an unknown type with consent, so it must find none under the type's name.
var storedConsentTypes = map[Service]string{
	CalDAV: "caldav-agenda", XMPP: "xmpp-conversations", Captions: "captions-connector", Summarizer: "summarizer-requests",
}

func encodeConsentType(service Service) string {
	return cmp.Or(storedConsentTypes[service], string(service))
}

func decodeConsentType(stored string) Service {
	for service, name := range storedConsentTypes {
		if name == stored {
			return service
		}
	}
	return Service(stored)
}

// ConsentReader implements kms.Consents.
type ConsentReader struct{ Keyring *Keyring }

// HasConsent reports whether the organization consents to a type of service.
func (r ConsentReader) HasConsent(ctx context.Context, service string) (allowed bool, err error) {
	k := r.Keyring
	err = k.cfg.Store.View(ctx, func(tx *store.Tx) error {
		return tx.One(getConsent, []any{k.cfg.Host, encodeConsentType(Service(service))}, &allowed, new(string))
	})
	if err != nil && !errors.Is(err, store.ErrNone) {
		return false, k.answer(ctx, err)
	}
	return allowed, nil
}

var listConsented = Domain.Query(`SELECT service FROM kr_consent WHERE org = ? AND allowed AND service <> '` + string(Mail) + `' ORDER BY service`)

// listReadingServices returns the types of services that may receive content of any space.
func listReadingServices(tx *store.Tx, organization string) ([]string, error) {
	types, err := store.All(tx, listConsented, []any{organization}, func(row store.Row) (service string, err error) {
		err = row.Scan(&service)
		return string(decodeConsentType(service)), err
	})
	return slices.DeleteFunc(types, connectorcert.IsType), err
}
