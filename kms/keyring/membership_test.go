package keyring_test

import (
	"context"
	"crypto/aes"
	"crypto/cipher"
	"encoding/base64"
	"encoding/binary"
	"fmt"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/kms/keyring"
	"github.com/sotto-edge/sotto/kms/wire"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/storetest"
)

func TestMigrationFindsDirectSpaces(t *testing.T) {
	storetest.Each(t, func(t *testing.T, e storetest.Engine) {
		r, ctx, alice, bob := start(t, e.Fresh(t), nil), t.Context(), user("alice"), user("bob")
		direct := r.space(alice, wire.NewResource{Moderated: true, AuthIDs: []string{"bob"}})
		open := r.space(alice, wire.NewResource{AuthIDs: []string{"bob"}})
		three := r.space(alice, wire.NewResource{Moderated: true, AuthIDs: []string{"bob", "carol"}})
		late := r.space(alice, wire.NewResource{Moderated: true, AuthIDs: []string{"bob"}})
		recording := r.space(alice, wire.NewResource{Moderated: true})
		r.clock.advance(time.Second)
		must.Get(r.Authorize(ctx, alice, recording.URI, []string{"bob"}, wire.Participant))(t)
		storetest.ReplayMigration(t, r.store, "migrations/00006_membership.sql")

		must.Succeed(t, r.store.Update(ctx, func(tx *store.Tx) error { // as an earlier release writes it after the migration
			_, err := tx.Exec(store.NewDomain("earlier", nil).Query(`UPDATE kr_resource SET peer = '' WHERE id = ?`), late.URI.ID.String())
			return err
		}))
		must.Succeed(t, r.Memberships.MarkResource(ctx, bob, late.URI, wire.MarkDirect))
		for i, other := range []wire.Resource{open, three, recording} {
			if got := status(t, r.Memberships.MarkResource(ctx, bob, other.URI, wire.MarkDirect)); got != wire.StatusConflict {
				t.Errorf("marking resource %d: status %d", i, got)
			}
		}
		must.Succeed(t, r.Memberships.MarkResource(ctx, bob, direct.URI, wire.MarkDirect))
		if !must.Get(r.Resource(ctx, alice, direct.URI, wire.URI{}))(t).Fixed {
			t.Error("the direct space is not fixed")
		}
	})
}

func TestUnmarkedPeerKeepsTheKeysFromBeforeTheUpgrade(t *testing.T) {
	storetest.Each(t, func(t *testing.T, e storetest.Engine) {
		r, ctx, alice, bob := start(t, e.Fresh(t), nil), t.Context(), user("alice"), user("bob")
		pair := wire.NewResource{Moderated: true, AuthIDs: []string{"bob"}}
		direct, grown := r.space(alice, pair), r.space(alice, pair)
		r.clock.advance(time.Second)
		must.Get(r.Authorize(ctx, alice, grown.URI, []string{"carol"}, wire.Participant))(t)
		storetest.ReplayMigration(t, r.store, "migrations/00006_membership.sql")
		refused := []wire.URI{grown.Current}
		for _, space := range []wire.Resource{direct, grown} {
			must.Succeed(t, r.Memberships.MarkResource(ctx, alice, space.URI, wire.MarkGroup))
			present := must.Get(r.Authorize(ctx, alice, space.URI, pair.AuthIDs, wire.Participant))(t)
			_, rotated, err := r.Deauthorize(ctx, alice, present[0].URI)
			must.Succeed(t, err)
			refused = append(refused, rotated)
		}
		must.Get(r.Key(ctx, bob, direct.Current))(t)
		for i, key := range refused {
			if _, err := r.Key(ctx, bob, key); status(t, err) != wire.StatusForbidden {
				t.Errorf("key %d: %v", i, err)
			}
		}
	})
}

func TestTransferLeavesOneModerator(t *testing.T) {
	checkTransfer(t, func(r *rig, transfers keyring.Transfers, transfer keyring.Transfer) {
		must.Get(transfers.Request(r.Context(), "operator", transfer))(r.T)
	})
}

func TestSingleAdministratorApprovesTransfer(t *testing.T) {
	checkTransfer(t, func(r *rig, transfers keyring.Transfers, transfer keyring.Transfer) {
		must.Succeed(r.T, keyring.Quorum{Keyring: r.Keyring}.AppointSingleAdministrator(r.Context(), "ada", "ada"))
		if got := must.Get(transfers.Request(r.Context(), "operator", transfer))(r.T); got.ApprovalsNeeded != 1 {
			r.Errorf("without an officer: %+v", got)
		}
		must.Get(transfers.Approve(r.Context(), "ada", transfer))(r.T)
	})
}

