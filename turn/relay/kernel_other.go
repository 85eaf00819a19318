//go:build !linux

package relay

// Kernel relays in the kernel, on Linux.
type Kernel struct{}

// NewTCX fails here.
func NewTCX(int) (*Kernel, error) { return nil, ErrUnsupported }

// NewXDP fails here.
func NewXDP(int) (*Kernel, error) { return nil, ErrUnsupported }

// Add leaves every flow to the server.
func (*Kernel) Add(Flow) error { return ErrUnsupported }

// Remove has nothing to end.
func (*Kernel) Remove(Flow) {}

// Count knows no flow.
func (*Kernel) Count(Flow) (up, down Counters, ok bool) { return Counters{}, Counters{}, false }

// Engine returns its name.
func (*Kernel) Engine() string { return "none" }

// EngineOf returns the same as Engine.
func (e *Kernel) EngineOf(Flow) string { return e.Engine() }

// SetFallback does nothing.
func (*Kernel) SetFallback(Engine) {}

// Attach sees no interface.
func (*Kernel) Attach(int) error { return ErrUnsupported }

// Stats has none.
func (*Kernel) Stats() Stats { return Stats{} }

// Reconcile has nothing to put right.
func (*Kernel) Reconcile([]Flow) {}

// Verdicts has none.
func Verdicts() []string { return nil }

// Verdicts has none.
func (*Kernel) Verdicts() (map[string]uint64, error) { return nil, nil }

// Close has nothing to give back.
func (*Kernel) Close() error { return nil }
