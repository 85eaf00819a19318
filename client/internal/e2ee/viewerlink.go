package e2ee

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	roomid "github.com/sotto-edge/sotto/internal/auth/id"
	"github.com/sotto-edge/sotto/internal/format/e2eeformat"
	"github.com/sotto-edge/sotto/perc/mls"
	"github.com/sotto-edge/sotto/signaling/wire"
)

// secretLifetime is how long a secret without a leaf is kept. It exceeds the time for which the node
// keeps such a link.
const secretLifetime = 75 * time.Second

// ErrViewerLinkRefused is wrapped by the reasons why a group cannot have a viewer link.
var ErrViewerLinkRefused = errors.New("client: the meeting cannot have an encrypted viewer link")

// isViewerLink is true also for a member that has only the ID or only the kind of a link.
func isViewerLink(m member) bool {
	return m.Connector == e2eeformat.ConnectorViewers || e2eeformat.IsViewerLinkID(m.Participant)
}

// lacksViewerSupport is false for a recorder: it neither commits nor checks the members against the roster.
func lacksViewerSupport(m member) bool {
	return m.Connector != "recorder" && !isViewerLink(m) && !slices.Contains(m.Features, e2eeformat.ConnectorViewers)
}

// findLink returns the ID of the link that has a leaf among the members, or "".
func findLink(members []member) string {
	if i := slices.IndexFunc(members, isViewerLink); i >= 0 {
		return members[i].Participant
	}
	return ""
}

// checkViewerLeaf allows at most one link, made by a person who is a member and so vouches for it.
func checkViewerLeaf(members []member) error {
	for _, link := range members {
		if !isViewerLink(link) {
			continue
		}
		hasMaker := slices.ContainsFunc(members, func(m member) bool { return m.Participant == link.AdmittedBy && m.Connector == "" })
		if !hasMaker || link.Participant != findLink(members) || link.Connector != e2eeformat.ConnectorViewers || !e2eeformat.IsViewerLinkID(link.Participant) {
			return &Alarm{AlarmConnector, link.Participant, "the leaf of a viewer link is invalid"}
		}
	}
	return nil
}

// linkSecret is a member's knowledge of the viewer link (docs/reference/e2ee-protocol.md#viewer-links).
type linkSecret struct {
	link      *e2eeformat.ViewerLink // nil if the client has none
	keepUntil time.Time              // zero while the epoch entered last has the link's leaf
	creating  bool                   // a call of ObtainPath waits for the leaf
	revoked   []string               // by this client
}

// heldID returns the ID of the link whose secret the client has, or "".
func (s *linkSecret) heldID() string {
	if !s.keepUntil.IsZero() && time.Now().After(s.keepUntil) {
		s.replace(nil)
	}
	if s.link == nil {
		return ""
	}
	return s.link.ID()
}

// replace erases the current secret. The new one has no leaf yet.
func (s *linkSecret) replace(link *e2eeformat.ViewerLink) {
	if s.link != nil {
		s.link.Erase()
	}
	s.link, s.keepUntil = link, time.Now().Add(secretLifetime)
}

// A linkPlan is what a commit does about the viewer link.
type linkPlan struct {
	active       bool     // the new epoch has the link
	kept         string   // its ID, if its leaf stays
	keyPackages  [][]byte // otherwise its new leaf, whose private keys no longer exist
	signatureKey []byte   // of that leaf
}

// keeps reports whether the leaf of another member stays.
func (p linkPlan) keeps(m member, task *wire.E2EETask) bool {
	if isViewerLink(m) {
		return m.Participant == p.kept
	}
	return slices.Contains(task.Keep, m.Participant)
}

// planLeaf serves only the link whose secret the client has.
func (s *linkSecret) planLeaf(base *epoch, task *wire.E2EETask, self string) (linkPlan, error) {
	id := s.heldID()
	stays := func(participant string) bool { return participant == self || slices.Contains(task.Keep, participant) }
	if id == "" || task.Link != id || slices.ContainsFunc(base.members, func(m member) bool { return stays(m.Participant) && lacksViewerSupport(m) }) {
		return linkPlan{}, nil
	}
	// A leaf goes with its maker, who alone could have kept its private keys.
	if slices.ContainsFunc(base.members, func(m member) bool { return m.Participant == id && stays(m.AdmittedBy) }) {
		return linkPlan{active: true, kept: id}, nil
	}
	plan := linkPlan{active: true}
	applicant, err := mls.NewApplicant(mls.Config{Suite: mls.X25519, Credential: func(signatureKey []byte) ([]byte, error) {
		plan.signatureKey = slices.Clone(signatureKey)
		return e2eeformat.Credential{Participant: id, Name: e2eeformat.ViewerLinkName, Connector: e2eeformat.ConnectorViewers, AdmittedBy: self}.Encode()
	}})
	if err != nil {
		return plan, err
	}
	defer applicant.Erase()
	plan.keyPackages = [][]byte{applicant.KeyPackage()}
	return plan, nil
}

// wrapKeys returns the fields that a commit to next carries for the link; none if next has no link.
func (s *linkSecret) wrapKeys(number int64, next *mls.Epoch) (viewerKey, sealedSecret string, err error) {
	if s.link == nil {
		return "", "", nil
	}
	id, hasLink := s.link.ID(), false
	e := e2eeformat.ViewerEpoch{Number: uint32(number), Senders: map[uint32]string{}}
	for _, leaf := range next.Members() {
		switch c, err := e2eeformat.ParseCredential(leaf.Credential); {
		case err != nil:
			return "", "", err
		case c.Participant == id:
			hasLink = true
		default:
			e.Senders[leaf.Leaf] = c.Name
		}
	}
	if !hasLink {
		return "", "", nil
	}
	if e.BaseKey, err = next.Export(e2eeformat.LabelSFrame, nil, e2eeformat.KeySize); err != nil {
		return "", "", err
	}
	defer clear(e.BaseKey)
	key, err := next.Export(e2eeformat.LabelViewerLink, nil, e2eeformat.KeySize)
	if err != nil {
		return "", "", err
	}
	defer clear(key)
	return s.link.WrapEpoch(e), s.link.SealSecret([e2eeformat.KeySize]byte(key)), nil
}