func checkTransfer(t *testing.T, complete func(*rig, keyring.Transfers, keyring.Transfer)) {
	storetest.Each(t, func(t *testing.T, e storetest.Engine) {
		r, ctx := start(t, e.Fresh(t), nil), t.Context()
		recording := r.space(user("alice"), wire.NewResource{Moderated: true, AuthIDs: []string{"bob"}})
		key := must.Get(r.Key(ctx, user("alice"), recording.Current))(t)
		var associated []byte
		for _, field := range []string{"sotto recording 1 details", recording.URI.ID.String(), "alice"} {
			associated = append(binary.BigEndian.AppendUint32(associated, uint32(len(field))), field...)
		}
		details := must.Get(cipher.NewGCMWithRandomNonce(must.Get(aes.NewCipher(key.Material.Expose()))(t)))(t).Seal(nil, nil, nil, associated)
		roster := keyring.Roster{Keyring: r.Keyring, Actor: "identity-service"}
		must.Succeed(t, roster.SuspendAccount(ctx, "alice@"+host))
		must.Get(r.Authorize(ctx, user("bob"), recording.URI, []string{"carol"}, wire.Participant))(t)
		owner := must.Get(r.Memberships.ListChanges(ctx, user("bob"), recording.URI, 2))(t)[0].Suspended
		if _, _, err := r.Deauthorize(ctx, user("bob"), owner); status(t, err) != wire.StatusForbidden {
			t.Errorf("the acting moderator removes the owner: %v", err)
		}
		must.Succeed(t, roster.AppointModerator(ctx, recording.URI, "carol@"+host))
		_, _, err := r.Deauthorize(ctx, user("carol"), owner)
		must.Succeed(t, err)

		transfers := keyring.Transfers{Keyring: r.Keyring, Guard: func(_ context.Context, _ []string, change func() error) error { return change() }}
		transfer := keyring.Transfer{From: "alice", To: "u_heir", Key: key.URI.String(), Details: base64.RawURLEncoding.EncodeToString(details)}
		complete(r, transfers, transfer)
		for _, m := range must.Get(roster.ListMembers(ctx, recording.URI))(t) {
			if (m.Role == wire.Moderator) != (m.Account == "u_heir@"+host) {
				t.Errorf("after the transfer: %+v", m)
			}
		}
	})
}

func TestChangesArePagedForMembers(t *testing.T) {
	storetest.Each(t, func(t *testing.T, e storetest.Engine) {
		r, ctx := start(t, e.Fresh(t), nil), t.Context()
		var ids []string
		for i := range wire.MaxChanges {
			ids = append(ids, fmt.Sprint("user", i))
		}
		uri := r.space(user("alice"), wire.NewResource{AuthIDs: ids}).URI
		first := must.Get(r.Memberships.ListChanges(ctx, user("user0"), uri, 0))(t)
		rest := must.Get(r.Memberships.ListChanges(ctx, user("user0"), uri, len(first)))(t)
		if len(first) != wire.MaxChanges || len(rest) != 1 || rest[0].AuthID != ids[len(ids)-1]+"@"+host || rest[0].Actor != "alice@"+host {
			t.Errorf("%d changes, then %+v", len(first), rest)
		}
		if _, err := r.Memberships.ListChanges(ctx, user("mallory"), uri, 0); status(t, err) != wire.StatusForbidden {
			t.Errorf("an outsider: %v", err)
		}
	})
}

func TestLimitsRestartEachDay(t *testing.T) {
	storetest.Each(t, func(t *testing.T, e storetest.Engine) {
		r := start(t, e.Fresh(t), func(cfg *keyring.Config) { cfg.Limits.KeysPerDay = 2 })
		for range 2 {
			must.Get(r.CreateKeys(t.Context(), user("alice"), 2, wire.URI{}))(t)
			if _, err := r.CreateKeys(t.Context(), user("alice"), 1, wire.URI{}); status(t, err) != wire.StatusForbidden {
				t.Errorf("beyond the limit: %v", err)
			}
			r.clock.advance(24 * time.Hour)
		}
		if got := r.Quotas.Stats(); got != (keyring.QuotaStats{Keys: 2}) {
			t.Errorf("counted %+v", got)
		}
	})
}

func TestViewerNeverModeratesRecording(t *testing.T) {
	storetest.Each(t, func(t *testing.T, e storetest.Engine) {
		r, ctx, alice := start(t, e.Fresh(t), nil), t.Context(), user("alice")
		uri := r.space(alice, wire.NewResource{Moderated: true}).URI
		viewers := must.Get(r.Authorize(ctx, alice, uri, []string{"bob", "carol"}, wire.Participant))(t)
		if err := r.Memberships.MarkResource(ctx, user("bob"), uri, wire.MarkRecording); status(t, err) != wire.StatusForbidden {
			t.Errorf("a viewer's mark: %v", err)
		}
		roster := keyring.Roster{Keyring: r.Keyring, Actor: "identity-service"}
		must.Succeed(t, r.Memberships.MarkResource(ctx, alice, uri, wire.MarkRecording), roster.SuspendAccount(ctx, "alice@"+host))
		_, _, err := r.Deauthorize(ctx, user("carol"), viewers[1].URI)
		must.Succeed(t, err)
		if members := must.Get(roster.ListMembers(ctx, uri))(t); len(members) != 1 || members[0].Role != wire.Participant {
			t.Errorf("without the owner: %+v", members)
		}
		must.Succeed(t, roster.ResumeAccount(ctx, "alice@"+host))
		must.Get(r.Authorize(ctx, alice, uri, []string{"dave"}, wire.Participant))(t)
	})
}

func TestScopedRosterChangesOneResource(t *testing.T) {
	storetest.Each(t, func(t *testing.T, e storetest.Engine) {
		r, ctx, alice := start(t, e.Fresh(t), nil), t.Context(), user("alice")
		pair := wire.NewResource{AuthIDs: []string{"bob"}}
		spaces := []wire.Resource{r.space(alice, pair), r.space(alice, pair), r.space(alice, pair)}
		for i, scope := range []wire.URI{spaces[0].URI, spaces[1].Authorizations[0].URI} {
			roster := keyring.Roster{Keyring: r.Keyring, Actor: "identity-service", Scope: scope}
			if present, suspended, err := roster.ListAccounts(ctx); len(present) != 2 || len(suspended) != 0 {
				t.Errorf("scope %d: %v, %v, %v", i, present, suspended, err)
			}
			must.Succeed(t, roster.SuspendAccount(ctx, "bob@"+host))
			for j, space := range spaces {
				if rotated := must.Get(r.Resource(ctx, alice, space.URI, wire.URI{}))(t).Current != space.Current; rotated != (j <= i) {
					t.Errorf("scope %d, resource %d: rotated is %t", i, j, rotated)
				}
			}
		}
	})
}
