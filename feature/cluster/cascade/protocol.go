package cascade

import (
	"cmp"

	"github.com/sotto-edge/sotto/sfu"
	"github.com/sotto-edge/sotto/signaling/wire"
)

// The protocols on the cluster's links.
const (
	controlProtocol = "cascade"
	trunkProtocol   = "trunk"
)

// hello opens a control connection from a meeting's owner to an edge.
type hello struct {
	Conference string // ID of the conference on the edge
	Session    sessionID
	Resume     bool // the edge has sent or acknowledged messages of this session
	Existing   bool `json:",omitempty"` // the conference exists, perhaps elsewhere, and must not be created
}

// sessionID identifies one stream between an owner and an edge. An edge accepts no session that is
// older than its current one, which fences a replaced owner.
type sessionID struct{ Epoch, Number uint64 }

func (s sessionID) compare(o sessionID) int {
	return cmp.Or(cmp.Compare(s.Epoch, o.Epoch), cmp.Compare(s.Number, o.Number))
}

// welcome answers hello.
type welcome struct {
	Refusal string `json:",omitempty"`
	Movable bool   `json:",omitempty"` // a standby may continue the conference
	Moves   uint64 `json:",omitempty"` // see relocation
}

// operation is the type of a command.
type operation string

// Operations on the conference.
const (
	opAttach  operation = "attach" // Members: those that the owner expects on the edge; Keep: all others
	opSet     operation = "set"    // Members: a participant on another node
	opRemove  operation = "remove" // Participant: the same
	opInspect operation = "inspect"
	// opQuality is opInspect without tracks and slots.
	opQuality operation = "quality"
	opEnd     operation = "end"
)

// Operations on the endpoint of Participant, named after the methods of signaling.Endpoint.
const (
	opJoin        operation = "join"
	opPublish     operation = "publish"
	opUnpublish   operation = "unpublish"
	opSubscribe   operation = "subscribe"
	opUnsubscribe operation = "unsubscribe"
	opSetViews    operation = "views"
	opSetVideos   operation = "videos"
	opSetCircle   operation = "circle"
	opSetMuted    operation = "muted"
	opAnswer      operation = "answer"
	opRestart     operation = "restart"
	opClose       operation = "close"
)

// command is a message from the owner to an edge.
type command struct {
	Op          operation
	Call        uint64              `json:",omitempty"` // 0: no reply is expected
	Participant sfu.ParticipantID   `json:",omitempty"`
	Members     []sfu.Member        `json:",omitempty"`
	Keep        []sfu.ParticipantID `json:",omitempty"`
	Label       string              `json:",omitempty"`
	Publish     []sfu.Publish       `json:",omitempty"`
	Track       sfu.TrackID         `json:",omitempty"`
	Tracks      []sfu.TrackID       `json:",omitempty"`
	Views       []sfu.View          `json:",omitempty"`
	Number      int                 `json:",omitempty"` // of videos, or of an offer
	Circle      string              `json:",omitempty"`
	Muted       bool                `json:",omitempty"`
	Answer      *sfu.Answer         `json:",omitempty"`

	TransportKey string `json:",omitempty"`
}

// changesMember reports whether an operation can change what other nodes know of a participant.
func (op operation) changesMember() bool {
	switch op {
	case opJoin, opPublish, opUnpublish, opSetCircle, opSetMuted, opAnswer:
		return true
	}
	return false
}

// report is a message from an edge to the owner: a reply, an event, or a participant's new state.
type report struct {
	Call   uint64      `json:",omitempty"`
	Error  *wire.Error `json:",omitempty"`
	Track  sfu.TrackID `json:",omitempty"` // result of opPublish
	Member *sfu.Member `json:",omitempty"`
	Event  *sfu.Event  `json:",omitempty"`

	Endpoints []sfu.EndpointInfo `json:",omitempty"` // result of opInspect
	Transport string             `json:",omitempty"` // of Member, for a new owner; see hashTransportKey
}
