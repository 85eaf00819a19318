package xmpp

import (
	"fmt"
	"io"
	"log/slog"
	"testing"
	"testing/synctest"
	"time"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/feature/messaging/content"
	kmswire "github.com/sotto-edge/sotto/kms/wire"
)

func TestOnlyOutagesDelayIncomingStanzas(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		store := newConversationStore(content.Env{Log: slog.New(slog.DiscardHandler)}, settings{})
		for failure, want := range map[error]*stanzaError{
			kmswire.Refuse(kmswire.StatusBadRequest, "account_gone"): errNoRecipient,
			kmswire.Refuse(kmswire.StatusForbidden, ""):              errTemporary,
			kmswire.Refuse(kmswire.StatusConflict, "no consent"):     errTemporary,
			kmswire.Refuse(kmswire.StatusTooMany, ""):                errRate,
			wire.Errorf(wire.CodeRateLimited, "daily limit"):         errRate,
			kmswire.Refuse(kmswire.StatusUnavailable, "sealed"):      nil,
			kmswire.Refuse(kmswire.StatusReset, ""):                  nil,
			wire.Errorf(wire.CodeStaleEpoch, "new key"):              nil,
			io.EOF: nil,
		} {
			start := time.Now()
			got := store.retryDelivery(t.Context(), func() error {
				if time.Since(start) < 5*time.Second {
					return fmt.Errorf("deliver: %w", failure)
				}
				return nil
			})
			if waited := time.Since(start); got != want || (waited > 0) != (want == nil) {
				t.Errorf("%v: got %v after %v, want %v", failure, got, waited, want)
			}
		}
	})
}
