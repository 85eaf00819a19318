package signaling

import (
	"context"
	"errors"
	"log/slog"
	"strings"
	"time"

	"github.com/sotto-edge/sotto/internal/auth/grant"
	"github.com/sotto-edge/sotto/internal/auth/id"
	"github.com/sotto-edge/sotto/internal/auth/token"
	"github.com/sotto-edge/sotto/signaling/apptoken"
	"github.com/sotto-edge/sotto/signaling/credential"
	"github.com/sotto-edge/sotto/signaling/roomgate"
	"github.com/sotto-edge/sotto/signaling/wire"
)

// roomTokens issues the tokens of one room, on any node. Each keeps the lineages of the credentials
// that were exchanged for it.
type roomTokens struct {
	svc  *Service
	room string // canonical
}

// newCredential records a grant of the caller.
func (t roomTokens) newCredential(ctx context.Context, caller Caller, g grant.Grant, links int64) (credential.Credential, time.Time) {
	lineage := caller.Issuer.Lineage
	if grants := t.svc.cfg.Grants; grants != nil {
		g.Scope = t.room
		lineage, g.ExpiresAt = grants.Issue(ctx, caller.Issuer, g)
	}
	return credential.New(lineage, links), g.ExpiresAt
}

// issueHost returns a host token of the caller.
func (t roomTokens) issueHost(ctx context.Context, caller Caller, until time.Time) (string, error) {
	return t.issueHostAs(ctx, caller, until, credential.SharedHostPrefix)
}

// issueHostAs is issueHost with one of the prefixes of a host token's ID.
func (t roomTokens) issueHostAs(ctx context.Context, caller Caller, until time.Time, prefix string) (string, error) {
	a, err := t.svc.access.loadCurrent(ctx, t.room)
	if err != nil {
		return "", err
	}
	c, expires := t.newCredential(ctx, caller, grant.Grant{Kind: grant.HostToken, ExpiresAt: time.Now().Add(max(HostLife, time.Until(until)))}, a.links)
	c.HostToken = id.New(prefix)
	return t.svc.cfg.Tokens.IssueHost(c, t.room, expires)
}

// deriveHostLink returns a host token to pass on. It ends with the given one, and when a host who has joined
// with it is removed. A link has no further links, so that its end is theirs too.
func (t roomTokens) deriveHostLink(ctx context.Context, hostToken string) (string, error) {
	a, err := t.svc.access.loadCurrent(ctx, t.room)
	if err != nil {
		return "", err
	}
	host, err := t.verifyHost(ctx, hostToken, a.links)
	if err != nil || strings.HasPrefix(host.ID, credential.HostLinkPrefix) {
		return hostToken, err
	}
	c := credential.FromClaims(host)
	c.HostToken = credential.NewHostLink(host.ID)
	return t.svc.cfg.Tokens.IssueHost(c, t.room, host.Expires)
}

// verifyHost returns the claims of a host token that is valid under that generation of links.
func (t roomTokens) verifyHost(ctx context.Context, text string, links int64) (token.Claims, error) {
	if err := t.svc.cfg.Tokens.Host(ctx, text, t.room); err != nil {
		return token.Claims{}, err
	}
	claims := credential.ReadClaims(t.svc.cfg.Tokens.Signer, text, token.Host)
	if claims.Links < links {
		return claims, credential.Refuse(grant.LinksReset)
	}
	c := credential.FromClaims(claims)
	if refusal := credential.Refuse(c.FindEnd(ctx, t.svc.cfg.Grants)); refusal != nil {
		return claims, refusal
	}
	return claims, CheckIssuers(ctx, t.svc, t.room, c)
}

var errTooManyLineages = refuse(wire.Forbidden, "the host token derives from too many other credentials", "ask the room's owner for a new host link")

