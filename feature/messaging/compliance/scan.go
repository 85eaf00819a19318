package compliance

import (
	"cmp"
	"errors"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/feature/messaging/contentlink"
	"github.com/sotto-edge/sotto/feature/messaging/retention"
	"github.com/sotto-edge/sotto/feature/messaging/spaces"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

// selectInPeriod cannot bisect, because the clocks of nodes need not agree with the sequence numbers.
const selectInPeriod = `SELECT sequence FROM msg_message WHERE space = ? AND created >= ? AND created < ? ORDER BY sequence`

var (
	listSpaces  = Domain.Query(`SELECT id FROM msg_space WHERE domain = ? AND id > ? ORDER BY id LIMIT ?`)
	getSpace    = Domain.Query(`SELECT pair IS NOT NULL, title_sender, title_key, title FROM msg_space WHERE id = ?`)
	listMembers = Domain.Query(`SELECT account FROM msg_member WHERE space = ? ORDER BY account`)
	listLeft    = Domain.Query(`SELECT accounts FROM msg_message WHERE space = ? AND kind = 'left'`)
	findFirst   = Domain.Query(selectInPeriod + ` LIMIT 1`)
	findLast    = Domain.Query(selectInPeriod + ` DESC LIMIT 1`)
)

// Position is a point in the order of a scan: by space, sequence number and version.
type Position struct {
	Space             string
	Sequence, Version int64
	Through           int64 // the last sequence number to read in the space; 0: the space is finished
}

// ScanRequest selects stored states by their metadata.
type ScanRequest struct {
	Domain                   string
	Senders, Members, Spaces []string
	From, Until              time.Time
	After                    Position
}

// State is the present state of a message, or one that a legal hold has preserved.
type State struct {
	Message   wire.Message
	Replaced  time.Time // zero: it is the present state
	DeletedBy string    // of the present state
}

// ScanPage has states of the space Next.Space. It may be empty before the end.
type ScanPage struct {
	States []State
	Next   Position
	Done   bool
}

// SpaceRequest names a space to describe.
type SpaceRequest struct {
	Space         string
	FormerMembers bool
}

// StoredSpace is a space with its title still encrypted.
type StoredSpace struct {
	Record wire.SpaceRecord
	Title  *wire.Title
}

// ReactionsRequest selects the further reactions to a message that have changed after a version.
type ReactionsRequest struct {
	Space           string
	Sequence, After int64
}

// Procedures that read for eDiscovery.
const (
	Scan          contentlink.Procedure[ScanRequest, ScanPage]                  = "compliance/scan"
	DescribeSpace contentlink.Procedure[SpaceRequest, StoredSpace]              = "compliance/space"
	ReadReactions contentlink.Procedure[ReactionsRequest, wire.ReactionChanges] = "compliance/reactions"
)

// RegisterScan serves Scan, DescribeSpace and ReadReactions.
func RegisterScan(router *contentlink.Router, db spaces.Database) {
	Scan.Handle(router, contentlink.View(db, scan))
	DescribeSpace.Handle(router, contentlink.View(db, describeSpace))
	ReadReactions.Handle(router, contentlink.View(db, func(tx *store.Tx, r ReactionsRequest) (wire.ReactionChanges, error) {
		return spaces.ReadReactions(tx, r.Space, r.Sequence, r.After)
	}))
}

func scan(tx *store.Tx, r ScanRequest) (page ScanPage, err error) {
	if page.Next = r.After; page.Next.Through == 0 {
		if page, err = findNextSpace(tx, r); err != nil || page.Next.Through == 0 {
			return page, err
		}
	}
	states, more, err := readStates(tx, page.Next, r.Senders)
	if err != nil {
		return page, err
	}
	for _, s := range states {
		m := s.Message
		page.Next.Sequence, page.Next.Version = m.Sequence, m.Version
		if m.Created.Before(r.From) || !r.Until.IsZero() && !m.Created.Before(r.Until) || len(r.Senders) > 0 && !slices.Contains(r.Senders, m.Sender) {
			continue
		}
		if !s.Replaced.IsZero() {
			present, err := spaces.ReadMessage(tx, page.Next.Space, m.Sequence)
			if err != nil && !contentlink.HasCode(err, wire.CodeNotFound) {
				return page, err
			}
			s.DeletedBy = present.DeletedBy
		}
		page.States = append(page.States, s)
	}
	if !more {
		page.Next.Through = 0
	}
	return page, nil
}

// findNextSpace moves to the start of the next space that can have matches, or past a page of spaces.
func findNextSpace(tx *store.Tx, r ScanRequest) (page ScanPage, err error) {
	ids, err := store.All(tx, listSpaces, []any{r.Domain, r.After.Space, pageSize}, scanText)
	if err != nil {
		return page, err
	}
	from, until := int64(0), int64(math.MaxInt64)
	if !r.From.IsZero() {
		from = r.From.UnixMicro()
	}
	if !r.Until.IsZero() {
		until = r.Until.UnixMicro() + 1 // scan compares exactly
	}
	for _, id := range ids {
		page.Next = Position{Space: id}
		switch selected, err := isSelected(tx, r, id); {
		case err != nil:
			return page, err
		case !selected:
			continue
		}
		period := []any{id, from, until}
		if err := tx.One(findFirst, period, &page.Next.Sequence); errors.Is(err, store.ErrNone) {
			continue
		} else if err != nil {
			return page, err
		}
		err := tx.One(findLast, period, &page.Next.Through)
		return page, err
	}
	page.Done = len(ids) < pageSize
	return page, nil
}

func isSelected(tx *store.Tx, r ScanRequest, id string) (bool, error) {
	if len(r.Spaces) > 0 && !slices.Contains(r.Spaces, id) {
		return false, nil
	}
	if len(r.Members) == 0 {
		return true, nil
	}
	space, err := describeSpace(tx, SpaceRequest{Space: id, FormerMembers: true})
	return slices.ContainsFunc(r.Members, func(account string) bool {
		return slices.Contains(space.Record.Members, account) || slices.Contains(space.Record.FormerMembers, account)
	}), err
}

// readStates merges the present and the preserved states that follow a position. The senders
// select only among the present ones.
func readStates(tx *store.Tx, after Position, senders []string) (states []State, more bool, err error) {
	revisions, err := retention.ReadRevisions(tx, after.Space, after.Sequence, after.Version, pageSize+1)
	if err != nil {
		return nil, false, err
	}
	through := after.Through
	if len(revisions) > pageSize { // they fill the page, so the next one would read any later message again
		through = min(through, revisions[pageSize].Message.Sequence)
	}
	messages, err := spaces.ReadRangeBySender(tx, after.Space, senders, after.Sequence-1, through, pageSize+2)
	for _, m := range messages {
		if m.Sequence > after.Sequence || m.Version > after.Version {
			states = append(states, State{Message: m, DeletedBy: m.DeletedBy})
		}
	}
	for _, r := range revisions {
		if r.Message.Sequence <= after.Through {
			states = append(states, State{Message: r.Message, Replaced: r.Replaced})
		}
	}
	slices.SortFunc(states, func(a, b State) int {
		return cmp.Or(cmp.Compare(a.Message.Sequence, b.Message.Sequence), cmp.Compare(a.Message.Version, b.Message.Version))
	})
	return states[:min(len(states), pageSize)], len(states) > pageSize, err
}

func describeSpace(tx *store.Tx, r SpaceRequest) (space StoredSpace, err error) {
	var direct bool
	var title wire.Title
	switch err := tx.One(getSpace, []any{r.Space}, &direct, &title.Sender, &title.Content.Key, &title.Content.Data); {
	case errors.Is(err, store.ErrNone):
		return space, wire.Errorf(wire.CodeNotFound, "no such space")
	case err != nil:
		return space, err
	}
	record := &space.Record
	if record.ID, record.Kind = r.Space, wire.Group; direct {
		record.Kind = wire.Direct
	}
	if title.Sender != "" {
		space.Title = &title
	}
	if record.Members, err = store.All(tx, listMembers, []any{r.Space}, scanText); err != nil || !r.FormerMembers {
		return space, err
	}
	notices, err := store.All(tx, listLeft, []any{r.Space}, scanText)
	left := slices.Compact(slices.Sorted(strings.FieldsSeq(strings.Join(notices, " "))))
	record.FormerMembers = slices.DeleteFunc(left, func(account string) bool { return slices.Contains(record.Members, account) })
	return space, err
}
