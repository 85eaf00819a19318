package group

import (
	"encoding/base64"
	"encoding/binary"
	"maps"
	"slices"
	"time"

	"github.com/sotto-edge/sotto/internal/format/plain"
	"github.com/sotto-edge/sotto/signaling/wire"
)

const (
	// viewerLead is the least time between the release of a wrapped key and the senders' switch to it.
	viewerLead = 300 * time.Millisecond
	// MaxViewerKeys is the number of wrapped keys that are kept: the senders' epoch and the next one.
	MaxViewerKeys = 2
	// maxRewrapDemerits keeps a member whose commits fail from being asked without end.
	maxRewrapDemerits = 5
)

// ViewerLink is the state of a meeting's encrypted viewer link
// (docs/reference/e2ee-protocol.md#viewer-links). The committers add and remove its leaf.
type ViewerLink struct {
	group     *Group
	id        string // empty: the meeting has no link
	leaf      string // the link that has a leaf in the current epoch
	keys      []ViewerKey
	holdUntil time.Time // of the senders' switch; zero once it has passed
}

// ViewerKey is the wrapped key of one epoch.
type ViewerKey struct {
	Epoch   int64
	Wrapped string
}

// isKeyOfEpoch checks the header of a wrapped key. Viewers skip all epochs up to the one that it names.
func isKeyOfEpoch(wrapped string, epoch int64) bool {
	key, err := base64.RawURLEncoding.DecodeString(wrapped)
	return err == nil && len(key) >= 4 && int64(binary.BigEndian.Uint32(key)) == epoch
}

// ID returns the ID of the meeting's link, or "".
func (l *ViewerLink) ID() string { return l.id }

// Keys returns the wrapped keys that viewers need, the oldest first. The slice is never modified.
func (l *ViewerLink) Keys() []ViewerKey {
	if len(l.keys) > 1 && l.group.SendersReached(l.keys[1].Epoch) {
		return l.keys[1:]
	}
	return l.keys
}

// IsLive reports whether the link has a leaf in a group that has members.
func (l *ViewerLink) IsLive() bool { return l.id != "" && l.leaf == l.id && l.group.hasLeaves() }

// IsOrphaned reports whether the meeting has a link whose secret no participant has.
func (l *ViewerLink) IsOrphaned() bool {
	return l.id != "" && !slices.ContainsFunc(l.group.members, func(m *member) bool { return m.holdsLink })
}

// CheckCreate returns the reason why a participant cannot create a link, if there is one.
func (l *ViewerLink) CheckCreate(creator string) *wire.Error {
	g := l.group
	switch m := g.find(creator); {
	case RefusesConnectors(g):
		return &wire.Error{Code: wire.Forbidden, Message: "a Zero-Trust meeting cannot have a viewer link"}
	case len(g.listCauses()) > 0 || g.reserved.Level == wire.EncryptionOff || m == nil || m.isConnector():
		return &wire.Error{Code: wire.Conflict, Message: "the meeting is not end-to-end encrypted"}
	case l.id != "":
		return &wire.Error{Code: wire.Conflict, Message: "the meeting already has a viewer link", Hint: "revoke it first"}
	}
	return nil
}

// Create orders the commit that adds a link's leaf. CheckCreate has succeeded.
func (l *ViewerLink) Create(id, creator string, now time.Time) {
	l.id = id
	l.NoteHolder(creator, id)
	l.group.Advance(now)
}

// Revoke orders the commit that removes the link's leaf.
func (l *ViewerLink) Revoke(now time.Time) {
	l.Forget()
	l.group.Advance(now)
}

// Forget is Revoke for a caller that advances the group later.
func (l *ViewerLink) Forget() {
	l.id, l.keys = "", nil
	l.setHolders(false)
}

// NoteHolder records the link, if any, whose secret a participant has.
func (l *ViewerLink) NoteHolder(participant, id string) {
	if m := l.group.find(participant); m != nil && !m.isConnector() {
		m.holdsLink = id != "" && id == l.id
	}
}