// enterEpoch takes the secret that came with the commit or Welcome of an epoch.
func (s *linkSecret) enterEpoch(room string, e *epoch, byCommit bool, sealed string) error {
	id := findLink(e.members)
	if id == "" || id != s.heldID() {
		// A commit that removes the leaf ends the link. A new group may still get it from this client.
		if s.keepUntil.IsZero() {
			if s.keepUntil = time.Now().Add(secretLifetime); byCommit {
				s.replace(nil)
			}
		}
		if id == "" || slices.Contains(s.revoked, id) {
			return nil
		}
		key, err := e.Export(e2eeformat.LabelViewerLink, nil, e2eeformat.KeySize)
		if err != nil {
			return err
		}
		defer clear(key)
		link, err := e2eeformat.OpenViewerLink(room, [e2eeformat.KeySize]byte(key), sealed)
		if err != nil || link.ID() != id {
			return &Alarm{AlarmKey, id, "the secret of the viewer link is missing or not authentic"}
		}
		s.replace(link)
	}
	s.keepUntil = time.Time{}
	return nil
}

// ViewerLinks creates and revokes the viewer link of a Session's meeting.
type ViewerLinks struct {
	Session *Session
	// Request sends a request and waits for its reply.
	Request func(context.Context, wire.Request) error
}

// ObtainPath returns the meeting's link relative to /watch/, after creating it if there is none.
// maxVersion is the highest version that the server can serve.
func (v ViewerLinks) ObtainPath(ctx context.Context, maxVersion int) (string, error) {
	s := v.Session
	s.mu.Lock()
	defer s.mu.Unlock()
	held := &s.membership.link
	if err := s.waitForKeys(ctx, func() bool { return !held.creating && (s.inFallback() || s.isMember()) }); err != nil {
		return "", err
	}
	isLive := func() bool {
		return s.isMember() && held.heldID() != "" && findLink(s.membership.current.members) == held.heldID()
	}
	if findLink(s.membership.last.members) == "" {
		if err := v.checkGroup(); err != nil {
			return "", err
		}
		newLink := e2eeformat.NewViewerLinkV2
		if maxVersion < 2 {
			newLink = e2eeformat.NewViewerLink
		}
		held.replace(newLink(s.membership.room)) // an earlier secret may be that of a revoked link
		held.creating = true
		defer func() {
			held.creating = false
			s.wakeWaiters()
		}()
		id := held.heldID()
		err := v.requestUnlocked(ctx, &wire.ViewerLink{Link: id})
		if refusal, ok := errors.AsType[*wire.Error](err); err == nil || ok && refusal.Code == wire.Conflict { // another host's link follows
			err = s.waitForKeys(ctx, func() bool { return isLive() || v.checkGroup() != nil })
		}
		if !isLive() {
			if held.heldID() == id {
				held.replace(nil)
			}
			_ = v.requestUnlocked(ctx, &wire.ViewerLink{Link: id, Revoke: true}) // otherwise it expires
			return "", cmp.Or(v.checkGroup(), err, ErrNoKey)
		}
	}
	if !isLive() {
		return "", ErrNoKey
	}
	return held.link.FormatPath(roomid.FormatReference(s.membership.room)), nil
}

// Revoke returns when the group has entered an epoch without the meeting's link.
func (v ViewerLinks) Revoke(ctx context.Context) error {
	s := v.Session
	s.mu.Lock()
	defer s.mu.Unlock()
	id, held := findLink(s.membership.last.members), &s.membership.link
	if id == "" {
		return nil
	}
	if err := v.requestUnlocked(ctx, &wire.ViewerLink{Link: id, Revoke: true}); err != nil {
		return err
	}
	if held.revoked = append(held.revoked, id); held.heldID() == id {
		held.replace(nil)
	}
	return s.waitForKeys(ctx, func() bool { return findLink(s.membership.last.members) != id })
}

// Inherit takes over the secret of the session that this one replaces. Call it before Start.
func (v ViewerLinks) Inherit(previous *Session) {
	previous.mu.Lock()
	defer previous.mu.Unlock()
	if old := &previous.membership.link; old.heldID() != "" {
		v.Session.membership.link = linkSecret{link: new(*old.link), keepUntil: time.Now().Add(secretLifetime), revoked: old.revoked}
	}
}

func (v ViewerLinks) requestUnlocked(ctx context.Context, r wire.Request) error {
	v.Session.mu.Unlock()
	defer v.Session.mu.Lock()
	return v.Request(ctx, r)
}

func (v ViewerLinks) checkGroup() error {
	s := v.Session
	var reason string
	switch outdated := slices.IndexFunc(s.membership.last.members, lacksViewerSupport); {
	case s.membership.pin == e2eeformat.PinZeroTrust:
		reason = "it is Zero-Trust"
	case s.inFallback():
		reason = "it is not end-to-end encrypted"
	case outdated >= 0:
		reason = "the client of " + s.membership.last.members[outdated].Participant + " is of an earlier release"
	default:
		return nil
	}
	return fmt.Errorf("%w: %s", ErrViewerLinkRefused, reason)
}
