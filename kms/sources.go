package kms

import (
	"context"
	"slices"

	"github.com/sotto-edge/sotto/kms/wire"
)

// Sources manages the sources of resources (docs/reference/kms-protocol.md#sources).
type Sources interface {
	ListSources(ctx context.Context, who wire.Caller, resource wire.URI) ([]wire.Source, error)
	CreateSource(ctx context.Context, who wire.Caller, resource wire.URI, source wire.Source) (wire.Source, error)
	// UpdateSource sets the name and the secret, unless they are empty.
	UpdateSource(ctx context.Context, who wire.Caller, resource wire.URI, source wire.Source) (wire.Source, error)
	DeleteSource(ctx context.Context, who wire.Caller, resource wire.URI, id string) error
	// ReleaseSourceKey returns the source that has the secret, and the key with which it must encrypt.
	ReleaseSourceKey(ctx context.Context, who wire.Caller, resource wire.URI, secret wire.Bearer) (wire.Source, wire.Key, error)
	ReadMailDomain(ctx context.Context) (string, error)
	ReleaseMailKey(ctx context.Context, who wire.Caller, resource wire.URI, secret wire.Bearer) (wire.Source, wire.Key, error)
}

// findConsentType returns the consent that a ping reports. An inbound service needs one only for mail.
func findConsentType(service string) string {
	if service == "inbound" {
		return "mail"
	}
	return service
}

// setsSourceSecret reports whether a request creates a source or replaces its secret.
func setsSourceSecret(r *wire.Request) bool {
	return r.Op == wire.OpCreateSource || r.Op == wire.OpUpdateSource && r.Source.Secret.Expose() != ""
}

func handleSources(ctx context.Context, sources Sources, who wire.Caller, r *wire.Request, out *wire.Response) (err error) {
	isMail := r.Source != nil && r.Source.Mail
	if sources == nil {
		return wire.Refuse(wire.StatusBadRequest, "unknown operation")
	}
	var source wire.Source
	switch r.Op {
	case wire.OpListSources:
		out.Sources, err = sources.ListSources(ctx, who, r.Object)
		out.Sources = slices.DeleteFunc(out.Sources, func(s wire.Source) bool { return s.Mail != isMail })
		if isMail && err == nil {
			out.MailDomain, err = sources.ReadMailDomain(ctx)
		}
		return err
	case wire.OpDeleteSource:
		return sources.DeleteSource(ctx, who, r.Object, r.Source.ID)
	case wire.OpCreateSource:
		out.Status = wire.StatusCreated
		source, err = sources.CreateSource(ctx, who, r.Object, *r.Source)
	case wire.OpUpdateSource:
		source, err = sources.UpdateSource(ctx, who, r.Object, *r.Source)
	default:
		releaseKey := sources.ReleaseSourceKey
		if isMail {
			releaseKey = sources.ReleaseMailKey
		}
		out.Key = &wire.Key{}
		source, *out.Key, err = releaseKey(ctx, who, r.Object, r.Source.Secret)
	}
	out.Sources = []wire.Source{source}
	return err
}
