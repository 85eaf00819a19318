package sfu

import (
	"fmt"
	"net/netip"
	"slices"
	"sync"

	"github.com/sotto-edge/sotto/internal/plain"
	"github.com/sotto-edge/sotto/internal/system/bufpool"
	"github.com/sotto-edge/sotto/sfu/forward"
	"github.com/sotto-edge/sotto/sfu/transport"
)

// The versions of a Handover. A node writes the newest and also reads the one before, because an upgrade
// moves conferences from the previous release to this one. It refuses newer versions.
//
// To change the format:
//  1. If testdata has no handover-N-*.bin of the released version N, write them with the released code
//     (go test ./bench/failover -run WriteGolden -golden).
//  2. Raise handoverVersion, once per release. Code new fields under "if !c.Before(N+1)", here and in
//     the Code methods of packages forward and layer, and make their zero values mean what version N did.
//     The checkpoints of packages transport, srtp and rtcp inside have versions of their own, which must
//     stay readable too.
//  3. Only with the release after that, raise oldestHandover and delete the branches and files of N.
//
// The layout is the version in eight bytes, then in varints: the conference's id, a blob with the ICE state
// of the sessions, and a flag that says whether the media state follows. Everything before the flag is
// free of SRTP keys and of values that change with time or packets.
const (
	handoverVersion = 14
	// versionWithData is written unless a session has forward.Extensions.AudioLacksTransportCC.
	versionWithData = 13
	// versionWithoutData is written for a conference without DTLS state, so that a node of an
	// earlier release can be its standby.
	versionWithoutData = 12
	oldestHandover     = 11
)

// conferenceState is what a Handover contains.
type conferenceState struct {
	ID       string
	Sessions []sessionState // in the order of Endpoints
	Media    bool           // false: an ICE-only copy, which ends here

	Lease     uint64 // packets of each stream that may have been sent since; 0: it was frozen
	SpeakerN  uint64
	Origin    []netip.AddrPort // the exporter's UDP candidates
	Recording recordingHandover
	Rankings  []ranking
	Standbys  int       // index in Rankings of the conference's list
	Tracks    []TrackID // subscriptions, views and slots refer to tracks by their index here
	Endpoints []endpointState
	Bridge    []byte // the participants on other nodes; empty unless the conference is cascaded

	// Not encoded; see statePools.
	pool  *sync.Pool
	spare []endpointLists
}

// sessionState is what every standby knows of a session.
type sessionState struct {
	Participant ParticipantID
	ID          transport.SessionID
	Transport   []byte
}

// recordingHandover is the recording that runs at the export. Its ID is empty if there is none.
type recordingHandover struct {
	RecordOptions
	ID           string
	CheckpointAt int64 // Unix nanoseconds
}

type endpointState struct {
	ID          ParticipantID
	Label       string
	Session     transport.SessionID
	State       State
	SpeakerID   uint64
	Circle      string
	Stage       int // position among the last speakers, from 1; 0: has not spoken
	Negotiation negotiationState
	Ranking     int         // index in Rankings
	Certificate Fingerprint // the server's, as it was offered
	Transport   []byte      // with SRTP keys
	Peer        forward.PeerState
	Own         []publicationState
	Sections    []sectionState
	Wants       []int
	Views       []viewState // pinned ones first, in their order
	Videos      int
	DTLS        []byte // the record layer, with its keys; empty if data channels are impossible
	Data        []byte // the open data channels, or a sharedReference

	clientCredentials
}

// clientCredentials are the ICE credentials and the fingerprint of the client's answer.
type clientCredentials struct {
	Ufrag, Pwd string
	Client     Fingerprint
}

type viewState struct {
	Track, Width, Height int
	Pinned               bool
}

type publicationState struct {
	ID        TrackID
	Source    Source
	Codecs    []string
	Simulcast bool
	Encrypted bool
	Muted     bool
	Open      bool
	Track     forward.TrackState
}

type sectionState struct {
	MID    string
	Kind   Kind
	Source Source
	Own    int // index in Own; -1: none
	Slot   bool
	Agreed bool
	Later  bool
	Rests  bool
	Lost   bool
	Shows  int // -1: none
	Leg    forward.LegState
}

