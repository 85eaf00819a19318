package spaces

import "github.com/sotto-edge/sotto/client/messaging/wire"

// Announce sends an event about the message Event.Sequence to the members that are given that message,
// once the transaction has committed.
func (e Editor) Announce(event wire.Event) error {
	t := e.t
	m, err := ReadMessage(t.Tx, t.space.ID, event.Sequence)
	if err != nil {
		return err
	}
	accounts, err := readAccounts(t.Tx, t.space.ID)
	t.notify(filterRecipients(t.space, accounts, m), event)
	return err
}
