package turnserver

import "github.com/sotto-edge/sotto/control/admin"

// SetDraining implements admin.LocalRelay. Before Start, it sets the state in which the server starts.
func (s *Server) SetDraining(on bool) {
	s.startsDraining.Store(on)
	switch server := s.server.Load(); {
	case server == nil || !server.SetDraining(on):
	case on:
		s.log.Info("TURN is draining")
	default:
		s.log.Info("TURN accepts allocations again")
	}
}

// IsDraining implements admin.LocalRelay.
func (s *Server) IsDraining() bool {
	server := s.server.Load()
	return server != nil && server.IsDraining()
}

// DescribeDrain implements admin.LocalRelay.
func (s *Server) DescribeDrain() (_ admin.RelayDrain, running bool) {
	stats := s.Stats()
	drain := admin.RelayDrain{Draining: stats.Draining == 1, Allocations: stats.Allocations.IPv4 + stats.Allocations.IPv6, OverUDP: stats.Allocations.UDP}
	drain.Done = drain.Draining && drain.Allocations == 0
	return drain, s.server.Load() != nil
}
