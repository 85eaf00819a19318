package inbound

import (
	"context"
	"errors"
	"net/http"
	"time"

	"github.com/sotto-edge/sotto/client/messaging/envelope"
	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/feature/messaging/contentlink"
	"github.com/sotto-edge/sotto/feature/messaging/inboundlink"
	kmswire "github.com/sotto-edge/sotto/kms/wire"
)

const (
	// keyLifetime bounds how long an appliance that hides a removal can keep a slow request on the old key.
	keyLifetime = 10 * time.Second
	maxAttempts = 3
)

var errStaleKey = errors.New("inbound: the key expired before the message was encrypted")

// credential is what the URL of a webhook or a mail address contains.
type credential struct {
	space  kmswire.ID
	secret string
	mail   bool
}

// poster encrypts and stores the messages of sources.
type poster struct {
	account   *account
	appliance http.RoundTripper
}

// postMessage completes and stores a message that has its ID and its files. It calls readContent only after
// the KMS has accepted the credential, and again for each attempt that a change of the members makes necessary.
func (p poster) postMessage(ctx context.Context, c credential, m wire.SourceMessage, readContent func() (envelope.Message, error)) (err error) {
	for range maxAttempts {
		if err = p.attemptPost(ctx, c, m, readContent); !errors.Is(err, errStaleKey) && !contentlink.HasCode(err, wire.CodeStaleEpoch) {
			break
		}
	}
	return err
}

func (p poster) attemptPost(ctx context.Context, c credential, m wire.SourceMessage, readContent func() (envelope.Message, error)) (err error) {
	m.Space = c.space.String()
	if m.Epoch, err = inboundlink.ReadEpoch.Call(ctx, p.appliance, m.Space); err != nil { // before the key
		return err
	}
	resource, requested := p.locateResource(c), time.Now()
	source, key, err := p.fetchKey(ctx, c)
	if err != nil {
		return err
	}
	defer key.Wipe()
	content, err := readContent()
	if err != nil {
		return err
	} else if time.Since(requested) > keyLifetime {
		return errStaleKey
	}
	m.Source, m.Owner, m.Content.Key = key.User, source.Owner, key.URI.String()
	in := envelope.Context{Purpose: envelope.ForMessage, Resource: resource.String(), Key: m.Content.Key, Sender: m.Source, Message: m.ID}
	if m.Content.Data, err = envelope.Seal(key.Material.Expose(), in, content); err != nil {
		return err
	}
	_, err = inboundlink.PostMessage.Call(ctx, p.appliance, m)
	return err
}

func (p poster) locateResource(c credential) kmswire.URI {
	return kmswire.URI{Host: p.account.domain, Kind: kmswire.Resources, ID: c.space}
}

func (p poster) fetchKey(ctx context.Context, c credential) (kmswire.Source, kmswire.Key, error) {
	sources := p.account.client.Sources(p.locateResource(c))
	if c.mail {
		return sources.Mail().FetchKey(ctx, c.secret)
	}
	return sources.FetchKey(ctx, c.secret)
}
