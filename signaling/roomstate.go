package signaling

import (
	"cmp"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/sotto-edge/sotto/internal/format/plain"
	"github.com/sotto-edge/sotto/sfu"
	"github.com/sotto-edge/sotto/signaling/internal/breakout"
	"github.com/sotto-edge/sotto/signaling/internal/broadcast"
	"github.com/sotto-edge/sotto/signaling/internal/chat"
	"github.com/sotto-edge/sotto/signaling/internal/coding"
	"github.com/sotto-edge/sotto/signaling/internal/group"
	"github.com/sotto-edge/sotto/signaling/internal/lobby"
	"github.com/sotto-edge/sotto/signaling/internal/reaction"
	"github.com/sotto-edge/sotto/signaling/wire"
)

// roomState is the signaling state in a checkpoint; new state goes into roomFields instead. For
// an export it shares memory with the room, and is written under the room's lock.
type roomState struct {
	closed    bool
	speakers  map[string]string // by breakout ID
	fields    fieldMap
	recording wire.RecordingState
	metadata  string
	admission *Door        // nil until loaded
	group     *group.Group // nil until loaded
	connector *connectorState
	lobby     lobby.Queue
	decisions lobby.Decisions
	chat      chat.Log
	reactions reaction.Board
	breakouts breakout.Set
	broadcast broadcast.State
	viewers   []viewerState
	bodies    [][]byte       // of the events in the sessions' logs, each once
	sessions  []sessionState // the roster, in join order
}

type connectorState struct {
	participant, sponsor string
	recording            bool
	dismissed            bool
}

type viewerState struct {
	id     sfu.ParticipantID
	stream []byte // see Stream.Commit
}

type sessionState struct {
	id                   string
	participant          sfu.ParticipantID
	name, client, remote string
	resume               [sha256.Size]byte
	since                time.Time
	expires              time.Time // zero unless the roster shows it as disconnected
	principal            Principal
	direct               bool
	broadcast            bool // the roster entry of the viewers
	breakoutID           string
	languages            []string
	reads                string

	dataAllowed bool
	data        wire.DataState
	tracks      []wire.Track
	offer       *sfu.Offer // only the number and the sections' tracks, as applyAnswer needs
	offerSeq    int64
	answered    bool
	stream      []byte // see Stream.Commit

	log logState
}

// sessionLists recycles roomState.sessions, the largest allocation of a room's checkpoint.
var sessionLists = sync.Pool{New: func() any { return new([]sessionState) }}

func getSessionList() []sessionState { return *sessionLists.Get().(*[]sessionState) }

func recycleSessionList(list []sessionState) {
	clear(list)
	list = list[:0]
	sessionLists.Put(&list)
}

// logState is a session's event log and reply cache.
type logState struct {
	lastSeq, step, stepSeq int64
	events                 []byte // indices into roomState.bodies, as uvarints
	replies                []replyState
	forgotten              int64
}

type replyState struct {
	replied
	frame []byte
}

func (st *roomState) code(c *plain.Coder, now time.Time) {
	c.UseVarints()
	c.Bool(&st.closed)
	st.codeSharedMap(c)
	c.Bool(&st.recording.Active)
	plain.Int(c, &st.recording.Since)
	plain.Text(c, &st.recording.By)
	plain.Text(c, &st.recording.Ended)
	coding.LongText(c, &st.metadata)
	coding.Optional(c, &st.admission, func(c *plain.Coder, d *Door) {
		c.Bool(&d.Lobby)
		c.Bool(&d.Locked)
		plain.List(c, &d.Barred, plain.Text[string])
	})
	loaded := st.group != nil
	if c.Bool(&loaded); loaded {
		if c.Reading() {
			st.group = group.New(group.Policy{}, nil)
		}
		st.group.Code(c, now)
	}
	coding.Optional(c, &st.connector, func(c *plain.Coder, s *connectorState) {
		plain.Text(c, &s.participant)
		plain.Text(c, &s.sponsor)
		c.Bool(&s.recording)
		c.Bool(&s.dismissed)
	})
	st.lobby.Code(c)
	st.decisions.Code(c, now)
	st.chat.Code(c)
	coding.Map(c, new(map[string]bool), (*plain.Coder).Bool) // unused
	st.reactions.Code(c)
	st.breakouts.Code(c)
	st.broadcast.Code(c)
	plain.List(c, &st.viewers, func(c *plain.Coder, v *viewerState) {
		plain.Text(c, &v.id)
		c.Blob(&v.stream)
	})
	plain.List(c, &st.bodies, func(c *plain.Coder, b *[]byte) {
		if c.Blob(b); len(*b) == 0 {
			c.Fail()
		}
	})
	plain.List(c, &st.sessions, func(c *plain.Coder, s *sessionState) { s.code(c, now) })
}

// codeSharedMap codes the speakers and the fields as one map.
func (st *roomState) codeSharedMap(c *plain.Coder) {
	const fieldPrefix = "#" // starts no breakout ID
	type entry struct{ key, value string }
	entries := make([]entry, 0, len(st.speakers)+len(st.fields))
	for breakoutID, speaker := range st.speakers {
		entries = append(entries, entry{breakoutID, speaker})
	}
	for key, value := range st.fields {
		entries = append(entries, entry{fieldPrefix + key, value})
	}
	slices.SortFunc(entries, func(a, b entry) int { return strings.Compare(a.key, b.key) })
	plain.List(c, &entries, func(c *plain.Coder, e *entry) {
		plain.Text(c, &e.key)
		plain.Text(c, &e.value)
	})
	if !c.Reading() {
		return
	}
	st.speakers, st.fields = map[string]string{}, make(fieldMap, len(entries))
	for _, e := range entries {
		if key, isField := strings.CutPrefix(e.key, fieldPrefix); isField {
			st.fields[key] = e.value
		} else {
			st.speakers[key] = e.value
		}
	}
}