// NoteVersion2 records that a participant can wrap keys for a link of version 2.
func (l *ViewerLink) NoteVersion2(participant string) {
	if m := l.group.find(participant); m != nil {
		m.wrapsV2 = true
	}
}

// findRewrapper returns the member that is to replace a key which viewers may be unable to open, or nil.
func (l *ViewerLink) findRewrapper() *member {
	if l.leaf == "" {
		return nil
	}
	if last := l.group.find(l.group.commits.committer); last == nil || last.wrapsV2 {
		return nil
	}
	for _, m := range l.group.members {
		if m.wrapsV2 && m.holdsLink && m.hasLeaf && m.responsive() && m.demerits <= maxRewrapDemerits {
			return m
		}
	}
	return nil
}

func (l *ViewerLink) setHolders(holds bool) {
	for _, m := range l.group.members {
		if m.hasLeaf || !holds {
			m.holdsLink = holds && !m.isConnector()
		}
	}
}

// needsCommit reports whether a leaf is to be removed, or a member can add one or replace its key.
func (l *ViewerLink) needsCommit() bool {
	return l.findRewrapper() != nil || l.leaf != l.id && (l.leaf != "" ||
		slices.ContainsFunc(l.group.members, func(m *member) bool { return m.holdsLink && m.hasLeaf && m.responsive() }))
}

// noteCommit follows an accepted commit, after the members' leaves have.
func (l *ViewerLink) noteCommit(committer *member, t task, now time.Time) {
	before := l.leaf
	if l.leaf = t.Link; t.viewerKey == "" {
		l.leaf = ""
	}
	switch {
	case l.id == "" || t.Link != l.id:
	case l.leaf == l.id:
		l.keys = append(slices.Clone(l.keys[max(0, len(l.keys)+1-MaxViewerKeys):]), ViewerKey{t.Epoch, t.viewerKey})
		l.holdUntil = now.Add(viewerLead)
		l.setHolders(true)
	case before == l.id && !t.Create: // the members erase the secret of a link that a commit removes
		l.setHolders(false)
	default:
		committer.holdsLink = false
	}
}

// holdsSwitch reports whether the senders must still wait for the viewers to fetch the new key.
func (l *ViewerLink) holdsSwitch(now time.Time) bool {
	if !now.Before(l.holdUntil) {
		l.holdUntil = time.Time{}
	}
	return !l.holdUntil.IsZero()
}

// Code writes the link to a checkpoint, or reads it after the group. It leaves out the wrapped
// keys themselves, which are too large for one value: wrapped returns or stores the i-th of them.
func (l *ViewerLink) Code(c *plain.Coder, wrapped func(i int, key *string)) {
	g := l.group
	plain.Text(c, &l.id)
	plain.Text(c, &l.leaf)
	plain.List(c, &l.keys, func(c *plain.Coder, k *ViewerKey) { plain.Int(c, &k.Epoch) })
	for i := range l.keys {
		wrapped(i, &l.keys[i].Wrapped)
	}
	holders := g.selectIDs(func(m *member) bool { return m.holdsLink })
	plain.List(c, &holders, plain.Text[string])
	var tasks [][2]string // committer and link
	for _, committer := range slices.Sorted(maps.Keys(g.commits.tasks)) {
		tasks = append(tasks, [2]string{committer, g.commits.tasks[committer].Link})
	}
	plain.List(c, &tasks, func(c *plain.Coder, t *[2]string) {
		plain.Text(c, &t[0])
		plain.Text(c, &t[1])
	})
	if !c.Reading() {
		return
	}
	for _, id := range holders {
		l.NoteHolder(id, l.id)
	}
	for _, pair := range tasks {
		if t, ok := g.commits.tasks[pair[0]]; ok {
			t.Link = pair[1]
			g.commits.tasks[pair[0]] = t
		}
	}
}

// IsUsed reports whether there is any state to put into a checkpoint.
func (l *ViewerLink) IsUsed() bool { return l.id != "" || l.leaf != "" }
