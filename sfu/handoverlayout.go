package sfu

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"net/netip"
	"slices"

	"github.com/sotto-edge/sotto/internal/plain"
	"github.com/sotto-edge/sotto/internal/system/bufpool"
	"github.com/sotto-edge/sotto/sfu/forward"
)

// The released layouts of a Handover. They are positional, so neither they nor the Code methods of
// packages forward and layer can change: new state goes into the trailer (handovertrailer.go).
//
// A Handover has its version in eight bytes, and then in varints the conference's ID, a blob with the
// ICE state of the sessions, and a flag that says whether the media state follows. Everything before the
// flag is free of SRTP keys and of values that change with time or packets. For each version, testdata
// has files to restore (go test ./bench/failover -run WriteGolden -golden).
const (
	versionFixedSize     = 11 // is only read
	versionVarints       = 12
	versionData          = 13 // adds DTLS and data channels
	versionAudioFeedback = 14 // adds forward.Extensions.AudioLacksTransportCC
	versionTrailer       = 15 // is versionData with the trailer
)

// chooseVersion returns versionTrailer for a node that reads it, and otherwise the oldest version that
// has all that the conference requires. A node that is too old for that refuses it.
func (s *conferenceState) chooseVersion(readsTrailer bool) int {
	if s.Media && (readsTrailer || s.requiresTrailer()) {
		return versionTrailer
	}
	version := versionVarints
	for i := range s.Endpoints {
		e := &s.Endpoints[i]
		if e.Peer.Extensions.AudioLacksTransportCC {
			return versionAudioFeedback
		}
		if _, shared := e.decodeReference(); shared || len(e.DTLS) > 0 {
			version = versionData
		}
	}
	return version
}

// encode serializes the state. A good guess of its size avoids leaving keys in outgrown buffers.
func (s *conferenceState) encode(size int) (Handover, error) {
	w := plain.NewWriter(bufpool.Get(max(size+size/8, 4096)))
	w.TrackParts()
	if s.code(w); s.Version == versionTrailer {
		s.writeTrailer(w)
	}
	h := Handover{b: w.Bytes()}
	h.Internal.Parts = w.Parts()
	return h, w.Err()
}

// decodeHandover parses and validates b. The result aliases b.
func decodeHandover(b []byte) (*conferenceState, error) {
	s := newConferenceState(len(b))
	r := plain.NewReader(b)
	var err error
	if s.code(r); s.Version == versionTrailer && r.Err() == nil {
		err = s.readTrailer(r)
	}
	switch err = cmp.Or(err, r.End()); {
	case len(b) >= 8 && (s.Version < versionFixedSize || s.Version > versionTrailer):
		return nil, fmt.Errorf("%w: version %d, this node reads %d to %d", ErrState, s.Version, versionFixedSize, versionTrailer)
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
	if r.Blob(&sessions); r.Err() != nil || version < versionVarints || version > versionTrailer {
		return nil
	}
	return b[8 : len(b)-len(r.Bytes())]
}

// encodeICEOnly makes a Handover of a result of findICEState, in a version that every standby reads.
func encodeICEOnly(state []byte) []byte {
	return slices.Concat(binary.BigEndian.AppendUint64(nil, versionVarints), state, []byte{0})
}

// code describes everything before the trailer.
func (s *conferenceState) code(c *plain.Coder) {
	switch plain.Int(c, &s.Version); {
	case s.Version < versionFixedSize || s.Version > versionTrailer:
		c.Fail()
		return
	case s.Version == versionFixedSize:
		s.codeVersion11(c)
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

// codeVersion11 reads the format that has fixed-size integers and neither an ICE blob nor tables.
func (s *conferenceState) codeVersion11(c *plain.Coder) {
	s.Media, s.Rankings = true, []ranking{{}}
	plain.Text(c, &s.ID)
	plain.Int(c, &s.Lease)
	plain.Int(c, &s.SpeakerN)
	plain.List(c, &s.Endpoints, s.codeEndpoint)
	for i := range s.Endpoints {
		e := &s.Endpoints[i]
		s.Sessions = append(s.Sessions, sessionState{Participant: e.ID, ID: e.Session, Transport: e.Transport})
	}
}

func codeTrackOfVersion11(c *plain.Coder, t *forward.TrackState) {
	plain.Text(c, &t.MID)
	plain.Int(c, &t.Kind)
	plain.Int(c, &t.Codec)
	plain.List(c, &t.Codecs, func(c *plain.Coder, m *forward.CodecMap) {
		plain.Int(c, &m.Codec)
		plain.Int(c, &m.PayloadType)
		plain.Int(c, &m.RTX)
		plain.Int(c, &m.FEC)
	})
	plain.List(c, &t.RIDs, plain.Text[string])
	plain.List(c, &t.SSRCs, plain.Int[uint32])
	plain.Int(c, &t.RTX)
	c.Bool(&t.Muted)
	c.Bool(&t.Live)
	plain.List(c, &t.Layers, func(c *plain.Coder, l *forward.LayerState) {
		c.Bool(&l.Bound)
		plain.Int(c, &l.SSRC)
		plain.Int(c, &l.RTX)
		c.Blob(&l.Reception)
		c.Blob(&l.Structure)
		plain.Int(c, &l.Age)
	})
	if len(t.Layers) == 0 || len(t.Layers) > forward.MaxLayers {
		c.Fail()
	}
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

// codeTrack codes a reference to a track, which version 11 spells out.
func (s *conferenceState) codeTrack(c *plain.Coder, index *int) {
	if s.Version >= versionVarints {
		plain.Int(c, index)
		return
	}
	var id TrackID
	plain.Text(c, &id)
	*index, s.Tracks = len(s.Tracks), append(s.Tracks, id)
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
	if e.Peer.Code(c); s.Version >= versionVarints {
		plain.Int(c, &e.Peer.Estimate)
		plain.Int(c, &e.Peer.Skips)
	}
	if s.Version == versionAudioFeedback {
		c.Bool(&e.Peer.Extensions.AudioLacksTransportCC)
	}
	plain.List(c, &e.Own, func(c *plain.Coder, p *publicationState) {
		plain.Text(c, &p.ID)
		plain.Text(c, &p.Source)
		plain.List(c, &p.Codecs, plain.Text[string])
		c.Bool(&p.Simulcast)
		c.Bool(&p.Encrypted)
		c.Bool(&p.Muted)
		if c.Bool(&p.Open); p.Open && s.Version == versionFixedSize {
			codeTrackOfVersion11(c, &p.Track)
		} else if p.Open {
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
		s.codeTrack(c, &x.Track)
		if c.Bool(&x.Slot); x.Slot {
			x.Leg.Code(c)
		}
		if s.Version >= versionVarints {
			c.Bool(&x.Paused)
			c.Bool(&x.Lost)
		}
	})
	plain.List(c, &e.Subscribed, s.codeTrack)
	plain.List(c, &e.Views, func(c *plain.Coder, v *viewState) {
		s.codeTrack(c, &v.Track)
		plain.Int(c, &v.Width)
		plain.Int(c, &v.Height)
		c.Bool(&v.Pinned)
	})
	plain.Int(c, &e.Videos)
	if s.Version >= versionVarints {
		plain.Int(c, &e.SpeakerRank)
		plain.Int(c, &e.Ranking)
	}
	if s.Version >= versionData {
		c.Blob(&e.DTLS)
		c.Blob(&e.Data)
	}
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
