package officer

import (
	"context"
	"encoding/json"
	"errors"

	"github.com/sotto-edge/sotto/client/messaging/envelope"
	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/feature/messaging/compliance"
	"github.com/sotto-edge/sotto/feature/messaging/content"
)

// fullPageBytes leaves room in a response for the largest record and the largest space.
const fullPageBytes = 4 << 20

// page collects the records of one response.
type page struct {
	env           content.Env
	limit         int
	formerMembers bool

	out   wire.Records
	bytes int
}

func newPage(env content.Env, limit int) *page {
	return &page{env: env, limit: limit, out: wire.Records{Records: []wire.Record{}, Spaces: []wire.SpaceRecord{}}}
}

func (p *page) isFull() bool { return len(p.out.Records) >= p.limit || p.bytes >= fullPageBytes }

// add appends a record, and its space unless the previous record has the same.
func (p *page) add(ctx context.Context, r wire.Record) error {
	if n := len(p.out.Spaces); n == 0 || p.out.Spaces[n-1].ID != r.Space {
		space, err := p.readSpace(ctx, r.Space)
		if err != nil {
			return err
		}
		p.out.Spaces = append(p.out.Spaces, space)
		if err := p.measure(space); err != nil {
			return err
		}
	}
	p.out.Records = append(p.out.Records, r)
	return p.measure(r)
}

func (p *page) measure(v any) error {
	encoded, err := json.Marshal(v)
	p.bytes += len(encoded)
	return err
}

func (p *page) readSpace(ctx context.Context, id string) (wire.SpaceRecord, error) {
	stored, err := compliance.DescribeSpace.Call(ctx, p.env.Core, compliance.SpaceRequest{Space: id, FormerMembers: p.formerMembers})
	if stored.Record.ID = id; err != nil || stored.Title == nil {
		return stored.Record, err
	}
	var title envelope.Title
	err = p.env.Keys.Open(ctx, id, envelope.Context{Purpose: envelope.ForTitle, Sender: stored.Title.Sender}, stored.Title.Content, &title)
	if stored.Record.Title = title.Text; errors.Is(err, content.ErrUnreadable) {
		err = nil
	}
	return stored.Record, err
}

// decryptRecord marks content that cannot be decrypted, and fails only if the KMS cannot be asked.
func decryptRecord(ctx context.Context, env content.Env, space string, m wire.Message) (wire.Record, error) {
	r := wire.Record{
		Space: space, Sequence: m.Sequence, Version: m.Version, Kind: m.Kind, Sender: m.Sender, Created: m.Created.UTC(),
		Thread: m.Thread, Revision: m.Revision, DeletedBy: m.DeletedBy, Accounts: m.Accounts,
	}
	if m.Content == nil {
		return r, nil
	}
	plaintext, err := env.Keys.OpenMessage(ctx, space, m)
	if r.Unreadable = errors.Is(err, content.ErrUnreadable); r.Unreadable {
		return r, nil
	} else if err != nil {
		return r, err
	}
	r.Text, r.Meeting, r.Accounts, r.Webhook = plaintext.Text, plaintext.Meeting, plaintext.Mentions, plaintext.Webhook
	for _, f := range content.ListFiles(plaintext) {
		r.Files = append(r.Files, wire.RecordFile{ID: f.ID, Name: f.Name, Type: f.Type, Size: f.Size, Key: f.Key})
	}
	err = addReactions(ctx, env, &r, m)
	return r, err
}
