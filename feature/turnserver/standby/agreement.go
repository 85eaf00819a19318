package standby

import (
	"context"
	"encoding/json"
	"os"
	"sync"

	"github.com/sotto-edge/sotto/internal/storage/atomicfile"
	"github.com/sotto-edge/sotto/internal/system/run"
)

// agreement has the last digests that this relay had in common with another. If theirs differ now, it shows
// which one has changed, without comparing clocks.
type agreement struct {
	Credentials string `json:"credentials"`
	Rules       string `json:"rules"`
}

// side selects from this relay and another one.
type side int

const (
	neitherRelay side = iota
	thisRelay
	otherRelay
	bothRelays
)

// findEditor returns whose change has made two digests differ. If they have never agreed, that is both.
func findEditor(agreed, own, theirs string) side {
	switch {
	case own == theirs:
		return neitherRelay
	case theirs == agreed:
		return thisRelay
	case own == agreed:
		return otherRelay
	}
	return bothRelays
}

// agreements keeps an agreement for each other relay, across restarts.
type agreements struct {
	file   string
	saving sync.Mutex // held during a whole update, so that readers never wait for the disk
	byPeer sync.Map
}

func loadAgreements(file string) *agreements {
	var saved map[string]agreement
	text, _ := os.ReadFile(file) // a missing or damaged file means that no agreement is known
	_ = json.Unmarshal(text, &saved)
	a := &agreements{file: file}
	for peer, agreed := range saved {
		a.byPeer.Store(peer, agreed)
	}
	return a
}

func (a *agreements) get(peer string) agreement {
	value, _ := a.byPeer.Load(peer)
	agreed, _ := value.(agreement)
	return agreed
}

func (a *agreements) update(peer string, own, theirs Profile) error {
	a.saving.Lock()
	defer a.saving.Unlock()
	agreed := a.get(peer)
	if own.Credentials == theirs.Credentials {
		agreed.Credentials = own.Credentials
	}
	if own.Rules == theirs.Rules {
		agreed.Rules = own.Rules
	}
	if old, _ := a.byPeer.Swap(peer, agreed); old == agreed || a.file == "" {
		return nil
	}
	all := map[string]any{}
	for name, value := range a.byPeer.Range {
		all[name.(string)] = value
	}
	text, _ := json.Marshal(all) // cannot fail for these types
	return atomicfile.Put(a.file, text, 0o600)
}

// trackAgreement is a task of its own, so that a slow disk delays neither records nor statuses.
func (s *session) trackAgreement(ctx context.Context) error {
	r := s.replicator
	for ; ctx.Err() == nil; run.Sleep(ctx, statusInterval) {
		r.mu.Lock()
		theirs := s.last.Profile
		r.mu.Unlock()
		if err := r.agreements.update(s.peer, r.cfg.Describe(), theirs); err != nil {
			r.cfg.Log.Warn("the settings in common with another relay were not saved", "relay", s.peer, "err", err)
		}
	}
	return ctx.Err()
}
