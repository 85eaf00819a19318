package whip

import (
	"context"
	"log/slog"
	"path"

	"github.com/sotto-edge/sotto/internal/format/plain"
	"github.com/sotto-edge/sotto/sfu"
	"github.com/sotto-edge/sotto/signaling"
	"github.com/sotto-edge/sotto/signaling/internal/coding"
)

// stateVersion is the format of a session in a checkpoint. A new version must keep reading this
// one; see TestSessionStateGolden.
const stateVersion = 1

// code writes or reads what another node needs to serve PATCH and DELETE.
func (s *session) code(c *plain.Coder) {
	version := stateVersion
	if plain.Int(c, &version); version != stateVersion {
		c.Fail()
	}
	plain.Text(c, &s.url)
	coding.Digest(c, &s.token)
	coding.Prefix(c, &s.from)
	plain.Text(c, &s.tagged.MID)
	plain.Int(c, &s.tagged.Kind)
	plain.Text(c, &s.etag)
	plain.Text(c, &s.ufrag)
	plain.Text(c, &s.pwd)
	plain.Text(c, &s.ice.Ufrag)
	plain.Text(c, &s.ice.Pwd)
	plain.List(c, &s.ice.Candidates, func(c *plain.Coder, x *sfu.Candidate) {
		addr, err := x.Addr.MarshalBinary()
		if c.Blob(&addr); c.Reading() {
			err = x.Addr.UnmarshalBinary(addr)
		}
		if err != nil {
			c.Fail()
		}
		plain.Int(c, &x.Priority)
		plain.Text(c, &x.Foundation)
		c.Bool(&x.TCP)
	})
}

// commit returns when the meeting's standby has the session as it is now. The caller has the
// session to itself, or holds its lock.
func (s *session) commit(ctx context.Context) error {
	w := plain.NewWriter(nil)
	if s.code(w); w.Err() != nil {
		return w.Err()
	}
	return s.stream.Commit(ctx, w.Bytes())
}

// adoptSessions serves the sessions whose meetings have moved to this node. They count towards
// Config.PerAddress, but are kept even beyond it. The lock is held.
func (h *Handler) adoptSessions() {
	for _, stream := range signaling.NewHandovers(h.svc).TakeStreams() {
		s, r := &session{stream: stream}, plain.NewReader(stream.State())
		if s.code(r); r.End() != nil {
			h.log.Error("whip: the state of a moved session is malformed; its URL no longer works", slog.String("stream", stream.ID()))
			continue
		}
		name := path.Base(s.url)
		if old := h.sessions[name]; old != nil { // the meeting has been here before
			h.guests.leave(old.from)
		}
		h.sessions[name] = s
		h.guests.adopt(s.from)
	}
}
