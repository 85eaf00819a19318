package api

import "sync"

// deviceSockets finds the authenticated sockets of a device.
type deviceSockets struct {
	mu      sync.Mutex
	sockets map[string]map[*socket]struct{}
}

// move records that a socket belongs to another device. An empty name means none.
func (d *deviceSockets) move(k *socket, from, to string) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if delete(d.sockets[from], k); len(d.sockets[from]) == 0 {
		delete(d.sockets, from)
	}
	if to == "" {
		return
	}
	if d.sockets == nil {
		d.sockets = map[string]map[*socket]struct{}{}
	}
	if d.sockets[to] == nil {
		d.sockets[to] = map[*socket]struct{}{}
	}
	d.sockets[to][k] = struct{}{}
}

// NoteSignOut closes the sockets of a device, so that an idle client erases its messages at once. It does
// not block.
func (s *Server) NoteSignOut(device string) {
	s.devices.mu.Lock()
	defer s.devices.mu.Unlock()
	for k := range s.devices.sockets[device] {
		select {
		case k.signedOut <- struct{}{}:
		default:
		}
	}
}
