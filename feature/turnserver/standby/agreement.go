package standby

import (
	"context"
	"encoding/json"
	"os"
	"reflect"
	"slices"
	"sync"

	"github.com/sotto-edge/sotto/internal/storage/atomicfile"
	"github.com/sotto-edge/sotto/internal/system/run"
)

// maxEarlier is how many replaced digests an agreement keeps of each kind. A rotation replaces two.
const maxEarlier = 8

// agreement has the digests that this relay has had in common with another. If theirs differ now, it shows
// which one has changed, without comparing clocks.
type agreement struct {
	Credentials history `json:"credentials"`
	Rules       history `json:"rules"`
	// Members is the Profile.CredentialMembers that belongs to Credentials.Last.
	Members []string `json:"members,omitempty"`
}

// history has the agreed digests of one kind.
type history struct {
	Last    string   `json:"last"`
	Earlier []string `json:"earlier,omitempty"` // the oldest first, and without Last
}

// advance returns the history after an agreement on a digest.
func (h history) advance(digest string) history {
	if digest == h.Last {
		return h
	}
	earlier := slices.DeleteFunc(append(slices.Clone(h.Earlier), h.Last), func(d string) bool { return d == digest || d == "" })
	return history{digest, earlier[max(len(earlier)-maxEarlier, 0):]}
}

// isEarlier reports whether the relays had a digest in common, and have both replaced it.
func (h history) isEarlier(digest string) bool { return slices.Contains(h.Earlier, digest) }

// isExtendedBy reports whether a profile has every realm, secret and user of the last agreed credentials.
func (a agreement) isExtendedBy(p Profile) bool {
	return len(a.Members) > 0 && !slices.ContainsFunc(a.Members, func(member string) bool {
		_, found := slices.BinarySearch(p.CredentialMembers, member)
		return !found
	})
}

// side selects from this relay and another one.
type side int

const (
	neitherRelay side = iota
	thisRelay
	otherRelay
	bothRelays
)

// findEditor returns which relay has the newer settings, or bothRelays if that is unknown. A return to earlier
// settings may be a restored file or a deliberate change, so it leaves that unknown.
func findEditor(agreed history, own, theirs string) side {
	switch {
	case own == theirs:
		return neitherRelay
	case theirs == agreed.Last && !agreed.isEarlier(own):
		return thisRelay
	case own == agreed.Last && !agreed.isEarlier(theirs):
		return otherRelay
	}
	return bothRelays
}

// agreements keeps an agreement for each other relay, across restarts.
type agreements struct {
	file   string
	byPeer sync.Map

	saving    sync.Mutex // held during a whole update, so that readers never wait for the disk
	isUnsaved bool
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

// update notes what two profiles have in common. If that cannot be saved, it returns the error once, and each
// later call tries again.
func (a *agreements) update(peer string, own, theirs Profile) error {
	a.saving.Lock()
	defer a.saving.Unlock()
	agreed := a.get(peer)
	if own.Credentials == theirs.Credentials {
		agreed.Credentials, agreed.Members = agreed.Credentials.advance(own.Credentials), own.CredentialMembers
	}
	if own.Rules == theirs.Rules {
		agreed.Rules = agreed.Rules.advance(own.Rules)
	}
	if old, _ := a.byPeer.Swap(peer, agreed); reflect.DeepEqual(old, agreed) && !a.isUnsaved || a.file == "" {
		return nil
	}
	all := map[string]any{}
	for name, value := range a.byPeer.Range {
		all[name.(string)] = value
	}
	text, _ := json.Marshal(all) // cannot fail for these types
	isRetry, err := a.isUnsaved, atomicfile.Put(a.file, text, 0o600)
	if a.isUnsaved = err != nil; isRetry {
		return nil
	}
	return err
}

// trackAgreement is a task of its own, so that a slow disk delays neither records nor statuses.
func (s *session) trackAgreement(ctx context.Context) error {
	r := s.replicator
	for ; ctx.Err() == nil; run.Sleep(ctx, statusInterval) {
		r.mu.Lock()
		theirs := s.last.Profile
		r.mu.Unlock()
		if err := r.agreements.update(s.peer, r.cfg.Describe(), theirs); err != nil {
			r.cfg.Log.Warn("the settings in common with another relay are not saved yet", "relay", s.peer, "err", err)
		}
	}
	return ctx.Err()
}
