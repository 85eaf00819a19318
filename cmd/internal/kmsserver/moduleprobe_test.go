package kmsserver

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/sotto-edge/sotto/internal/telemetry/dependency"
	"github.com/sotto-edge/sotto/kms/seal"
)

// slowModule answers one request for each value in its channel.
type slowModule struct {
	seal.Keeper
	answers chan error
}

func (m slowModule) Wrap(key, _ []byte) ([]byte, error) { return key, <-m.answers }

func TestHungHardwareModuleIsAFinding(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		set, module := dependency.OpenSet(t.TempDir()), slowModule{answers: make(chan error)}
		trackModule(set, module)
		go set.Run(ctx)
		module.answers <- nil
		<-time.After(20 * time.Minute)
		if got := set.List(ctx); len(got) != 1 || !got[0].Failing || got[0].LastSuccess.IsZero() {
			t.Errorf("while the module hangs: %+v", got)
		}
		close(module.answers)
		<-time.After(2 * time.Minute)
		if got := set.List(ctx); got[0].Failing {
			t.Errorf("after it has answered: %+v", got)
		}
	})
}
