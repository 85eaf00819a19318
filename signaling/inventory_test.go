package signaling

import (
	"slices"
	"testing"

	"github.com/sotto-edge/sotto/internal/auth/id"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/signaling/wire"
	require "github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/storetest"
)

func TestInventoryListsTheRoomsThatCanBeEntered(t *testing.T) {
	storetest.Each(t, func(t *testing.T, e storetest.Engine) {
		ctx, svc := t.Context(), openSchedule(t, e.Migrated(t, Domain)).svc
		inventory, rooms := Inventory{Service: svc}, svc.cfg.Rooms
		open := func(q wire.MeetingRequest) string { return require.Get(svc.OpenMeeting(ctx, signIn("ada"), q))(t).Room }
		owned, closed, plain := open(wire.MeetingRequest{Encryption: wire.EncryptionRequired}), open(wire.MeetingRequest{}), rooms.ids.New()
		require.Succeed(t, rooms.Close(ctx, closed))
		if got := require.Get(inventory.Get(ctx, plain))(t); got.Room != plain || got.Guarded {
			t.Errorf("a room without a row: %+v", got)
		}
		inventory.Add(ctx, plain)
		for range 8 { // so that whole pages hold nothing to list
			inventory.Add(ctx, id.NewRooms([32]byte{0xee}).New())
		}
		require.Succeed(t, rooms.db.Update(ctx, func(tx *store.Tx) error {
			_, err := tx.Exec(upsertOwner, rooms.ids.NewMarked(), "ada") // its origin is lost
			return err
		}))

		want := slices.Sorted(slices.Values([]string{owned, plain}))
		for _, limit := range []int{1, 2, 100} {
			var got []string
			for after := ""; ; after = id.FormatReference(got[len(got)-1]) {
				page := require.Get(inventory.List(ctx, after, limit))(t)
				if len(page) == 0 {
					break
				}
				for _, room := range page {
					got = append(got, room.Room)
					if isOwned := room.Room == owned; (room.Owner == "ada") != isOwned || (room.Encryption.Level == wire.EncryptionRequired) != isOwned {
						t.Errorf("listed %+v", room)
					}
				}
			}
			if !slices.Equal(got, want) {
				t.Errorf("pages of %d: got %v, want %v", limit, got, want)
			}
		}
	})
}
