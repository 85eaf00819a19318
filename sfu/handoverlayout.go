package sfu

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"net/netip"
	"slices"

	"github.com/sotto-edge/sotto/internal/format/plain"
	"github.com/sotto-edge/sotto/internal/system/bufpool"
)

// handoverVersion names the layout of a Handover. It is positional, so neither it nor the Code methods of
// packages forward and layer can change: new state goes into the trailer (handovertrailer.go).
//
// A Handover has its version in eight bytes, and then in varints the conference's ID, a blob with the
// ICE state of the sessions, and a flag that says whether the media state follows. Everything before the
// flag is free of SRTP keys and of values that change with time or packets. testdata has files to restore
// (go test ./bench/failover -run WriteGolden -golden).
const handoverVersion = 15

// encode serializes the state. A good guess of its size avoids leaving keys in outgrown buffers.
func (s *conferenceState) encode(size int) (Handover, error) {
	w := plain.NewWriter(bufpool.Get(max(size+size/8, 4096)))
	w.TrackParts()
	s.code(w)
	s.writeTrailer(w)
	h := Handover{b: w.Bytes()}
	h.Parts = w.Parts()
	return h, w.Err()
}

// decodeHandover parses and validates b. The result aliases b.
func decodeHandover(b []byte) (*conferenceState, error) {
	s := newConferenceState(len(b))
	r := plain.NewReader(b)
	var err error
	if s.code(r); r.Err() == nil {
		err = s.readTrailer(r)
	}
	switch err = cmp.Or(err, r.End()); {
	case len(b) >= 8 && s.Version != handoverVersion:
		return nil, fmt.Errorf("%w: version %d, this node reads %d", ErrState, s.Version, handoverVersion)
	case err != nil:
		return nil, fmt.Errorf("%w: %w", ErrState, err)
	case !s.valid():
		return nil, fmt.Errorf("%w: inconsistent references", ErrState)
	}
	return s, nil
}

// findICEState returns the bytes between the version and the media flag, or nil if b has none.
func findICEState(b []byte) []byte {
	var (
		version  int
		id       string
		sessions []byte
	)
	r := plain.NewReader(b)
	plain.Int(r, &version)
	r.UseVarints()
	plain.Text(r, &id)
	if r.Blob(&sessions); r.Err() != nil || version != handoverVersion {
		return nil
	}
	return b[8 : len(b)-len(r.Bytes())]
}

// encodeICEOnly makes a Handover of a result of findICEState. It has no media state and an empty trailer.
func encodeICEOnly(state []byte) []byte {
	return slices.Concat(binary.BigEndian.AppendUint64(nil, handoverVersion), state, []byte{0, 0})
}

// code describes everything before the trailer.
func (s *conferenceState) code(c *plain.Coder) {
	if plain.Int(c, &s.Version); s.Version != handoverVersion {
		c.Fail()
		return
	}
	c.UseVarints()
	plain.Text(c, &s.ID)
	codeNested(c, 256*len(s.Sessions), func(c *plain.Coder) {
		plain.List(c, &s.Sessions, func(c *plain.Coder, x *sessionState) {
			plain.Text(c, &x.Participant)
			plain.Int(c, &x.ID)
			c.Blob(&x.Transport)
		})
	})
	if c.Bool(&s.Media); !s.Media {
		return
	}
	plain.Int(c, &s.Lease)
	plain.Int(c, &s.SpeakerN)
	plain.List(c, &s.Origin, codeAddrPort)
	if plain.Text(c, &s.Recording.ID); s.Recording.ID != "" {
		plain.Text(c, &s.Recording.By)
		c.Bool(&s.Recording.Encrypted)
		plain.Int(c, &s.Recording.CheckpointAt)
	}
	plain.List(c, &s.Rankings, func(c *plain.Coder, r *ranking) {
		plain.Int(c, &r.Rank)
		plain.List(c, &r.Own, codeAddrPort)
		plain.List(c, &r.Successors, func(c *plain.Coder, n *StandbyNode) {
			plain.Text(c, &n.ID)
			plain.List(c, &n.Addrs, codeAddrPort)
		})
	})
	plain.Int(c, &s.Standbys)
	plain.List(c, &s.Tracks, plain.Text[TrackID])
	plain.List(c, &s.Endpoints, s.codeEndpoint)
	c.Blob(&s.Bridge)
}

