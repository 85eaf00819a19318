package directory

import (
	"context"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"github.com/sotto-edge/sotto/control/problem"
	"github.com/sotto-edge/sotto/feature/identity/core"
	"github.com/sotto-edge/sotto/feature/identity/holdcheck"
	"github.com/sotto-edge/sotto/feature/identity/input"
	"github.com/sotto-edge/sotto/feature/identity/route"
	"github.com/sotto-edge/sotto/internal/auth/id"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/internal/system/run"
)

const (
	holdCheckTimeout = 5 * time.Second
	holdPollInterval = 50 * time.Millisecond
	// checkerCounter is positive once an appliance has asked for checks.
	checkerCounter = "hold checker"
)

var (
	insertHoldCheck  = core.Domain.Query(`INSERT INTO id_hold_check (id, account, expires, answered, open_for_guest) VALUES (?, ?, ?, ?, ?)`)
	deleteHoldChecks = core.Domain.Query(`DELETE FROM id_hold_check WHERE id = ? OR expires <= ?`)
	listHoldChecks   = core.Domain.Query(`SELECT id, account FROM id_hold_check WHERE NOT answered OR open_for_guest AND ? LIMIT ?`)
	answerHoldCheck  = core.Domain.Query(`UPDATE id_hold_check SET answered = TRUE, open_for_guest = FALSE, held = ? WHERE id = ? AND (NOT answered OR open_for_guest)`)
	getHoldAnswer    = core.Domain.Query(`SELECT answered AND NOT open_for_guest, held FROM id_hold_check WHERE id = ?`)
)

// holdChecker asks the appliance about legal holds. The checks pass through the database, because
// only the appliance opens requests, and it may reach another instance of the service.
type holdChecker struct{ core *core.Core }

// NewHoldFinder returns a function that selects the accounts that a legal hold covers.
func NewHoldFinder(c *core.Core) func(context.Context, []string) ([]string, error) {
	return func(ctx context.Context, accounts []string) (all []string, _ error) {
		for batch := range slices.Chunk(accounts, holdcheck.MaxChecks) {
			held, err := holdChecker{c}.findHeld(ctx, batch)
			if err != nil {
				return nil, err
			}
			all = append(all, held...)
		}
		return all, nil
	}
}

// requireNoHold fails if a hold covers an account or the appliance does not answer.
func (h holdChecker) requireNoHold(ctx context.Context, account string) error {
	held, err := h.findHeld(ctx, []string{account})
	if len(held) > 0 {
		return problem.Coded(http.StatusConflict, "legal_hold", "the account is under a legal hold", "release the hold first")
	}
	return err
}

// findHeld fails if the appliance does not answer. It finds none if no appliance has ever asked for checks.
func (h holdChecker) findHeld(ctx context.Context, accounts []string) ([]string, error) {
	checkers, err := core.Read(ctx, h.core, func(tx *store.Tx) (int64, error) { return core.ReadCounter(tx, checkerCounter) })
	if err != nil || checkers == 0 {
		return nil, err
	}
	checks := map[string]string{}
	for _, account := range accounts {
		checks[id.Secret()] = account
	}
	if err := h.core.Update(ctx, func(tx *store.Tx) error {
		for check, account := range checks {
			isGuest := strings.Contains(account, "@")
			if _, err := tx.Exec(insertHoldCheck, check, account, store.Micros(h.core.Now().Add(time.Hour)), isGuest, isGuest); err != nil {
				return err
			}
		}
		return h.core.PublishChange(tx, "", "")
	}); err != nil {
		return nil, err
	}
	held, err := h.awaitAnswers(ctx, checks)
	_ = h.core.Update(ctx, func(tx *store.Tx) error { // otherwise a later check deletes them
		for check := range checks {
			if _, err := tx.Exec(deleteHoldChecks, check, store.Micros(h.core.Now())); err != nil {
				return err
			}
		}
		return nil
	})
	return held, err
}

// awaitAnswers takes the accounts by the IDs of their checks.
func (h holdChecker) awaitAnswers(ctx context.Context, checks map[string]string) (held []string, err error) {
	waiting, cancel := context.WithTimeout(ctx, holdCheckTimeout)
	defer cancel()
	for answered := false; run.Sleep(waiting, holdPollInterval); {
		err = h.core.View(ctx, func(tx *store.Tx) error {
			held = nil
			for check, account := range checks {
				var isHeld bool
				if err := tx.One(getHoldAnswer, []any{check}, &answered, &isHeld); err != nil || !answered {
					return err
				} else if isHeld {
					held = append(held, account)
				}
			}
			return nil
		})
		if err != nil || answered {
			return held, err
		}
	}
	return nil, problem.New(http.StatusServiceUnavailable, "the appliance has not answered whether a legal hold covers the account", "try again when the appliance and its database are running")
}

type holdAnswersIn struct {
	Guests bool `query:"guests" hidden:"true"` // see holdcheck.GuestsQuery
	Body   holdcheck.HoldAnswers
}

func (h holdChecker) register(api huma.API) {
	huma.Register(api, route.Describe("answer-hold-checks", http.MethodPost, holdcheck.Path, "Answer checks for legal holds, and get the open ones (the appliance)", route.Needs{}, 200, 400, 403),
		func(ctx context.Context, in *holdAnswersIn) (*route.Body[holdcheck.HoldChecks], error) {
			if !core.CallerOf(ctx).Transport.Appliance {
				return nil, problem.New(http.StatusForbidden, "only the appliance answers checks for legal holds", "")
			}
			var open holdcheck.HoldChecks
			err := h.core.Update(ctx, func(tx *store.Tx) (err error) {
				if err = storeHoldAnswers(tx, in.Body); err == nil {
					open, err = readHoldChecks(tx, in.Guests)
				}
				return err
			})
			return route.Respond(open, h.core.ReportError(ctx, err))
		})
}

func storeHoldAnswers(tx *store.Tx, answers holdcheck.HoldAnswers) error {
	for check, held := range answers.Held {
		if !input.IsStorable(check) {
			return problem.New(http.StatusBadRequest, "the ID of a check must be UTF-8 text", "")
		}
		if _, err := tx.Exec(answerHoldCheck, held, check); err != nil {
			return err
		}
	}
	checkers, err := core.ReadCounter(tx, checkerCounter)
	if err == nil && checkers == 0 {
		_, err = core.IncrementCounter(tx, checkerCounter)
	}
	return err
}

func readHoldChecks(tx *store.Tx, withGuests bool) (holdcheck.HoldChecks, error) {
	type check struct{ id, account string }
	checks, err := store.All(tx, listHoldChecks, []any{withGuests, holdcheck.MaxChecks}, func(row store.Row) (c check, err error) {
		err = row.Scan(&c.id, &c.account)
		return c, err
	})
	open := holdcheck.HoldChecks{Accounts: map[string]string{}}
	for _, c := range checks {
		open.Accounts[c.id] = c.account
	}
	return open, err
}
