package group

import (
	"slices"
	"strings"
	"time"

	"github.com/sotto-edge/sotto/signaling/wire"
)

// OfferKeyPackage stores the KeyPackage of a participant that is not in the group.
func (g *Group) OfferKeyPackage(id, keyPackage string, now time.Time) *wire.Error {
	m, err := g.sender(id)
	switch {
	case err != nil:
		return err
	case keyPackage == "" || !IsBase64URL(keyPackage):
		return &wire.Error{Code: wire.BadRequest, Message: "field keyPackage: want base64url"}
	case m.hasLeaf || m.keyPackage != "":
		return &wire.Error{Code: wire.Conflict, Message: "the client is a member or has sent a KeyPackage already"}
	}
	if s := &g.commits; !m.isConnector() && !s.orderedAt.IsZero() && !s.blocksJoiner() && now.Sub(s.orderedAt) >= stallTimeout {
		s.orderedAt = now // the wait for a late commit does not count toward a restart
	}
	g.commits.cancelEmptyTasks()
	m.keyPackage, m.refusals = keyPackage, 0
	g.Advance(now)
	return nil
}

// Commit takes a part of the answer to a task. The first complete answer for an epoch is accepted.
func (g *Group) Commit(id string, r *wire.E2EECommit, now time.Time) *wire.Error {
	m, err := g.sender(id)
	if err != nil {
		return err
	}
	t, ok := g.commits.tasks[id]
	if !ok || t.Task != r.Task || t.Task == voidTask {
		return &wire.Error{Code: wire.Conflict, Message: "the task is not outstanding: another commit may have been accepted"}
	}
	t.commit, t.welcome, t.chatKeys = t.commit+r.Commit, t.welcome+r.Welcome, t.chatKeys+r.ChatKeys
	t.viewerKey, t.linkSecret = r.ViewerKey, r.LinkSecret
	adds := slices.ContainsFunc(t.Add, func(a wire.E2EEAdd) bool { return !slices.Contains(r.Refused, a.Participant) })
	if err := g.commits.checkSize(m, t, now); err != nil {
		g.Advance(now)
		return err
	}
	switch {
	case !IsBase64URL(r.Commit) || !IsBase64URL(r.Welcome) || !IsBase64URL(r.ChatKeys):
		return &wire.Error{Code: wire.BadRequest, Message: "fields commit, welcome and chatKeys: want base64url"}
	case !IsBase64URL(r.ViewerKey) || !IsBase64URL(r.LinkSecret):
		return &wire.Error{Code: wire.BadRequest, Message: "fields viewerKey and linkSecret: want base64url"}
	case r.ViewerKey != "" && !isKeyOfEpoch(r.ViewerKey, t.Epoch):
		return &wire.Error{Code: wire.BadRequest, Message: "field viewerKey: want a key of the task's epoch"}
	case r.More:
		g.commits.tasks[id] = t
		return nil
	case t.commit == "":
		return &wire.Error{Code: wire.BadRequest, Message: "field commit is missing"}
	case adds && t.welcome == "":
		return &wire.Error{Code: wire.BadRequest, Message: "field welcome is missing"}
	}
	g.commits.acceptCommit(m, t, r.Refused, r.Deferred, now)
	g.Advance(now)
	return nil
}

// Reset takes a member's report that it cannot process the commit or Welcome of an epoch. Its leaf
// is replaced; if most receivers of the current epoch report it, the group is restarted.
func (g *Group) Reset(id string, epoch int64, now time.Time) *wire.Error {
	m, err := g.sender(id)
	if err != nil || !m.hasLeaf {
		return err // without a leaf, it has been sent e2eeReset already
	}
	g.out.Count(ResetReported)
	s := &g.commits
	m.backOff(now)
	if epoch == s.epoch && id != s.committer {
		s.rejections++
		// The node cannot tell which of the two is at fault, so others commit before either.
		m.demerits++
		if committer := g.find(s.committer); committer != nil && s.rejections == 1 {
			committer.demerits++
		}
	}
	if 2*s.rejections > s.receivers {
		s.restart(wire.ResetRestart, now)
	} else {
		s.dropLeaf(m)
		g.out.Send(&wire.E2EEExcluded{Reason: wire.ResetRequested}, id)
	}
	g.Advance(now)
	return nil
}

// IsBase64URL reports whether a string has only characters of unpadded base64url. Others could
// grow sixfold as JSON escapes and overflow the receivers' queues.
func IsBase64URL(s string) bool {
	return !strings.ContainsFunc(s, func(c rune) bool {
		return (c < 'a' || c > 'z') && (c < 'A' || c > 'Z') && (c < '0' || c > '9') && c != '-' && c != '_'
	})
}