// indexRanking returns the index of r in Rankings, to which it is added if necessary.
func (s *conferenceState) indexRanking(r *ranking) int {
	if i := slices.IndexFunc(s.Rankings, func(x ranking) bool { return x.equal(r) }); i >= 0 {
		return i
	}
	s.Rankings = append(s.Rankings, *r)
	return len(s.Rankings) - 1
}

// releaseCapture zeroizes the keys of a result of captureState, and recycles it.
func (s *conferenceState) releaseCapture() {
	for i := range s.Endpoints {
		bufpool.Put(s.Endpoints[i].Transport)
		clear(s.Endpoints[i].DTLS)
	}
	recycleState(s)
}

// encode serializes the state. A good guess of its size avoids leaving keys in outgrown buffers.
func (s *conferenceState) encode(size int) ([]byte, error) {
	w := plain.NewWriter(bufpool.Get(max(size+size/8, 4096)))
	s.code(w)
	return w.Bytes(), w.Err()
}

// decodeHandover parses and validates b. The result aliases b.
func decodeHandover(b []byte) (*conferenceState, error) {
	s := newConferenceState(len(b))
	r := plain.NewReader(b)
	version := s.code(r)
	err := r.End()
	switch {
	case len(b) >= 8 && (version < oldestHandover || version > handoverVersion):
		return nil, fmt.Errorf("%w: version %d, this node reads %d to %d", ErrState, version, oldestHandover, handoverVersion)
	case err != nil:
		return nil, fmt.Errorf("%w: %w", ErrState, err)
	case !s.valid():
		return nil, fmt.Errorf("%w: inconsistent references", ErrState)
	}
	return s, nil
}

// icePrefix returns the bytes before the media flag, or nil if b does not have the current format.
func icePrefix(b []byte) []byte {
	var (
		version  int
		id       string
		sessions []byte
	)
	r := plain.NewReader(b)
	plain.Int(r, &version)
	r.UseVarints()
	plain.Text(r, &id)
	if r.Blob(&sessions); r.Err() != nil || version < versionWithoutData || version > handoverVersion {
		return nil
	}
	return b[:len(b)-len(r.Bytes())]
}

