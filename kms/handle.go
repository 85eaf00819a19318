package kms

import (
	"context"
	"errors"
	"log/slog"
	"time"

	"github.com/sotto-edge/sotto/internal/auth/token"
	"github.com/sotto-edge/sotto/kms/wire"
)

// handle answers one request of an authenticated session.
func (s *Server) handle(ctx context.Context, who wire.Caller, claims token.Claims, r *wire.Request) *wire.Response {
	who.Request = r.ID
	out := &wire.Response{ID: r.ID, Status: wire.StatusOK}
	err := s.resolveCaller(&who, r)
	if err == nil {
		err = s.admit(ctx, who)
	}
	if err == nil && claims.Restricted && setsSourceSecret(r) {
		err = wire.Refuse(wire.StatusForbidden, "an unmanaged device cannot issue a webhook's URL or a mail address; use a device that your organization manages")
	}
	if err == nil {
		err = s.dispatchConfirmed(ctx, who, claims, r, out)
	}
	if err == nil {
		return out
	}
	out.Wipe()
	var told *wire.Error
	if !errors.As(err, &told) {
		s.parts.Log.Error("request failed", slog.String("op", r.Op.String()), slog.String("request", r.ID), slog.Any("err", err))
		told = wire.Refuse(wire.StatusInternal, "internal error; see the KMS log")
	}
	return wire.Refusal(r.ID, told)
}

func (s *Server) admit(ctx context.Context, who wire.Caller) error {
	if s.parts.Gate.Admit(ctx, who) != nil {
		s.parts.Journal.Refused(ctx, who, CauseGate)
		return refuseAuthentication(CauseGate)
	}
	return nil
}

// allowed refuses what a session of its kind may not ask at all: another KMS fetches for a user whom it names, a user for himself.
func allowed(who *wire.Caller, r *wire.Request, host string) error {
	if who.Peer != "" {
		switch r.Op {
		case wire.OpPing, wire.OpWithdrawals:
			return nil
		case wire.OpKey, wire.OpResource, wire.OpResourceKeys, wire.OpResourceChanges, wire.OpMarkResource, wire.OpResourceMembers:
			if r.User == "" {
				return wire.Refuse(wire.StatusBadRequest, "userId is missing")
			}
			if r.Object.Host != host {
				return wire.Refuse(wire.StatusForbidden, "the object belongs to another domain; send the request to its home KMS")
			}
			who.User, who.Domain = r.User, who.Peer
			return nil
		}
		return wire.Refuse(wire.StatusForbidden, "a federated KMS has read-only access")
	}
	if r.Op == wire.OpWithdrawals {
		return wire.Refuse(wire.StatusForbidden, "only a federated KMS may request withdrawals")
	}
	if r.User != "" {
		return wire.Refuse(wire.StatusForbidden, "only a federated KMS may set userId")
	}
	return nil
}

// own is the server's own parts as a Holder.
type own struct {
	Keys
	Resources
}

// holder returns who has an object.
func (s *Server) holder(object wire.URI) Holder {
	if object.Host != s.cfg.Host && s.parts.Abroad != nil {
		return s.parts.Abroad
	}
	return own{s.parts.Keys, s.parts.Resources}
}

