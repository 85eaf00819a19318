package officer

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/feature/messaging/compliance"
	"github.com/sotto-edge/sotto/feature/messaging/content"
	"github.com/sotto-edge/sotto/feature/messaging/contentlink"
	"github.com/sotto-edge/sotto/feature/messaging/terms"
	"github.com/sotto-edge/sotto/feature/messaging/whiteboards"
	"github.com/sotto-edge/sotto/kms/keyring"
)

// scanTime is how long one request scans before it returns a cursor.
const scanTime = 5 * time.Second

// Discovery is the eDiscovery service. It decrypts every message in the scope of a query instead of
// using the search index, which has no preserved revisions and needs a consent of its own.
var Discovery = content.Definition{Name: wire.DiscoveryService, Type: keyring.Discovery, New: func(env content.Env) (content.Service, error) {
	return content.Service{Operations: map[string]content.Operation{
		wire.ScanOperation:  newOperation(env, wire.ScanOperation, describeInFull, discovery{env}.search),
		wire.ChunkOperation: newChunkOperation(env),
		whiteboardOperation: newOperation(env, whiteboardOperation, describeInFull, discovery{env}.readWhiteboard),
	}}, nil
}}

type discovery struct{ env content.Env }

func validateQuery(q wire.DiscoveryQuery) error {
	switch {
	case len(q.Text) > wire.MaxQueryBytes || max(len(q.Senders), len(q.Members), len(q.Spaces)) > wire.MaxFilterItems:
		return wire.Errorf(wire.CodeTooLarge, "a query has at most %d bytes of text, and %d senders, members and spaces", wire.MaxQueryBytes, wire.MaxFilterItems)
	case q.Matter != "" && !wire.IsLabel(q.Matter):
		return wire.Errorf(wire.CodeBadRequest, "the matter must be %s", wire.LabelSyntax)
	case slices.ContainsFunc(slices.Concat(q.Senders, q.Members), func(s string) bool { return !wire.IsAccount(s) }):
		return wire.Errorf(wire.CodeBadRequest, "an account must have the form USER@DOMAIN")
	case slices.ContainsFunc(q.Spaces, func(s string) bool { return !wire.IsSpaceID(s) }):
		return wire.Errorf(wire.CodeBadRequest, "a space ID must be a UUID in lower case")
	case !q.Until.IsZero() && !q.From.Before(q.Until):
		return wire.Errorf(wire.CodeBadRequest, "the period must end after it begins")
	case q.Limit < 0 || q.Limit > wire.MaxRecords:
		return wire.Errorf(wire.CodeBadRequest, "the limit must be 1 to %d", wire.MaxRecords)
	}
	return nil
}

// matchesKeywords also reports an unreadable record, which cannot be ruled out.
func matchesKeywords(keywords terms.Expression, r wire.Record) bool {
	if r.Unreadable {
		return true
	}
	text := r.Text
	for _, f := range r.Files {
		text += "\n" + f.Name
	}
	if r.Webhook != nil && r.Webhook.Mail { // the From field is no account, so no filter selects it
		text += "\n" + r.Webhook.Username
	}
	return keywords.Match(text)
}

func (d discovery) search(ctx context.Context, q wire.DiscoveryQuery) (wire.Records, error) {
	if err := validateQuery(q); err != nil {
		return wire.Records{}, err
	}
	keywords, err := terms.ParseExpression(q.Text)
	if err != nil {
		return wire.Records{}, wire.Errorf(wire.CodeBadRequest, "invalid keywords: %v", err)
	}
	if q.Cursor == "" {
		err = contentlink.CheckFilter(ctx, d.env.Core, contentlink.CheckCustodians, slices.Concat(q.Senders, q.Members)...)
	}
	if err != nil {
		return wire.Records{}, err
	}
	request := compliance.ScanRequest{Domain: d.env.Domain, Senders: q.Senders, Members: q.Members, Spaces: q.Spaces, From: q.From, Until: q.Until}
	if err := decodeCursor(q.Cursor, &request.After); err != nil {
		return wire.Records{}, err
	}
	p := newPage(d.env, cmp.Or(q.Limit, wire.MaxRecords))
	p.formerMembers = true
	for start := time.Now(); !p.isFull() && time.Since(start) < scanTime; {
		stored, err := compliance.Scan.Call(ctx, d.env.Core, request)
		if err != nil || stored.Done {
			return p.out, err
		}
		if request.After, err = d.addMatches(ctx, p, keywords, stored); err != nil {
			return p.out, err
		}
	}
	p.out.Cursor, err = encodeCursor(request.After)
	return p.out, err
}

// addMatches returns the position up to which it has read.
func (d discovery) addMatches(ctx context.Context, p *page, keywords terms.Expression, stored compliance.ScanPage) (compliance.Position, error) {
	if len(stored.States) == 0 {
		return stored.Next, nil
	}
	cards, err := whiteboards.ListCards.Call(ctx, d.env.Core, stored.Next.Space)
	if err != nil {
		return stored.Next, err
	}
	for i, state := range stored.States {
		r, err := decryptRecord(ctx, d.env, stored.Next.Space, state.Message)
		if err == nil && state.Message.Content != nil && slices.Contains(cards, r.Sequence) {
			err = d.appendWhiteboardText(ctx, &r, state.Message.ID)
		}
		if r.Replaced, r.DeletedBy = state.Replaced.UTC(), state.DeletedBy; err == nil && matchesKeywords(keywords, r) {
			err = p.add(ctx, r)
		}
		if err != nil || p.isFull() && i < len(stored.States)-1 {
			through := max(stored.Next.Through, stored.Next.Sequence) // Through is 0 on the last page of a space
			return compliance.Position{Space: r.Space, Sequence: r.Sequence, Version: r.Version, Through: through}, err
		}
	}
	return stored.Next, nil
}
