package join

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"

	"github.com/sotto-edge/sotto/internal/format/lazyregexp"
	"github.com/sotto-edge/sotto/internal/format/textfile"
)

const maxInvitationBytes = 16 << 20

var invitationStart = lazyregexp.New(`(?m)^[ \t]*\{`)

// DecodeInvitation reads the JSON that `setup invite` prints into out, and checks it with isComplete. It accepts
// a byte order mark, and skips lines around the invitation, such as a remote shell's greeting. The error never
// quotes the input.
func DecodeInvitation(r io.Reader, kind Kind, out any, isComplete func() bool) error {
	text, err := io.ReadAll(textfile.NewReader(io.LimitReader(r, maxInvitationBytes)))
	if err != nil {
		return fmt.Errorf("read the invitation: %w", err)
	}
	start := invitationStart().FindIndex(text)
	if start == nil {
		return fmt.Errorf("the input has no invitation: check that `%s` succeeds on the other node", kinds[kind].invite)
	}
	var header struct{ Format string }
	decode := func(v any) error { return json.NewDecoder(bytes.NewReader(text[start[0]:])).Decode(v) }
	switch _ = decode(&header); { // a failure leaves the format empty
	case header.Format == (Appliances + Relays - kind).InvitationFormat():
		return errors.New("the invitation is for a cluster of " + kinds[kind].other)
	case header.Format != kind.InvitationFormat() || decode(out) != nil || !isComplete():
		return fmt.Errorf("the input is not a complete invitation of at most %d MiB: pass the output of `%s` unchanged", maxInvitationBytes>>20, kinds[kind].invite)
	}
	return nil
}

// InvitationFormat returns the field "format" of an invitation.
func (k Kind) InvitationFormat() string {
	return [...]string{Appliances: "sotto-invitation-1", Relays: "sotto-relay-invitation-1"}[k]
}