func (s *Server) do(ctx context.Context, who wire.Caller, r *wire.Request, out *wire.Response) (err error) {
	keys, resources := s.parts.Keys, s.parts.Resources
	switch r.Op {
	case wire.OpPing:
		if who.Service != "" && s.parts.Consents != nil {
			out.Consented, err = s.parts.Consents.HasConsent(ctx, findConsentType(who.Service))
		}
	case wire.OpCreateKeys:
		out.Status = wire.StatusCreated
		out.Keys, err = keys.CreateKeys(ctx, who, r.Count, r.Resource)
	case wire.OpKey:
		out.Key = &wire.Key{}
		*out.Key, err = s.holder(r.Object).Key(ctx, who, r.Object)
	case wire.OpFilterResources:
		out.ResourceIDs, err = s.filterResources(ctx, who, r)
	case wire.OpIndexKey, wire.OpEnforceIndexKey:
		err = releaseIndexKey(ctx, s.parts.Memberships, who, r, out)
	case wire.OpBindKey:
		out.Key = &wire.Key{}
		*out.Key, err = keys.BindKey(ctx, who, r.Object, r.Resource)
	case wire.OpResourceKeys:
		which := wire.Range{Count: r.Count}
		if which.Count == 0 {
			which.Count = wire.MaxKeys
		}
		if !r.BoundAfter.IsZero() {
			which.After = r.BoundAfter.UnixMicro()
		}
		if !r.BoundBefore.IsZero() {
			which.Before = r.BoundBefore.UnixMicro()
		}
		out.Keys, err = s.holder(r.Object).ResourceKeys(ctx, who, r.Object, which)
	case wire.OpCreateResource:
		out.Status, out.Resource = wire.StatusCreated, &wire.Resource{}
		*out.Resource, err = resources.CreateResource(ctx, who, wire.NewResource{
			AuthIDs: r.AuthIDs, ModeratorIDs: r.ModeratorIDs, Moderated: r.Moderated, KeyURIs: r.KeyURIs, Count: r.Count, ReservedFor: string(r.Mark),
		})
	case wire.OpCheckLost, wire.OpRecreateResource:
		err = s.handleLostResource(ctx, who, r, out)
	case wire.OpResource:
		out.Resource = &wire.Resource{}
		*out.Resource, err = s.holder(r.Object).Resource(ctx, who, r.Object, r.Beyond)
		if r.Beyond != (wire.URI{}) {
			out.Resource.Keys = nil // the first answer had them
		}
	case wire.OpCreateAuthorization:
		role := r.Role
		if role == "" {
			role = wire.Participant
		}
		if !answerable(r) {
			return wire.Refuse(wire.StatusBadRequest, "authIds: too many for one response; split them into several requests")
		}
		out.Status = wire.StatusCreated
		out.Authorizations, err = resources.Authorize(ctx, who, r.Resource, r.AuthIDs, role)
	case wire.OpDeleteAuthorization:
		out.Authorization = &wire.Authorization{}
		*out.Authorization, out.Current, err = resources.Deauthorize(ctx, who, r.Object)
	case wire.OpMarkResource, wire.OpResourceChanges, wire.OpResourceMembers:
		err = s.handleMembership(ctx, who, r, out)
	case wire.OpDemoteModerator, wire.OpCertifyRoles:
		err = handleRoles(ctx, s.parts.Roles, who, r, out)
	case wire.OpFollowGroup:
		err = s.followGroup(ctx, who, r)
	case wire.OpResourceTitle, wire.OpJoinResource:
		err = s.handleOpenResource(ctx, who, r, out)
	case wire.OpWithdrawals:
		out.Withdrawn, out.Last, err = resources.Withdrawals(ctx, who, r.After)
	case wire.OpListSources, wire.OpCreateSource, wire.OpUpdateSource, wire.OpDeleteSource, wire.OpSourceKey:
		err = handleSources(ctx, s.parts.Sources, who, r, out)
	case wire.OpCreateDisclosure:
		out.Status, err = wire.StatusCreated, s.approveDisclosure(ctx, who, *r.Disclosure)
	case wire.OpCreateCommand:
		out.Output, err = s.runCommand(ctx, who, *r.Command)
	case wire.OpCreateCertificate:
		out.Status = wire.StatusCreated
		out.Certificate, err = s.certifyConnector(ctx, who)
	default:
		err = wire.Refuse(wire.StatusBadRequest, "unknown operation")
	}
	return err
}

// answerable says whether the authorizations of so many users fit into one answer: otherwise they would be let in, and nobody would hear of it.
func answerable(r *wire.Request) bool {
	out := wire.Response{ID: r.ID, Status: wire.StatusCreated}
	for _, user := range r.AuthIDs {
		out.Authorizations = append(out.Authorizations, wire.Authorization{
			URI: wire.URI{Host: r.Resource.Host, Kind: wire.Authorizations}, AuthID: user, Role: wire.Participant, Created: time.UnixMicro(1), Resource: r.Resource,
		})
	}
	_, err := wire.AppendResponse(nil, &out)
	return err == nil
}
