package client

import (
	"context"

	"github.com/sotto-edge/sotto/signaling/wire"
)

// Chat sends a chat message to all participants. The sender also receives it as an event, with the
// returned ID.
func (c *Client) Chat(ctx context.Context, text string) (wire.ChatOK, error) {
	ok, err := request[*wire.ChatOK](ctx, c, &wire.Chat{Text: text})
	if err != nil {
		return wire.ChatOK{}, err
	}
	return *ok, nil
}

// EditLine replaces the text of one of the client's own chat messages.
func (c *Client) EditLine(ctx context.Context, line, text string) error {
	_, err := request[*wire.ChatEditOK](ctx, c, &wire.ChatEdit{Line: line, Text: text})
	return err
}

// DeleteLine deletes one of the client's own chat messages. A host may delete any message.
func (c *Client) DeleteLine(ctx context.Context, line string) error {
	_, err := request[*wire.ChatDeleteOK](ctx, c, &wire.ChatDelete{Line: line})
	return err
}

// History returns the chat messages that the server retains, oldest first.
func (c *Client) History(ctx context.Context) ([]wire.ChatLine, error) {
	ok, err := request[*wire.HistoryOK](ctx, c, &wire.History{})
	if err != nil {
		return nil, err
	}
	return ok.Lines, nil
}

// RaiseHand raises or lowers the participant's hand.
func (c *Client) RaiseHand(ctx context.Context, raised bool) error {
	_, err := request[*wire.HandOK](ctx, c, &wire.Hand{Raised: raised})
	return err
}

// React sends an emoji reaction to all participants.
func (c *Client) React(ctx context.Context, emoji string) error {
	_, err := request[*wire.ReactOK](ctx, c, &wire.React{Emoji: emoji})
	return err
}

// Rename changes the participant's display name.
func (c *Client) Rename(ctx context.Context, name string) error {
	_, err := request[*wire.RenameOK](ctx, c, &wire.Rename{Name: name})
	return err
}

// Caption publishes a caption. It requires the captioner role, which the client gets from
// Config.HostToken with Config.Role, or from a host.
func (c *Client) Caption(ctx context.Context, line wire.Caption) error {
	_, err := request[*wire.CaptionOK](ctx, c, &line)
	return err
}

// Captions subscribes to captions in a language, delivered as *wire.CaptionLine events. An empty
// language unsubscribes, and "*" selects all. The roster lists the available languages.
func (c *Client) Captions(ctx context.Context, language string) error {
	_, err := request[*wire.CaptionsOK](ctx, c, &wire.Captions{Language: language})
	return err
}

// Breakouts returns the open breakout rooms and the ID of the one that the client is in. The main
// room's ID is "".
func (c *Client) Breakouts() (rooms wire.BreakoutState, in string) {
	return c.session().room.breakouts()
}

// GoTo moves the client to a breakout room, or to the main room if room is "". The connection and
// the local tracks are kept, and a *wire.Moved event lists the room's participants. Participants
// other than hosts may move only between their assigned room and the main room.
func (c *Client) GoTo(ctx context.Context, room string) error { return c.Move(ctx, "", room) }

// Move moves another participant as GoTo does. It requires the host role.
func (c *Client) Move(ctx context.Context, participant, room string) error {
	_, err := request[*wire.BreakoutMoveOK](ctx, c, &wire.BreakoutMove{Participant: participant, Room: room})
	return err
}
