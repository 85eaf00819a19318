//go:build !linux

package udp

// triggers exist only on Linux, as does every FanOut.
type triggers struct{}

func (*triggers) send(*FanOutMemory, *counters) {}

// FanOut returns nil.
func (*Socket) FanOut() *FanOut { return nil }
