package directory

import (
	"context"
	"errors"

	"github.com/sotto-edge/sotto/feature/cluster/node"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

// Assignment asks a node that is near the database to place a room. Nodes exchange it as JSON.
type Assignment struct {
	Room string
	// Asker is the node that has the client, and Candidate its choice; empty if it has none.
	Asker, Candidate node.ID
}

// AssignmentResult is the answer to an Assignment.
type AssignmentResult struct {
	Owner    node.ID // empty if the room is vacant and there was no candidate
	Reserved bool    // for the candidate
	Pending  bool
}

// assign returns the owner that a room's row names, or reserves the room for the result of choose.
func (d *Directory) assign(ctx context.Context, room string, choose func() (node.ID, error)) (node.ID, error) {
	if d.IsCutOff() {
		owner, err := d.cfg.PlaceAtSite(room, d.connectedMembers())
		if errors.Is(err, ErrUnreachable) { // the site's nodes have yet to compare their copies
			err = errPending
		}
		return owner, err
	}
	chooseUnlessIsolated := func() (node.ID, error) {
		if d.Isolated() {
			return "", ErrIsolated
		}
		return choose()
	}
	result, isDelegated, err := d.delegate(ctx, room, chooseUnlessIsolated)
	if !isDelegated {
		result, err = d.reserve(ctx, room, d.self, chooseUnlessIsolated)
	}
	if err != nil {
		return "", err
	}
	if result.Reserved {
		d.placed.Add(1)
	}
	return result.Owner, nil
}

// delegate has another node run the transaction of reserve, and reports whether one has.
func (d *Directory) delegate(ctx context.Context, room string, choose func() (node.ID, error)) (_ AssignmentResult, isDelegated bool, _ error) {
	if d.cfg.FindDelegate == nil {
		return AssignmentResult{}, false, nil
	}
	ask := d.cfg.FindDelegate()
	if ask == nil {
		return AssignmentResult{}, false, nil
	}
	candidate, refusal := choose()
	if refusal != nil {
		candidate = ""
	}
	switch result, err := ask(ctx, Assignment{room, d.self, candidate}); {
	case err != nil: // repeating it does no harm
		return result, false, nil
	case result.Pending:
		return result, true, errPending
	case result.Owner == "":
		return result, refusal != nil, refusal
	default:
		return result, true, nil
	}
}

// Assign answers the Assignment of another node.
func (d *Directory) Assign(ctx context.Context, a Assignment) (AssignmentResult, error) {
	result, err := d.reserve(ctx, a.Room, a.Asker, func() (node.ID, error) {
		if a.Candidate == "" {
			return "", ErrNoMeeting
		}
		return a.Candidate, nil
	})
	if isPending := errors.Is(err, errPending); isPending || errors.Is(err, ErrNoMeeting) {
		return AssignmentResult{Pending: isPending}, nil
	}
	return result, err
}

func (d *Directory) reserve(ctx context.Context, room string, asker node.ID, choose func() (node.ID, error)) (result AssignmentResult, err error) {
	err = d.cfg.Database.Update(ctx, func(tx *store.Tx) (err error) {
		result.Reserved = false
		switch result.Owner, err = d.readOwner(tx, room, asker); {
		case !errors.Is(err, ErrNoMeeting):
			return err
		case d.HasMeeting(room):
			return errPending
		}
		if result.Owner, err = choose(); err != nil {
			return err
		}
		result.Reserved = true
		return reserveRow(tx, room, result.Owner)
	})
	return result, err
}