// deriveJoin returns the credential of a join token for the caller, who may have a host token.
func (t roomTokens) deriveJoin(ctx context.Context, caller Caller, hostToken string) (c credential.Credential, isSuspended bool, err error) {
	a, err := t.svc.access.loadCurrent(ctx, t.room)
	links := a.links
	if errors.Is(err, ErrDatabaseUnavailable) { // the meeting's node compares the generations at the join
		links = time.Now().UnixMilli()
	} else if err != nil {
		return c, false, err
	}
	if hostToken != "" {
		host, err := t.verifyHost(ctx, hostToken, a.links)
		// A client forgets a token that is refused here. Its bearer joins as a guest instead.
		if refusal, _ := errors.AsType[*wire.Error](err); err != nil && refusal != errHostTokenSuspended {
			return c, false, err
		}
		links = min(links, host.Links)
		if !t.isOwner(ctx, caller, true) { // the owner's role does not depend on the token
			c, isSuspended = credential.FromClaims(host), err != nil
		}
	}
	c, ok := c.Inherit(caller.Issuer.Lineage)
	if c.Links = links; !ok {
		return c, false, errTooManyLineages
	}
	return c, isSuspended, nil
}

// describeMeeting returns the claim of a viewer token for the current meeting, or else the next one.
func (t roomTokens) describeMeeting(ctx context.Context, a accessRecord) (credential.Meeting, error) {
	if r := t.svc.room(t.room); r != nil {
		err := r.admission.loadPolicy(ctx, nil)
		r.mu.Lock()
		defer r.mu.Unlock()
		return restrictions{r.admission.removals.List, &a.meeting}.describeViewerToken(r.admission.policy.Locked), err
	}
	policy, err := t.svc.cfg.Rooms.Door(ctx, t.room)
	return restrictions{policy.parseRemovals(), &a.meeting}.describeViewerToken(policy.Locked), err
}

// deriveViewer returns the credential of a host's viewer token.
func (t roomTokens) deriveViewer(ctx context.Context, caller Caller, hostToken string) (c credential.Credential, err error) {
	a, err := t.svc.access.loadCurrent(ctx, t.room)
	if err != nil {
		return c, err
	}
	host, err := t.verifyHost(ctx, hostToken, a.links)
	if err != nil {
		return c, err
	}
	c, ok := credential.FromClaims(host).Inherit(caller.Issuer.Lineage)
	if !ok {
		return c, errTooManyLineages
	}
	c.Meeting, err = t.describeMeeting(ctx, a)
	return c, err
}

// reset ends the room's tokens and returns the new generation. The grant keep stays listed.
func (t roomTokens) reset(ctx context.Context, caller Caller, keep string) (int64, error) {
	s := t.svc
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), requestTimeout)
	defer cancel()
	links, err := s.access.advanceLinks(ctx, t.room)
	if err != nil {
		return 0, err
	}
	if r := s.room(t.room); r != nil {
		r.admission.access.applyReset(ctx, links)
		_ = r.admission.removals.storeRecords(ctx, roomgate.NoOperation) // of those who stay; it keeps trying
		_ = r.output.awaitCommit(ctx)                                    // the database has the generation in any case
	}
	if grants := s.cfg.Grants; grants != nil {
		if err := grants.RevokeRoom(ctx, t.room, keep); err != nil { // the tokens have ended regardless
			_ = s.public(err, "update the list of grants")
		}
	}
	s.log.Info("signaling: links reset", slog.String("room", t.room))
	s.lives.note(LifeEvent{Type: Moderated, Room: t.room, By: Person{Account: caller.GetAccountID()}, Why: "reset-links"})
	return links, nil
}

// resetAsOwner ends the room's tokens and returns a host token of the caller.
func (t roomTokens) resetAsOwner(ctx context.Context, caller Caller) (string, error) {
	if _, err := t.reset(ctx, caller, ""); err != nil {
		return "", err
	}
	return t.issueHost(ctx, caller, time.Time{})
}

