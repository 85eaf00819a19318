package ops

import (
	"context"
	"errors"
	"net/http"
	"sync"

	"github.com/sotto-edge/sotto/kms/seal"
)

// Share is one of those that open the root key. Holders bring theirs one after the other, in any order.
type Share struct {
	Share string `json:"share"`
}

// Unsealing says how far it is.
type Unsealing struct {
	Have   int  `json:"have"`
	Need   int  `json:"need"`
	Sealed bool `json:"sealed"`
}

// gathering is the shares that have come.
type gathering struct {
	mu     sync.Mutex
	shares seal.Gathering
}

func (a *api) unseal(ctx context.Context, _ string, s Share) (out Unsealing, err error) {
	a.gathered.mu.Lock()
	defer a.gathered.mu.Unlock()
	state, err := a.cfg.Keyring.State(ctx)
	if err != nil || !state.Sealed {
		return out, err
	}
	share, err := seal.ParseShare(s.Share)
	if err == nil {
		out.Have, out.Need, err = a.gathered.shares.Add(share)
	}
	if err != nil {
		return out, problem{http.StatusBadRequest, err.Error()}
	}
	if out.Sealed = out.Have < out.Need; out.Sealed {
		return out, nil
	}
	keeper, err := a.gathered.shares.Keeper()
	if err == nil {
		err = a.cfg.Keyring.Unseal(ctx, keeper)
	}
	if err == nil {
		a.gathered.shares.Wipe()
		return out, nil
	}
	a.gathered.shares.WipeSet(share) // others may open it yet, such as those of after a re-share
	if errors.Is(err, seal.ErrKeeper) {
		err = problem{http.StatusForbidden, "these shares do not unwrap the root key: enter all shares again, or use another set"}
	}
	return out, err
}