// codeNested codes a blob that a reader can skip, of about size bytes.
func codeNested(c *plain.Coder, size int, code func(*plain.Coder)) {
	var inner *plain.Coder
	var blob []byte
	if c.Reading() {
		c.Blob(&blob)
		inner = plain.NewReader(blob)
	} else {
		inner = plain.NewWriter(bufpool.Get(size))
		inner.TrackParts()
	}
	inner.UseVarints()
	if code(inner); inner.End() != nil {
		c.Fail()
	}
	if blob = inner.Bytes(); !c.Reading() {
		c.NestedBlob(&blob, inner.Parts())
		bufpool.Put(blob)
	}
}

func (s *conferenceState) codeEndpoint(c *plain.Coder, e *endpointState) {
	if c.Reading() {
		s.reuseLists(e)
	}
	c.BeginOwned(plain.Owner{Kind: 'e', ID: string(e.ID)})
	defer c.EndOwned()
	plain.Text(c, &e.ID)
	plain.Text(c, &e.Label)
	plain.Int(c, &e.Session)
	plain.Int(c, &e.State)
	plain.Int(c, &e.SpeakerID)
	plain.Text(c, &e.Circle)
	c.Bool(&e.Negotiation.clientOffers)
	plain.Int(c, &e.Negotiation.number)
	plain.Int(c, &e.Negotiation.offered)
	c.Bool(&e.Negotiation.haveLocalOffer)
	c.Bool(&e.Negotiation.needed)
	c.Bool(&e.Negotiation.restartICE)
	plain.Text(c, &e.Certificate.Algorithm)
	plain.Text(c, &e.Certificate.Value)
	c.Blob(&e.Transport)
	plain.Text(c, &e.Ufrag)
	plain.Text(c, &e.Pwd)
	plain.Text(c, &e.Client.Algorithm)
	plain.Text(c, &e.Client.Value)
	e.Peer.Code(c)
	plain.Int(c, &e.Peer.Estimate)
	plain.Int(c, &e.Peer.Skips)
	plain.List(c, &e.Own, func(c *plain.Coder, p *publicationState) {
		plain.Text(c, &p.ID)
		plain.Text(c, &p.Source)
		plain.List(c, &p.Codecs, plain.Text[string])
		c.Bool(&p.Simulcast)
		c.Bool(&p.Encrypted)
		c.Bool(&p.Muted)
		if c.Bool(&p.Open); p.Open {
			p.Track.Code(c)
		}
	})
	plain.List(c, &e.Sections, func(c *plain.Coder, x *sectionState) {
		plain.Text(c, &x.MID)
		plain.Int(c, &x.Kind)
		plain.Text(c, &x.Source)
		plain.Int(c, &x.Own)
		c.Bool(&x.Negotiated)
		c.Bool(&x.Deferred)
		plain.Int(c, &x.Track)
		if c.Bool(&x.Slot); x.Slot {
			x.Leg.Code(c)
		}
		c.Bool(&x.Paused)
		c.Bool(&x.Lost)
	})
	c.Encoded(&e.Preferences, func(b []byte) int { return readPreferences(b, len(s.Tracks), nil, nil) })
	plain.Int(c, &e.Videos)
	plain.Int(c, &e.SpeakerRank)
	plain.Int(c, &e.Ranking)
	c.Blob(&e.DTLS)
	c.Blob(&e.Data)
}

func codeAddrPort(c *plain.Coder, a *netip.AddrPort) {
	var b []byte
	if !c.Reading() {
		b, _ = a.MarshalBinary() // never fails
	}
	if c.Blob(&b); c.Reading() && a.UnmarshalBinary(b) != nil {
		c.Fail()
	}
}
