package kms

import (
	"context"
	"fmt"

	"github.com/sotto-edge/sotto/kms/wire"
)

// Sources manages the sources of one resource (docs/reference/kms-protocol.md#sources).
type Sources struct {
	client   *Client
	resource wire.URI
}

// Sources returns the sources of a resource. It sends no request.
func (c *Client) Sources(resource wire.URI) Sources { return Sources{c, resource} }

// List returns the sources other than mail addresses, oldest first.
func (s Sources) List(ctx context.Context) ([]wire.Source, error) {
	r, err := s.client.do(ctx, &wire.Request{Op: wire.OpListSources, Object: s.resource})
	if err != nil {
		return nil, err
	}
	return r.Sources, nil
}

// Create adds a source with a secret of 26 to 64 random characters.
func (s Sources) Create(ctx context.Context, name, secret string) (wire.Source, error) {
	source, _, err := s.requestSource(ctx, wire.OpCreateSource, wire.Source{Name: name, Secret: wire.NewBearer(secret)})
	return source, err
}

// Update sets the name and the secret, unless they are empty. Setting the secret makes the caller the owner.
func (s Sources) Update(ctx context.Context, id, name, secret string) (wire.Source, error) {
	source, _, err := s.requestSource(ctx, wire.OpUpdateSource, wire.Source{ID: id, Name: name, Secret: wire.NewBearer(secret)})
	return source, err
}

// Delete removes a source.
func (s Sources) Delete(ctx context.Context, id string) error {
	_, err := s.client.do(ctx, &wire.Request{Op: wire.OpDeleteSource, Object: s.resource, Source: &wire.Source{ID: id}})
	return err
}

// FetchKey returns the source that has a secret, and the key for its next message. Only a service of
// the type "inbound" may call it.
func (s Sources) FetchKey(ctx context.Context, secret string) (wire.Source, wire.Key, error) {
	return s.fetchKey(ctx, wire.Source{Secret: wire.NewBearer(secret)})
}

func (s Sources) fetchKey(ctx context.Context, wanted wire.Source) (wire.Source, wire.Key, error) {
	source, key, err := s.requestSource(ctx, wire.OpSourceKey, wanted)
	if err != nil {
		return source, wire.Key{}, err
	} else if key == nil {
		return source, wire.Key{}, fmt.Errorf("kms: %s: response contains no key", wire.OpSourceKey)
	}
	return source, *key, nil
}

func (s Sources) requestSource(ctx context.Context, op wire.Op, in wire.Source) (wire.Source, *wire.Key, error) {
	r, err := s.client.do(ctx, &wire.Request{Op: op, Object: s.resource, Source: &in})
	if err != nil {
		return wire.Source{}, nil, err
	} else if len(r.Sources) != 1 {
		r.Wipe()
		return wire.Source{}, nil, fmt.Errorf("kms: %s: response contains no source", op)
	}
	return r.Sources[0], r.Key, nil
}

// MailSources manages the mail addresses of one resource.
type MailSources struct{ sources Sources }

// Mail returns the mail sources of the resource. It sends no request.
func (s Sources) Mail() MailSources { return MailSources{s} }

// List returns the sources, oldest first, and the domain of new addresses, which is empty if mail is
// turned off.
func (m MailSources) List(ctx context.Context) (sources []wire.Source, domain string, _ error) {
	r, err := m.sources.client.do(ctx, &wire.Request{Op: wire.OpListSources, Object: m.sources.resource, Source: &wire.Source{Mail: true}})
	if err != nil {
		return nil, "", err
	}
	return r.Sources, r.MailDomain, nil
}

// Save sets the name, the senders and the secret of a source, unless they are empty. Without an ID, it
// creates one and needs all three.
func (m MailSources) Save(ctx context.Context, in wire.Source) (wire.Source, error) {
	op := wire.OpUpdateSource
	if in.ID == "" {
		op = wire.OpCreateSource
	}
	source, _, err := m.sources.requestSource(ctx, op, wire.Source{ID: in.ID, Name: in.Name, Secret: in.Secret, Senders: in.Senders, Mail: true})
	return source, err
}

// Delete removes a source.
func (m MailSources) Delete(ctx context.Context, id string) error { return m.sources.Delete(ctx, id) }

// FetchKey is Sources.FetchKey for a mail address. It needs the organization's consent to mail.
func (m MailSources) FetchKey(ctx context.Context, secret string) (wire.Source, wire.Key, error) {
	return m.sources.fetchKey(ctx, wire.Source{Secret: wire.NewBearer(secret), Mail: true})
}
