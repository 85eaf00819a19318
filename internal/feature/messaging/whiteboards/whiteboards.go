// Package whiteboards stores and relays the encrypted whiteboards of spaces
// (docs/reference/whiteboard.md). Start with [Service.Register].
//
// A whiteboard belongs to a message, its card, and is deleted, expired and held with it. Writes change
// neither the version nor the read state of the space.
package whiteboards

import (
	"context"
	"net/http"
	"slices"
	"sync/atomic"
	"time"

	"github.com/sotto-edge/sotto/internal/feature/messaging/api"
	"github.com/sotto-edge/sotto/internal/feature/messaging/spaces"
	"github.com/sotto-edge/sotto/internal/feature/messaging/wire"
	"github.com/sotto-edge/sotto/internal/store"
)

const (
	maxWriteBytes  = 128 << 10 // of a request body
	viewerLifetime = 90 * time.Second
)

// Service serves whiteboards. Set all its exported fields before use.
type Service struct {
	Database   spaces.Database
	Rules      spaces.ContentRules
	Publishers []spaces.Publisher
	// IsEnabled reports whether an organization has turned whiteboards on.
	IsEnabled func(domain string) bool

	written, refused atomic.Int64
}

// Stats counts since the start.
type Stats struct {
	Written int64 `metric:"entries_total" help:"Whiteboard entries written in spaces."`
	Refused int64 `metric:"refused_total" help:"Whiteboard writes in spaces that were refused or failed."`
}

// Stats returns the counters.
func (s *Service) Stats() Stats { return Stats{s.written.Load(), s.refused.Load()} }

// Board names a whiteboard by its card.
type Board struct {
	Space    string
	Sequence int64
}

type readInput struct {
	api.InMessage
	After int64 `query:"after" minimum:"0"`
}

type writeInput struct {
	api.InMessage
	Body wire.WhiteboardWrite
}

// Register adds the operations to the API. They are closed to bots and OAuth clients.
func (s *Service) Register(server *api.Server) {
	const path = "/spaces/{space}/whiteboards/{sequence}"
	server.HasWhiteboards = s.IsEnabled
	api.Register(server, api.Operation("read-whiteboard", http.MethodGet, path, "Read a whiteboard, and receive its events for 90 seconds"),
		func(ctx context.Context, actor string, in *readInput) (*api.Body[wire.WhiteboardPage], error) {
			return api.Reply(s.Read(ctx, actor, Board{in.Space, in.Sequence}, in.After))
		})
	write := api.Operation("write-whiteboard", http.MethodPost, path, "Add entries to a whiteboard")
	write.MaxBodyBytes = maxWriteBytes
	api.Register(server, write, func(ctx context.Context, actor string, in *writeInput) (*struct{}, error) {
		return nil, s.Write(ctx, actor, Board{in.Space, in.Sequence}, in.Body)
	})
}

func (s *Service) checkAccess(tx *store.Tx, actor string, b Board) (wire.Space, error) {
	space, err := spaces.ReadSpace(tx, actor, b.Space)
	switch {
	case err != nil:
		return space, err
	case wire.IsBot(actor):
		return space, wire.Errorf(wire.CodeForbidden, "a bot cannot use whiteboards")
	case !s.IsEnabled(space.Domain):
		return space, wire.Errorf(wire.CodeFeatureDisabled, "whiteboards are turned off for %s", space.Domain)
	}
	card, err := spaces.ReadMessage(tx, b.Space, b.Sequence)
	if err == nil && card.Content == nil {
		err = wire.Errorf(wire.CodeNotFound, "no such whiteboard")
	}
	return space, err
}

// Read returns the entries after a position. It subscribes first, so that no write is missed.
func (s *Service) Read(ctx context.Context, actor string, b Board, after int64) (page wire.WhiteboardPage, err error) {
	if err := s.Database.Update(ctx, func(tx *store.Tx) error {
		_, err := s.checkAccess(tx, actor, b)
		if err == nil {
			_, err = tx.Exec(putViewer, b.Space, b.Sequence, actor, store.Micros(time.Now().Add(viewerLifetime)))
		}
		return err
	}); err != nil {
		return page, err
	}
	err = s.Database.View(ctx, func(tx *store.Tx) (err error) {
		page, err = readPage(tx, Cursor{b, after}, false)
		return err
	})
	return page, err
}

// Write stores all entries or none, and relays them to the viewers.
func (s *Service) Write(ctx context.Context, actor string, b Board, in wire.WhiteboardWrite) error {
	transact := s.Database.Update
	if in.Transient {
		transact = s.Database.View
	}
	var viewers []string
	if err := transact(ctx, func(tx *store.Tx) error {
		space, err := s.checkAccess(tx, actor, b)
		if err == nil {
			err = s.checkEntries(tx, space, actor, in)
		}
		if err == nil && !in.Transient {
			err = appendEntries(tx, space, b, actor, in.Entries)
		}
		if err == nil {
			viewers, err = store.All(tx, listViewers, []any{b.Space, b.Sequence, store.Micros(time.Now())}, scanValue[string])
		}
		return err
	}); err != nil {
		s.refused.Add(1)
		return err
	}
	if !in.Transient {
		s.written.Add(int64(len(in.Entries)))
	}
	in.Entries = slices.Clone(in.Entries)
	for i := range in.Entries {
		in.Entries[i].Sender, in.Entries[i].Replaces = actor, nil
	}
	for _, p := range s.Publishers {
		p.Publish(viewers, wire.Event{Type: wire.TypeWhiteboard, Space: b.Space, Sequence: b.Sequence, Whiteboard: &in})
	}
	return nil
}

func (s *Service) checkEntries(tx *store.Tx, space wire.Space, actor string, in wire.WhiteboardWrite) error {
	for _, e := range in.Entries {
		if err := s.Rules.CheckContent(tx, space, actor, e.Content, in.Epoch, wire.MaxMessageBytes); err != nil {
			return err
		}
	}
	return nil
}
