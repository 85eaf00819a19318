package turn

import (
	"crypto/rand"
	"net"
	"net/netip"
	"time"
)

// reservationLifetime is how long a reserved port waits for its token. RFC 8656 §7.2 requires at least 30 s.
const reservationLifetime = 30 * time.Second

// reservation is the port after an even one. It counts as one allocation of its user. Server.control
// guards the reservations, and is held when the methods of this file are called.
type reservation struct {
	conn   net.PacketConn
	public netip.Addr
	user   *user
	timer  *time.Timer
}

// reserveNextPort binds the port after a relayed one, and returns its RESERVATION-TOKEN or "".
func (s *Server) reserveNextPort(even *relayed) (token string) {
	if even.local.Port() == s.cfg.LastPort {
		return ""
	}
	u := s.table.acquireQuota(even.user.realm, even.user.name, s.getAllocationLimit())
	if u == nil {
		return ""
	}
	conn, err := s.cfg.ListenPeers(netip.AddrPortFrom(even.local.Addr(), even.local.Port()+1))
	if err != nil {
		s.table.releaseQuota(u)
		return ""
	}
	var random [8]byte
	_, _ = rand.Read(random[:]) // never fails (crypto/rand)
	token = string(random[:])
	s.reservations[token] = &reservation{conn, even.public.Addr(), u, time.AfterFunc(reservationLifetime, func() {
		s.control.Lock()
		defer s.control.Unlock()
		s.cancelReservation(token)
	})}
	return token
}

// claimReservation returns the socket that a token stands for and its public address, or nil.
func (s *Server) claimReservation(token string) (net.PacketConn, netip.Addr) {
	r := s.reservations[token]
	if r == nil {
		return nil, netip.Addr{}
	}
	delete(s.reservations, token)
	r.timer.Stop()
	s.table.releaseQuota(r.user)
	return r.conn, r.public
}

func (s *Server) cancelReservation(token string) {
	if conn, _ := s.claimReservation(token); conn != nil {
		_ = conn.Close()
	}
}
