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

	"github.com/danielgtaylor/huma/v2"
	"github.com/danielgtaylor/huma/v2/adapters/humago"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/feature/messaging/api"
	"github.com/sotto-edge/sotto/feature/messaging/files"
	"github.com/sotto-edge/sotto/feature/messaging/spaces"
	"github.com/sotto-edge/sotto/internal/storage/store"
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

// InBoard is the input that both operations have.
type InBoard struct {
	api.InMessage
	NoUploads   bool `query:"noUploads" doc:"Set by the installation of a member from another organization."`
	NoDownloads bool `query:"noDownloads" doc:"Set by the installation of a member from another organization."`

	who Requester
}

// Resolve implements huma.Resolver.
func (in *InBoard) Resolve(ctx huma.Context) []error {
	r, _ := humago.Unwrap(ctx)
	in.who = Requester{files.NewRequester(api.CallerOf(r.Context()), r), wire.WhiteboardRestrictions{NoUploads: in.NoUploads, NoDownloads: in.NoDownloads}}
	return nil
}

type readInput struct {
	InBoard
	After int64 `query:"after" minimum:"0"`
}

type writeInput struct {
	InBoard
	Body wire.WhiteboardWrite
}

// Register adds the operations to the API. They are closed to bots and OAuth clients.
func (s *Service) Register(server *api.Server) {
	const path = "/spaces/{space}/whiteboards/{sequence}"
	server.HasWhiteboards = s.IsEnabled
	api.Register(server, api.Operation("read-whiteboard", http.MethodGet, path, "Read a whiteboard, and receive its events for 90 seconds"),
		func(ctx context.Context, _ string, in *readInput) (*api.Body[wire.WhiteboardPage], error) {
			return api.Reply(s.Read(ctx, in.who, Board{in.Space, in.Sequence}, in.After))
		})
	write := api.Operation("write-whiteboard", http.MethodPost, path, "Add entries to a whiteboard")
	write.MaxBodyBytes = maxWriteBytes
	api.Register(server, write, func(ctx context.Context, _ string, in *writeInput) (*struct{}, error) {
		return nil, s.Write(ctx, in.who, Board{in.Space, in.Sequence}, in.Body)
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
func (s *Service) Read(ctx context.Context, who Requester, b Board, after int64) (page wire.WhiteboardPage, err error) {
	var space wire.Space
	if err := s.Database.Update(ctx, func(tx *store.Tx) (err error) {
		space, err = s.checkAccess(tx, who.Account, b)
		if err == nil {
			_, err = tx.Exec(putViewer, b.Space, b.Sequence, who.Account, store.Micros(time.Now().Add(viewerLifetime)))
		}
		return err
	}); err != nil {
		return page, err
	}
	err = s.Database.View(ctx, func(tx *store.Tx) (err error) {
		if page, err = readPage(tx, Cursor{b, after}, false); err == nil {
			page.WhiteboardRestrictions, err = readRestrictions(tx, who, space.Domain)
		}
		return err
	})
	if page.NoDownloads {
		page.Entries = slices.DeleteFunc(page.Entries, hasImageData)
	}
	return page, err
}

// Write stores all entries or none, and relays them to the viewers. An event without entries stands
// for the data of images, which viewers read under the download policy.
func (s *Service) Write(ctx context.Context, who Requester, b Board, in wire.WhiteboardWrite) error {
	actor, transact := who.Account, s.Database.Update
	if in.Transient {
		transact = s.Database.View
	}
	var viewers []string
	if err := transact(ctx, func(tx *store.Tx) error {
		space, err := s.checkAccess(tx, actor, b)
		if err == nil {
			err = s.checkEntries(tx, space, actor, in)
		}
		if err == nil {
			err = checkPolicies(tx, who, space.Domain, in.Entries)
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
	if slices.ContainsFunc(in.Entries, hasImageData) {
		in.Entries = []wire.WhiteboardEntry{}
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