// code describes the format and returns its version.
func (s *conferenceState) code(c *plain.Coder) int {
	version := versionWithoutData
	for i := range s.Endpoints {
		if _, shared := s.Endpoints[i].decodeReference(); shared || len(s.Endpoints[i].DTLS) > 0 {
			version = max(version, versionWithData)
		}
		if s.Endpoints[i].Peer.Extensions.AudioLacksTransportCC {
			version = handoverVersion
		}
	}
	if plain.Int(c, &version); version < oldestHandover || version > handoverVersion {
		c.Fail()
		return version
	}
	if c.SetVersion(version); c.Before(12) {
		s.codeVersion11(c)
		return version
	}
	c.UseVarints()
	plain.Text(c, &s.ID)
	s.codeSessions(c)
	if c.Bool(&s.Media); !s.Media {
		return version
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
	return version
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

// codeSessions codes the sessions as one blob, which icePrefix can skip.
func (s *conferenceState) codeSessions(c *plain.Coder) {
	code := func(inner *plain.Coder) {
		inner.UseVarints()
		plain.List(inner, &s.Sessions, func(c *plain.Coder, x *sessionState) {
			plain.Text(c, &x.Participant)
			plain.Int(c, &x.ID)
			c.Blob(&x.Transport)
		})
		if inner.End() != nil {
			c.Fail()
		}
	}
	var blob []byte
	if c.Reading() {
		c.Blob(&blob)
		code(plain.NewReader(blob))
		return
	}
	w := plain.NewWriter(bufpool.Get(256 * len(s.Sessions)))
	code(w)
	blob = w.Bytes()
	c.Blob(&blob)
	bufpool.Put(blob)
}

// codeTrack codes a reference to a track, which version 11 spells out.
func (s *conferenceState) codeTrack(c *plain.Coder, index *int) {
	if !c.Before(12) {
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
		c.Bool(&x.Agreed)
		c.Bool(&x.Later)
		s.codeTrack(c, &x.Shows)
		if c.Bool(&x.Slot); x.Slot {
			x.Leg.Code(c)
		}
		if !c.Before(12) {
			c.Bool(&x.Rests)
			c.Bool(&x.Lost)
		}
	})
	plain.List(c, &e.Wants, s.codeTrack)
	plain.List(c, &e.Views, func(c *plain.Coder, v *viewState) {
		s.codeTrack(c, &v.Track)
		plain.Int(c, &v.Width)
		plain.Int(c, &v.Height)
		c.Bool(&v.Pinned)
	})
	plain.Int(c, &e.Videos)
	if !c.Before(12) {
		plain.Int(c, &e.Stage)
		plain.Int(c, &e.Ranking)
	}
	if !c.Before(13) {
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

// valid reports whether ids are unique and references in range, so that a takeover need not check them.
func (s *conferenceState) valid() bool {
	sessions, participants := make(map[transport.SessionID]bool), make(map[ParticipantID]bool)
	for _, x := range s.Sessions {
		if sessions[x.ID] || participants[x.Participant] {
			return false
		}
		sessions[x.ID], participants[x.Participant] = true, true
	}
	if !s.Media {
		return true
	}
	if s.Lease > 1<<15 || len(s.Endpoints) != len(s.Sessions) || !inRange(s.Standbys, len(s.Rankings)) {
		return false
	}
	for _, r := range s.Rankings {
		if len(r.Successors) > maxStandbys || !inRange(r.Rank, maxRank+1-len(r.Successors)) {
			return false
		}
	}
	speakers, tracks := make(map[uint64]bool), make(map[TrackID]bool)
	for i := range s.Endpoints {
		e := &s.Endpoints[i]
		if e.Session != s.Sessions[i].ID || e.ID != s.Sessions[i].Participant || speakers[e.SpeakerID] ||
			!inRange(e.Ranking, len(s.Rankings)) || !e.valid(len(s.Tracks)) {
			return false
		}
		speakers[e.SpeakerID] = true
		for j := range e.Own {
			if tracks[e.Own[j].ID] {
				return false
			}
			tracks[e.Own[j].ID] = true
		}
	}
	_, ok := s.listPlaceholders()
	return ok
}

func inRange(i, n int) bool { return i >= 0 && i < n }

// valid checks an endpoint against a track table of the given length.
func (e *endpointState) valid(tracks int) bool {
	if _, err := e.remoteParams(); err != nil || !inRange(e.Negotiation.offered, len(e.Sections)+1) {
		return false
	}
	homes := make([]int, len(e.Own))
	for i := range e.Sections {
		x := &e.Sections[i]
		media := x.Kind == Audio || x.Kind == Video
		if !media && (x.Kind != 0 || x.Slot || x.Own >= 0) || x.Shows >= tracks || x.Own >= len(e.Own) {
			return false
		}
		if !x.Slot && x.Own >= 0 {
			homes[x.Own]++
		}
	}
	for i := range e.Own {
		unknown := func(name string) bool { _, ok := codecByName(name); return !ok }
		if p := &e.Own[i]; homes[i] != 1 || p.Source.Kind() == 0 || slices.ContainsFunc(p.Codecs, unknown) {
			return false
		}
	}
	return !slices.ContainsFunc(e.Wants, func(i int) bool { return !inRange(i, tracks) }) &&
		!slices.ContainsFunc(e.Views, func(v viewState) bool { return !inRange(v.Track, tracks) })
}

// remoteParams returns the client's ICE credentials and fingerprint, which are zero before its answer.
func (e *endpointState) remoteParams() (transport.RemoteParams, error) {
	if e.Ufrag == "" {
		return transport.RemoteParams{}, nil
	}
	fp, err := transport.ParseFingerprint(e.Client.Algorithm, e.Client.Value)
	return transport.RemoteParams{Ufrag: e.Ufrag, Pwd: e.Pwd, Fingerprint: fp}, err
}
