package clienttest

import (
	"context"
	"errors"
	"sync/atomic"
	"testing"

	"github.com/sotto-edge/sotto/client"
	"github.com/sotto-edge/sotto/signaling"
	"github.com/sotto-edge/sotto/signaling/wire"
)

func TestRejoinFetchesAnotherToken(t *testing.T) {
	t.Parallel()
	m := newMeeting(t)
	var calls atomic.Int64
	bot := m.join("Bot", func(cfg *client.Config) {
		cfg.Room, cfg.Rejoin, cfg.Data = "", true, true
		cfg.FetchToken = func(ctx context.Context) (string, error) {
			if calls.Add(1) == 2 {
				return "", errors.New("the back end is restarting")
			}
			reply, err := m.svc.JoinToken(ctx, signaling.Caller{}, m.Room, wire.TokenRequest{})
			return reply.Token, err
		}
	})
	bot.hooks.InjectEvent(&wire.DataClosed{Reason: wire.DataMoved})
	if event[*client.Rejoined](bot, nil); calls.Load() != 3 {
		t.Errorf("%d calls, want 3", calls.Load())
	}
}