// resetAsHost ends the room's tokens, and replaces a host token with one of the same lineage and expiry.
// It keeps the ID too, by which the removal of its holder suspends it.
func (t roomTokens) resetAsHost(ctx context.Context, caller Caller, hostToken string) (string, error) {
	a, err := t.svc.access.loadCurrent(ctx, t.room)
	if err != nil {
		return "", err
	}
	host, err := t.verifyHost(ctx, hostToken, a.links)
	if err != nil {
		return "", err
	}
	if strings.HasPrefix(host.ID, credential.HostLinkPrefix) {
		return "", refuse(wire.Forbidden, "a host link cannot reset the links, which would end the owner's host token", "ask the room's owner")
	}
	lineage := caller.Issuer.Lineage
	if lineage.Account != "" {
		lineage.Binding = grant.BindAccount
	}
	c, ok := credential.FromClaims(host).Inherit(lineage)
	if !ok || c.Lineages[len(c.Lineages)-1] != (grant.Lineage{}) { // a join token needs one more
		return "", errTooManyLineages
	}
	if c.Links, err = t.reset(ctx, caller, host.Lineage.Grant); err != nil {
		return "", err
	}
	return t.svc.cfg.Tokens.IssueHost(c, t.room, host.Expires)
}

// ResetLinks ends all host, join, rejoin, viewer and ingest tokens of a room, and returns a new host
// token. Participants stay in a running meeting; its viewers and encoders are disconnected. The
// caller needs a host token, or is the room's signed-in owner or its application.
func ResetLinks(ctx context.Context, s *Service, caller Caller, room string, q wire.ResetLinksRequest) (reply wire.ResetLinksReply, err error) {
	if q.HostToken == "" && apptoken.IsKey(caller.Bearer) {
		return resetAsApplication(ctx, s, caller, room)
	}
	if room, err = s.cfg.Rooms.Lookup(ctx, room); err != nil {
		return reply, s.public(err, "look up the room")
	}
	switch t := (roomTokens{s, room}); {
	case t.isOwner(ctx, caller, false):
		reply.HostToken, err = t.resetAsOwner(ctx, caller)
	default:
		reply.HostToken, err = t.resetAsHost(ctx, caller, q.HostToken)
	}
	if err != nil {
		return reply, s.public(err, "reset the links")
	}
	return reply, nil
}

// ResetLinksAsOperator is ResetLinks without a check of the caller. The room ID must be canonical.
func ResetLinksAsOperator(ctx context.Context, s *Service, caller Caller, room string) (hostToken string, err error) {
	return roomTokens{s, room}.resetAsOwner(ctx, caller)
}

// ReadLinksGeneration returns a number that grows with each reset of a room's links. The room ID
// must be canonical.
func ReadLinksGeneration(ctx context.Context, s *Service, room string) (int64, error) {
	a, err := s.access.loadCurrent(ctx, room)
	return a.links, err
}

// IssueStreamToken returns a token for publishing into a room or for watching it. A viewer token
// passes the lobby of the current or next meeting. The room ID must be canonical.
func IssueStreamToken(ctx context.Context, s *Service, caller Caller, room string, view bool, name string, life time.Duration) (string, time.Time, error) {
	if refusal := s.cfg.checkApplication(ctx, room, ""); refusal != nil {
		return "", time.Time{}, refusal
	}
	t, tokens := roomTokens{s, room}, s.cfg.Tokens
	kind, meeting := grant.IngestToken, credential.Meeting{}
	a, err := s.access.loadCurrent(ctx, room)
	if err == nil && view {
		meeting, err = t.describeMeeting(ctx, a)
		kind, meeting.Durable, room = grant.ViewerToken, true, formatViewerClaim(room)
	}
	if err != nil {
		return "", time.Time{}, err
	}
	c, expires := t.newCredential(ctx, caller, grant.Grant{Kind: kind, Subject: name, ExpiresAt: tokens.now().Add(life)}, a.links)
	c.Meeting = meeting
	return tokens.signStream(c, room, view, name, expires)
}
