package wire

// Limits of reactions. Those that a message does not carry are its further reactions.
const (
	MaxCarriedReactions = 100  // members whose reactions a message carries
	MaxReactionChanges  = 1000 // of a page
)

// TypeReactions is the event of a change of further reactions.
const TypeReactions = "reactions"

// ReactionChange is the state of one member's further reactions to a message.
type ReactionChange struct {
	Sender  string  `json:"sender"`
	Version int64   `json:"version" doc:"Version of the space at the change."`
	Content *Sealed `json:"content,omitempty" doc:"Absent if the member has removed the reactions."`
}

// ReactionChanges is a page of further reactions, in the order of their last change.
type ReactionChanges struct {
	Changes []ReactionChange `json:"changes" nullable:"false"`
	Version int64            `json:"version" doc:"Pass it as after to list later changes."`
	More    bool             `json:"more"`
}

// ReactionEvent is all that distinguishes a message from its previous version.
type ReactionEvent struct {
	ReactionChange
	Previous int64 `json:"previous"` // version of the message before the change
}
