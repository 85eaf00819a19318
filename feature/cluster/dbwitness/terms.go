package dbwitness

import (
	"context"
	"errors"

	"github.com/sotto-edge/sotto/feature/cluster/node"
)

// A stamp makes every copy of a row void, since a copy may lack a decision. A physical copy runs in
// a server with another start time, and a logical one is written by another transaction.
const (
	newStamp = serverStart + ` || '/' || pg_current_xact_id()::xid::text`
	hasStamp = `stamp = ` + serverStart + ` || '/' || xmin::text`
)

// Statements whose arguments are this node and a list of terms.
const (
	registerTerms = `INSERT INTO witness_term (term, owner, stamp) SELECT unnest($2::text[]), $1, ` + newStamp + `
		ON CONFLICT DO NOTHING RETURNING term, owner`
	// claimTerms also writes a decided row, so that a repeated claim waits for the standbys too. It
	// locks in a fixed order, because the owner and the standby may claim the same terms at once.
	claimTerms = `UPDATE witness_term SET winner = coalesce(winner, $1), stamp = ` + newStamp + `
		WHERE term = ANY (ARRAY(SELECT term FROM witness_term WHERE term = ANY ($2::text[]) AND ` + hasStamp + ` ORDER BY term FOR UPDATE))
		RETURNING term, winner`
	countTerms = `SELECT count(*) FROM witness_term WHERE owner = $1 AND term = ANY ($2::text[]) AND ` + hasStamp
	// deleteStale deletes this node's other terms, requests after a minute, and the rows of a node that
	// has been gone for an hour.
	deleteStale = `WITH
		requests AS (DELETE FROM witness_request WHERE created < ` + nowMicros + ` - 60000000),
		nodes AS (DELETE FROM witness_node WHERE updated < ` + nowMicros + ` - 3600000000)
		DELETE FROM witness_term WHERE term IN (SELECT term FROM witness_term
			WHERE owner = $1 AND term <> ALL (coalesce($2::text[], '{}')) OR owner NOT IN (SELECT node FROM witness_node)
			FOR UPDATE SKIP LOCKED)`
)

// call is one term's part of a statement. The calls that arrive during a statement share the next.
type call struct {
	ctx    context.Context
	term   string
	done   chan struct{}
	result node.ID
	err    error
}

// Register records an undecided term of this node. It must not be repeated after an error, because
// the term could then exist on two servers.
func (w *Witness) Register(ctx context.Context, term string) error {
	owner, err := w.submitCall(ctx, registerTerms, term)
	if err == nil && owner == "" {
		return errors.New("dbwitness: the term is already registered")
	}
	return err
}

// Claim makes this node the winner of an undecided term. It returns the winner, or "" if the term is
// unknown or void. After an error this node has no grant, and may try again.
func (w *Witness) Claim(ctx context.Context, term string) (winner node.ID, err error) {
	return w.submitCall(ctx, claimTerms, term)
}

func (w *Witness) submitCall(ctx context.Context, statement, term string) (node.ID, error) {
	c := &call{ctx: ctx, term: term, done: make(chan struct{})}
	w.mu.Lock()
	if w.nodes == nil {
		w.mu.Unlock()
		return "", errUnavailable
	}
	w.calls[statement] = append(w.calls[statement], c)
	w.mu.Unlock()
	select {
	case w.queued <- struct{}{}:
	default:
	}
	select {
	case <-c.done:
		return c.result, c.err
	case <-ctx.Done():
		return "", ctx.Err()
	}
}

func (w *Witness) executeCalls(ctx context.Context, conn *connection, statement string) error {
	w.mu.Lock()
	calls := w.calls[statement]
	delete(w.calls, statement)
	w.mu.Unlock()
	var terms []string
	for _, c := range calls {
		if c.ctx.Err() == nil {
			terms = append(terms, c.term)
		}
	}
	if len(terms) == 0 {
		return nil
	}
	var term, result string
	results := make(map[string]node.ID, len(terms))
	err := conn.query(ctx, statement, []any{string(w.cfg.Self.ID), terms}, []any{&term, &result}, func() { results[term] = node.ID(result) })
	for _, c := range calls {
		if c.err = err; err == nil {
			c.result = results[c.term]
		}
		close(c.done)
	}
	return err
}

// sweepRows deletes stale rows, which is always safe: an unknown term has no winner. It starts a new
// epoch if a restore into the running server has made a term void.
func (w *Witness) sweepRows(ctx context.Context, c *connection, h Handler) error {
	self := string(w.cfg.Self.ID)
	current, witnessed := h.ListTerms()
	if err := c.exec(ctx, deleteStale, self, current); err != nil || len(witnessed) == 0 {
		return err
	}
	var valid int
	return c.query(ctx, countTerms, []any{self, witnessed}, []any{&valid}, func() {
		w.mu.Lock()
		defer w.mu.Unlock()
		if valid < len(witnessed) {
			w.epoch++
		}
	})
}