func (s *sessionState) code(c *plain.Coder, now time.Time) {
	c.BeginOwned(plain.Owner{Kind: 's', ID: s.id})
	defer c.EndOwned()
	plain.Text(c, &s.id)
	plain.Text(c, &s.participant)
	plain.Text(c, &s.name)
	plain.Text(c, &s.client)
	plain.Text(c, &s.remote)
	coding.Digest(c, &s.resume)
	coding.Time(c, &s.since)
	coding.Offset(c, &s.expires, now)
	codePrincipal(c, &s.principal)
	c.Bool(&s.direct)
	c.Bool(&s.broadcast)
	plain.Text(c, &s.breakoutID)
	plain.List(c, &s.languages, plain.Text[string])
	plain.Text(c, &s.reads)

	c.Bool(&s.dataAllowed)
	plain.Text(c, &s.data)
	plain.List(c, &s.tracks, codeTrack)
	coding.Optional(c, &s.offer, func(c *plain.Coder, o *sfu.Offer) {
		plain.Int(c, &o.Number)
		plain.List(c, &o.Sections, func(c *plain.Coder, x *sfu.Section) { plain.Text(c, &x.Track) })
		if len(o.Sections) > maxOfferSections {
			c.Fail()
		}
	})
	plain.Int(c, &s.offerSeq)
	c.Bool(&s.answered)
	c.Blob(&s.stream)
	s.log.code(c)
}

// maxOfferSections is far above the limit of package sfu.
const maxOfferSections = 1024

func (l *logState) code(c *plain.Coder) {
	plain.Int(c, &l.lastSeq)
	plain.Int(c, &l.step)
	plain.Int(c, &l.stepSeq)
	c.Blob(&l.events)
	plain.List(c, &l.replies, func(c *plain.Coder, r *replyState) {
		plain.Int(c, &r.id)
		plain.Int(c, &r.after)
		if c.Blob(&r.frame); len(r.frame) == 0 {
			c.Fail()
		}
	})
	plain.Int(c, &l.forgotten)
}

func codePrincipal(c *plain.Coder, p *Principal) {
	plain.Text(c, &p.Room)
	plain.Text(c, &p.Role)
	plain.Text(c, &p.Name)
	plain.Text(c, &p.ID)
	plain.Text(c, &p.Account)
	plain.Text(c, &p.Domain)
	plain.Text(c, &p.Metadata)
	c.Bool(&p.admitted)
	plain.Text(c, &p.pass.Room)
	plain.Text(c, &p.pass.Role)
	plain.Text(c, &p.pass.Holder)
	plain.Text(c, &p.pass.ID)
	c.Bool(&p.telephone.is)
	plain.Text(c, &p.telephone.sponsor)
	plain.Text(c, &p.telephone.admission)
}

func codeTrack(c *plain.Coder, t *wire.Track) {
	plain.Text(c, &t.ID)
	plain.Text(c, &t.Source)
	plain.Text(c, &t.Kind)
	plain.Text(c, &t.Codec)
	c.Bool(&t.Muted)
	c.Bool(&t.Simulcast)
	c.Bool(&t.Live)
	c.Bool(&t.Encrypted)
}

// readRoomState decodes and validates a state. Its byte slices share memory with b.
func readRoomState(b []byte, now time.Time) (*roomState, error) {
	st, r := &roomState{sessions: getSessionList()}, plain.NewReader(b)
	st.code(r, now)
	err := r.End()
	if err == nil {
		err = cmp.Or(st.fields.checkRequired(roomFields), st.validate())
	}
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrCheckpoint, err)
	}
	return st, nil
}

// validate checks the references within the state, so that restoreRoom cannot fail.
func (st *roomState) validate() error {
	if (st.group == nil || st.admission == nil) && (len(st.sessions) > 0 || st.lobby.Len() > 0 || st.connector != nil) {
		return errors.New("a room with clients has no policies")
	}
	ids := map[string]bool{"": true}
	isNew := func(id string) bool {
		seen := ids[id]
		ids[id] = true
		return !seen
	}
	canCommit, broadcasts := map[string]bool{}, 0
	for i := range st.sessions {
		s := &st.sessions[i]
		if !isNew(s.id) || !isNew(string(s.participant)) {
			return errors.New("a session or participant id is empty or repeated")
		}
		if s.broadcast {
			broadcasts++
		}
		if broadcasts > 1 || s.broadcast && !s.direct {
			return errors.New("the roster entry of the broadcast is invalid")
		}
		if err := s.log.validate(len(st.bodies)); err != nil {
			return err
		}
		canCommit[string(s.participant)] = !s.direct
	}
	for _, v := range st.viewers {
		if !isNew(string(v.id)) || broadcasts == 0 {
			return errors.New("a viewer is repeated or has no broadcast")
		}
	}
	if c := st.connector; c != nil {
		if canCommit[c.participant] = true; !isNew(c.participant) {
			return errors.New("the connector's id is empty or repeated")
		}
	}
	if st.group != nil {
		for _, id := range st.group.Members() {
			if !canCommit[id] {
				return errors.New("a member of the MLS group is repeated or not in the roster")
			}
			delete(canCommit, id)
		}
	}
	return nil
}

func (l *logState) validate(bodies int) error {
	var count int64
	for rest := l.events; len(rest) > 0; count++ {
		i, n := binary.Uvarint(rest)
		if n <= 0 || i >= uint64(bodies) {
			return errors.New("an event log refers to a missing event")
		}
		rest = rest[n:]
	}
	if l.lastSeq < count || l.lastSeq > wire.MaxSafeInteger {
		return errors.New("an event log has an invalid sequence number")
	}
	return nil
}
