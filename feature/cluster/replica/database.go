package replica

import (
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"time"

	"github.com/sotto-edge/sotto/feature/cluster/node"
)

// databaseWitness stands for the database where a witness is named. It is no valid node name.
const databaseWitness node.ID = "(database)"

// Database is the database as a witness and as a path to unreachable nodes. *dbwitness.Witness
// implements it and documents the methods.
type Database interface {
	GetEpoch(standby node.ID) uint64
	IsReachable() bool
	Register(ctx context.Context, term string) error
	Claim(ctx context.Context, term string) (winner node.ID, err error)
	Relay(to node.ID, request string) (answer string)
}

type noDatabase struct{}

func (noDatabase) GetEpoch(node.ID) uint64                        { return 0 }
func (noDatabase) IsReachable() bool                              { return false }
func (noDatabase) Register(context.Context, string) error         { return errors.ErrUnsupported }
func (noDatabase) Claim(context.Context, string) (node.ID, error) { return "", nil }
func (noDatabase) Relay(node.ID, string) string                   { return "" }

// formatKey returns the name of a term in the database. It is part of the protocol.
func (id termID) formatKey() string {
	return fmt.Sprintf("%s/%d/%d", id.Room, id.Instance, id.Generation)
}

// requestGrant asks a node or the database to decide a term in this node's favor.
func (m *Manager) requestGrant(ctx context.Context, from node.ID, request message) status {
	if from != databaseWitness {
		return m.peers.ask(ctx, from, request)
	}
	if m.ctx.Err() != nil { // a node that is stopping must not win a meeting
		return statusRetry
	}
	switch winner, err := m.cfg.Database.Claim(ctx, request.Term.formatKey()); {
	case err != nil:
		return statusRetry
	case winner == m.self:
		return statusOK
	case winner == "":
		return statusUnknown
	}
	return statusSuperseded
}

// chooseDecisionTimeout returns how long a node tries to end a term, given the witness's last answer.
// Waiting is safe, because the owner stays within its leases and the standby sends nothing.
func (m *Manager) chooseDecisionTimeout(witness node.ID, answer status) time.Duration {
	if witness == databaseWitness && answer == statusRetry && m.cfg.Database.IsReachable() {
		return commitTimeout
	}
	return decisionTimeout
}

// relayRequest sends a request through the database. The status is statusRetry until it is answered.
func relayRequest(db Database, to node.ID, request message) status {
	if reply := decodeRelayed(db.Relay(to, encodeRelayed(request))); reply != nil && reply.Kind == kindReply {
		return reply.Status
	}
	return statusRetry
}

func encodeRelayed(m message) string {
	frame, err := encodeFrame(&m)
	if err != nil {
		return ""
	}
	return hex.EncodeToString(frame[4:])
}

// decodeRelayed returns nil for a malformed message.
func decodeRelayed(text string) (m *message) {
	if body, err := hex.DecodeString(text); err == nil {
		m, _ = decodeMessage(body)
	}
	return m
}

// DatabaseHandler is the side of a Manager that its Database calls.
type DatabaseHandler struct{ m *Manager }

// NewDatabaseHandler returns the handler of a Manager.
func NewDatabaseHandler(m *Manager) DatabaseHandler { return DatabaseHandler{m} }

// AnswerRequest executes a request that the database has relayed. Only those that end a term are
// accepted: they can be repeated and delayed without harm.
func (h DatabaseHandler) AnswerRequest(from node.ID, text string) string {
	result := statusRefused
	switch request := decodeRelayed(text); {
	case request != nil && request.Kind == kindEvict:
		result = h.m.witness.evict(from, request).Status
	case request != nil && request.Kind == kindResign:
		s := h.m.standbys.lock(request.Term.Room, true)
		defer h.m.standbys.unlock(request.Term.Room, s)
		if result = h.m.compareOwner(request); result == statusOK {
			result = s.resign(request.Term)
		}
	default:
		h.m.counters.malformed.Add(1)
	}
	return encodeRelayed(message{Kind: kindReply, Status: result})
}

// ListTerms returns the current generations of this node's meetings, and those of them that rely on
// the database as their witness.
func (h DatabaseHandler) ListTerms() (current, witnessed []string) {
	for _, s := range h.m.statuses() {
		key := termID{s.Room, s.Instance, s.Generation}.formatKey()
		if current = append(current, key); s.witness == databaseWitness {
			witnessed = append(witnessed, key)
		}
	}
	return current, witnessed
}

// IsConnected reports whether the replication connections to and from a node are open.
func (h DatabaseHandler) IsConnected(id node.ID) bool {
	p := h.m.peers
	p.mu.Lock()
	defer p.mu.Unlock()
	in, out := p.inbound[id], p.outbound[id]
	return in != nil && out != nil && !in.closed() && !out.closed()
}
