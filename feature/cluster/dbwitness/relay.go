package dbwitness

import (
	"context"
	"maps"
	"time"

	"github.com/sotto-edge/sotto/feature/cluster/node"
)

// requestLifetime is how long a request is kept after the last call of Relay for it.
const requestLifetime = 3 * time.Second

const (
	postRequests = `INSERT INTO witness_request (sender, recipient, request, answer, created)
		SELECT $1, unnest($2::text[]), unnest($3::text[]), '', ` + nowMicros + ` ON CONFLICT DO NOTHING`
	readRequests = `SELECT sender, recipient, request, answer FROM witness_request
		WHERE recipient = $1 AND answer = '' OR $2 AND sender = $1 AND answer <> ''`
	postAnswers = `UPDATE witness_request r SET answer = a.answer
		FROM unnest($2::text[], $3::text[], $4::text[]) AS a (sender, request, answer)
		WHERE r.recipient = $1 AND r.sender = a.sender AND r.request = a.request`
)

type envelope struct {
	to      node.ID
	request string
}

type relayedRequest struct {
	askedAt time.Time
	answer  string
}

// Relay passes a request to the Handler of a disconnected node. It does not block: call it again
// until it returns the answer. The request may be executed late, and more than once.
func (w *Witness) Relay(to node.ID, request string) (answer string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	key := envelope{to, request}
	r := w.relayed[key]
	if r == nil {
		if _, running := w.nodes[to]; !running {
			return ""
		}
		r = new(relayedRequest)
		w.relayed[key] = r
	}
	r.askedAt = time.Now()
	return r.answer
}

// exchangeRequests posts this node's requests, reads their answers, and answers those of other nodes.
func (w *Witness) exchangeRequests(ctx context.Context, c *connection, h Handler) error {
	self := string(w.cfg.Self.ID)
	recipients, unanswered := w.listUnanswered()
	if len(unanswered) > 0 {
		if err := c.exec(ctx, postRequests, self, recipients, unanswered); err != nil {
			return err
		}
	} else if !w.isPartitioned(h) {
		return nil
	}
	var sender, recipient, request, answer string
	var senders, requests, answers []string
	err := c.query(ctx, readRequests, []any{self, len(unanswered) > 0}, []any{&sender, &recipient, &request, &answer}, func() {
		w.mu.Lock()
		defer w.mu.Unlock()
		if answer == "" {
			senders, requests = append(senders, sender), append(requests, request)
		} else if r := w.relayed[envelope{node.ID(recipient), request}]; r != nil {
			r.answer = answer
		}
	})
	if err != nil || len(requests) == 0 {
		return err
	}
	for i, request := range requests {
		answers = append(answers, h.AnswerRequest(node.ID(senders[i]), request))
	}
	return c.exec(ctx, postAnswers, self, senders, requests, answers)
}

func (w *Witness) listUnanswered() (recipients, requests []string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	maps.DeleteFunc(w.relayed, func(_ envelope, r *relayedRequest) bool { return time.Since(r.askedAt) > requestLifetime })
	for key, r := range w.relayed {
		if r.answer == "" {
			recipients, requests = append(recipients, string(key.to)), append(requests, key.request)
		}
	}
	return recipients, requests
}

// isPartitioned reports whether a running node is disconnected from this one.
func (w *Witness) isPartitioned(h Handler) bool {
	w.mu.Lock()
	nodes := w.nodes // replaced, never changed
	w.mu.Unlock()
	for id := range nodes {
		if id != w.cfg.Self.ID && !h.IsConnected(id) {
			return true
		}
	}
	return false
}
