package keyring

import (
	"context"
	"fmt"
	"unicode/utf8"

	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/kms/audit"
	"github.com/sotto-edge/sotto/kms/wire"
)

// maxDetailPart is the longest text of an audit entry.
const maxDetailPart = 1024

// DisclosureLog implements kms.Disclosures.
type DisclosureLog struct{ Keyring *Keyring }

// RecordDisclosure appends to the organization's audit log. A long detail takes consecutive records.
func (l DisclosureLog) RecordDisclosure(ctx context.Context, service wire.Caller, d wire.Disclosure, refusal string) error {
	k := l.Keyring
	entry := audit.Entry{Org: k.cfg.Host, Event: "disclosure." + d.Action, Outcome: audit.Done, Actor: d.User, Client: service.User, Service: service.Service}
	parts := splitDetail(d.Detail)
	if refusal != "" {
		entry.Outcome, parts = audit.Refused, []string{refusal}
	}
	err := k.update(ctx, func(tx *store.Tx) error {
		for i, part := range parts {
			if entry.Reason = part; len(parts) > 1 {
				entry.Object = fmt.Sprintf("part %d of %d", i+1, len(parts))
			}
			if _, err := k.log.Append(tx, entry); err != nil {
				return err
			}
		}
		return nil
	})
	if err != nil {
		return k.answer(ctx, err)
	}
	return nil
}

// splitDetail returns at least one part, and splits no character.
func splitDetail(detail string) (parts []string) {
	for len(detail) > maxDetailPart {
		end := maxDetailPart
		for end > maxDetailPart-utf8.UTFMax && !utf8.RuneStart(detail[end]) {
			end--
		}
		parts, detail = append(parts, detail[:end]), detail[end:]
	}
	return append(parts, detail)
}
