package signaling

import (
	"context"
	"slices"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/internal/auth/grant"
	"github.com/sotto-edge/sotto/internal/auth/token"
	"github.com/sotto-edge/sotto/signaling/credential"
	"github.com/sotto-edge/sotto/signaling/wire"
	require "github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/storetest"
)

// issuerLog gives each token its issuer's lineage, and remembers the issuers.
type issuerLog struct {
	revocableTokens
	issuers []grant.Caller
}

func (l *issuerLog) Issue(_ context.Context, caller grant.Caller, g grant.Grant) (grant.Lineage, time.Time) {
	l.issuers = append(l.issuers, caller)
	return caller.Lineage, caller.LimitExpiry(g.ExpiresAt)
}

func TestTokensEndWithTheirCaller(t *testing.T) {
	ctx, s, ada, bo := t.Context(), openSchedule(t, storetest.SQLite.Migrated(t, Domain)), signIn("ada"), signIn("bo")
	svc := s.svc
	svc.cfg.Grants = &issuerLog{}
	expect := func(what, text string, audience token.Audience, account string) {
		t.Helper()
		c := credential.FromClaims(credential.ReadClaims(svc.cfg.Tokens.Signer, text, audience))
		if !slices.ContainsFunc(c.Lineages[:], func(l grant.Lineage) bool { return l.Account == account }) {
			t.Errorf("%s does not end with %s: %+v", what, account, c.Lineages)
		}
	}

	scheduled := require.Get(s.Create(ctx, ada, requestInDays(2)))(t)
	room := scheduled.Room
	for what, text := range map[string]string{
		"a new room":          require.Get(svc.OpenMeeting(ctx, ada, wire.MeetingRequest{}))(t).HostToken,
		"a scheduled meeting": scheduled.HostToken,
		"a list":              require.Get(s.List(ctx, ada))(t).Meetings[0].HostToken,
		"an edit":             require.Get(s.Edit(ctx, ada, room, wire.ScheduleSettings{Meeting: requestInDays(3)}))(t).HostToken,
		"an organizer's join": require.Get(s.JoinToken(ctx, ada, room, wire.TokenRequest{}))(t).HostToken,
		"an owner's join":     require.Get(svc.JoinToken(ctx, ada, room, wire.TokenRequest{}))(t).HostToken,
	} {
		expect("the host token of "+what, text, token.Host, "ada")
	}

	expect("a join token", require.Get(s.JoinToken(ctx, bo, room, wire.TokenRequest{}))(t).Token, token.Join, "bo")
	expect("a viewer token", require.Get(svc.WatchToken(ctx, bo, room, wire.WatchRequest{HostToken: scheduled.HostToken}))(t).Token, token.View, "bo")
	ingest, _, err := IssueStreamToken(ctx, svc, bo, room, false, "", time.Hour)
	require.Succeed(t, err)
	expect("an ingest token", ingest, token.Ingest, "bo")
	expect("a host's reset", require.Get(ResetLinks(ctx, svc, bo, room, wire.ResetLinksRequest{HostToken: scheduled.HostToken}))(t).HostToken, token.Host, "bo")
	expect("an owner's reset", require.Get(ResetLinks(ctx, svc, ada, room, wire.ResetLinksRequest{}))(t).HostToken, token.Host, "ada")
	expect("an operator's reset", require.Get(ResetLinksAsOperator(ctx, svc, bo, room))(t), token.Host, "bo")
	expect("a new link", require.Get(OwnedRooms{svc}.ReplaceLink(ctx, ada, room))(t).HostToken, token.Host, "ada")
}

func TestReservationHasAnOrganizerButNoIssuer(t *testing.T) {
	s, log := openSchedule(t, storetest.SQLite.Migrated(t, Domain)), &issuerLog{}
	s.svc.cfg.Grants = log
	m := require.Get(Calendar{s}.Reserve(t.Context(), signIn("ada"), "", time.Now().Add(time.Hour), 30))(t)
	if m.Organizer != "ada" || slices.ContainsFunc(log.issuers, func(c grant.Caller) bool { return c != grant.Caller{} }) {
		t.Errorf("organizer %q, issuers %+v", m.Organizer, log.issuers)
	}
}
