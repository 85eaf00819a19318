package relay

import "errors"

// Engine relays flows.
type Engine interface {
	// Add begins to relay a flow. After ErrUnsupported, the server goes on relaying it.
	Add(Flow) error
	// Remove ends a flow, before the server forgets it.
	Remove(Flow)
	// Count returns what has been relayed since Add, from the client and to it. It is not ok for a lost flow.
	Count(Flow) (up, down Counters, ok bool)
	// Reconcile repairs the engine's state and follows changes of the path MTU. The server calls it every ten
	// seconds, or less often if there are many flows.
	Reconcile(live []Flow)
	// Engine returns the engine's name: "xdp", "tcx", "batch" or "none".
	Engine() string
	// EngineOf returns the name of the engine that relays a flow.
	EngineOf(Flow) string
	Close() error
}

// noEngine is the name of the engine of a flow that none relays.
const noEngine = "none"

// Stack is two engines as one. Packets that the upper one passes up, and flows that it does not take or has lost, are the lower one's.
type Stack struct{ upper, lower Engine }

// NewStack puts one engine above another.
func NewStack(upper, lower Engine) *Stack { return &Stack{upper: upper, lower: lower} }

// Add begins to relay a flow, by the lower engine first: whatever is passed up has somebody who waits for it. The error is the upper
// one's when neither takes it.
func (s *Stack) Add(f Flow) error {
	below := s.lower.Add(f)
	if err := s.upper.Add(f); err != nil && below != nil {
		return err
	}
	return nil
}

// Remove ends it.
func (s *Stack) Remove(f Flow) {
	s.upper.Remove(f)
	s.lower.Remove(f)
}

// Count returns what both have relayed since Add.
func (s *Stack) Count(f Flow) (up, down Counters, ok bool) {
	up, down, above := s.upper.Count(f)
	u, d, below := s.lower.Count(f)
	up.Packets, up.Bytes = up.Packets+u.Packets, up.Bytes+u.Bytes
	down.Packets, down.Bytes = down.Packets+d.Packets, down.Bytes+d.Bytes
	return up, down, above || below
}

// Engine returns the upper one's name.
func (s *Stack) Engine() string { return s.upper.Engine() }

// EngineOf returns the name of the one that has a flow.
func (s *Stack) EngineOf(f Flow) string {
	if _, _, ok := s.upper.Count(f); ok && s.upper.EngineOf(f) != noEngine {
		return s.upper.Engine()
	}
	return s.lower.Engine()
}

// Reconcile makes the upper one true to the flows that live.
func (s *Stack) Reconcile(live []Flow) { s.upper.Reconcile(live) }

// Close closes both.
func (s *Stack) Close() error { return errors.Join(s.upper.Close(), s.lower.Close()) }

// EngineOf returns the same as Engine.
func (e *Batch) EngineOf(Flow) string { return e.Engine() }

// Reconcile does nothing, because the batch engine keeps no state outside the process.
func (*Batch) Reconcile([]Flow) {}
