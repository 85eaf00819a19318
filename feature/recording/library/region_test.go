package library

import (
	"strings"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/feature/cluster/residency"
	"github.com/sotto-edge/sotto/feature/recording/bucket"
	"github.com/sotto-edge/sotto/feature/recording/catalog"
	"github.com/sotto-edge/sotto/internal/auth/id"
	"github.com/sotto-edge/sotto/internal/auth/issuer"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/signaling"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/storetest"
)

type fixedPolicies map[string]issuer.Policy

func (p fixedPolicies) WatchPolicies() (map[string]issuer.Policy, <-chan struct{}) { return p, nil }

func TestJournalIsReplayedInItsRegion(t *testing.T) {
	storetest.Each(t, func(t *testing.T, e storetest.Engine) {
		c, lost, abroad := newTestCluster(t, e, new(bucket.Bucket))
		abroad.cfg.Pins = residency.New(residency.Config{Policies: fixedPolicies{"own": {Region: "eu"}}, Organization: "own", Region: "us"})
		rooms := signaling.NewRooms(id.NewRooms([32]byte{}), nil)
		service := must.Get(signaling.New(signaling.Config{Media: struct{ signaling.Media }{}, Tokens: new(signaling.Tokens), Rooms: rooms}, nil))(t)
		defer service.Close()
		abroad.cfg.Pins.Attach(service)
		id, state := formatID(1), new(partJournal)
		state.current.Store(true)
		lost.journals.parts.Store(id, state)
		must.Succeed(t, lost.inventory.registerPart(t.Context(), Part{ID: id, Room: "room", Started: time.Now()}))

		if _, err := abroad.OpenDownload(t.Context(), id, "archive", true); err == nil || !strings.Contains(err.Error(), "region eu") {
			t.Errorf("without a node in the region: %v", err)
		}
		abroad.cfg.FindNode = func(region string) string { return region + "-node" }
		expectReader := func(want string) {
			t.Helper()
			parts := must.Get(abroad.findChain(t.Context(), nil, id))(t)
			if err := assignJournaledParts(t.Context(), &abroad.cfg, parts); err != nil || parts[0].Node != want {
				t.Errorf("read by %s, want %s; %v", parts[0].Node, want, err)
			}
		}
		expectReader("eu-node")
		must.Succeed(t, c.db.Update(t.Context(), func(tx *store.Tx) error { return catalog.MarkInBucket(tx, id) }))
		expectReader(abroad.cfg.Node) // an uploaded part only passes through
	})
}
