package issuer

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/sotto-edge/sotto/internal/auth/id"
	"github.com/sotto-edge/sotto/internal/storage/atomicfile"
)

// StatusFileSuffix follows Config.Keep in the name of the stored status list. The file has one
// StatusPage in each line: all records first, and then the changes.
const StatusFileSuffix = "-status"

const (
	lookupTimeout = 5 * time.Second
	// minAppendedRecords is the least number of changes after which the file is rewritten.
	minAppendedRecords = 1000
)

// ErrNoStatus means that the identity service is of a release that publishes no account status.
var ErrNoStatus = errors.New("issuer: the identity service publishes no account status: upgrade it")

var errReplayed = errors.New("issuer: the status document answers another request")

// statusSync downloads the status list and stores it.
type statusSync struct {
	follower    *Follower
	list        *Statuses
	unsupported atomic.Bool  // the issuer has no status list
	started     atomic.Int64 // counts downloads

	busy       chan struct{} // a lock that a context can stop waiting for; it guards the rest
	finished   int64         // the value of started for the last successful download
	appendable int           // records that may be appended before the file is rewritten
}

// newStatusSync loads the stored list. It skips damaged lines, whose records are downloaded again.
func newStatusSync(f *Follower) *statusSync {
	s := &statusSync{follower: f, list: NewStatuses(), busy: make(chan struct{}, 1)}
	s.list.follower = f
	if f.cfg.Keep == "" {
		return s
	}
	text, _ := os.ReadFile(f.cfg.Keep + StatusFileSuffix)
	for line := range bytes.Lines(text) {
		var page StatusPage
		if json.Unmarshal(line, &page) == nil && s.list.isContinuedBy(page) {
			page.More = true
			s.list.Apply(page)
		}
	}
	return s
}

// handleNews downloads the changes that news announces.
func (s *statusSync) handleNews(ctx context.Context, news News) error {
	if len(news.Entries) > 0 {
		s.list.changed.Ring()
	}
	s.unsupported.Store(news.Status == nil)
	last, current := s.list.readPosition()
	if news.Status == nil || current && *news.Status == last {
		return nil
	}
	return s.downloadChanges(ctx, s.follower.poll)
}

// CatchUp returns when the list has every change that the issuer made before the call. Concurrent
// calls share a request. It does nothing if there is no list to follow.
func (s *Statuses) CatchUp(ctx context.Context) error {
	if s.follower == nil || s.follower.status.unsupported.Load() {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, lookupTimeout)
	defer cancel()
	return s.follower.status.downloadChanges(ctx, s.follower.get)
}

// getFunc is Follower.get or Follower.poll.
type getFunc func(ctx context.Context, path string) (string, error)

func (s *statusSync) downloadChanges(ctx context.Context, get getFunc) error {
	before := s.started.Load()
	select {
	case s.busy <- struct{}{}:
		defer func() { <-s.busy }()
	case <-ctx.Done():
		return fmt.Errorf("issuer: wait for the account status: %w", ctx.Err())
	}
	if s.finished > before {
		return nil
	}
	download := s.started.Add(1)
	last, current := s.list.readPosition()
	changes, err := s.fetchChanges(ctx, get, last)
	diverged := err == nil && !s.list.isContinuedBy(changes)
	if diverged {
		s.follower.cfg.Log.Warn("account status differs from the identity service's, reloading it")
		s.appendable = 0
		changes, err = s.fetchChanges(ctx, get, 0)
	}
	if err != nil {
		return err
	}
	if s.finished = download; current && !diverged && changes.Last == last {
		return nil
	}
	s.list.update(changes, diverged)
	if err := s.storeChanges(changes); err != nil {
		s.appendable = 0
		s.follower.cfg.Log.Warn("saving the account status failed", "err", err)
	}
	return nil
}

// fetchChanges returns all records after a number as one page.
func (s *statusSync) fetchChanges(ctx context.Context, get getFunc, after int64) (StatusPage, error) {
	all := StatusPage{After: after, Last: after, More: true}
	for all.More {
		nonce := id.Secret()
		document, err := get(ctx, fmt.Sprintf("%s?after=%d&nonce=%s", StatusPath, all.Last, nonce))
		if err != nil {
			return all, err
		}
		page, err := read[StatusPage](s.follower.verifier.Load(), statusKind, document)
		if err != nil {
			return all, err
		}
		if page.Nonce != nonce || page.After != all.Last {
			return all, errReplayed
		}
		all.Accounts, all.Devices = append(all.Accounts, page.Accounts...), append(all.Devices, page.Devices...)
		all.Last, all.More, all.Checksum = page.Last, page.More, page.Checksum
	}
	return all, nil
}

// storeChanges appends a page to the file, or compacts the list and rewrites the file.
func (s *statusSync) storeChanges(page StatusPage) error {
	cfg := s.follower.cfg
	s.appendable -= 1 + len(page.Accounts) + len(page.Devices)
	rewrite := s.appendable < 0
	if rewrite {
		page = s.list.compactRecords(cfg.Now())
		s.appendable = max(minAppendedRecords, (len(page.Accounts)+len(page.Devices))/4)
	}
	if cfg.Keep == "" {
		return nil
	}
	line, err := json.Marshal(page)
	if err != nil {
		return err
	}
	if line = append(line, '\n'); rewrite {
		return atomicfile.Put(cfg.Keep+StatusFileSuffix, line, 0o600)
	}
	file, err := os.OpenFile(cfg.Keep+StatusFileSuffix, os.O_WRONLY|os.O_APPEND, 0)
	if err != nil {
		return err
	}
	_, err = file.Write(line)
	return errors.Join(err, file.Close())
}

// LookUp asks the issuer for the present status of accounts. The result has an entry for every ID.
func (s *Statuses) LookUp(ctx context.Context, ids ...string) (map[string]AccountStatus, error) {
	return s.lookUp(ctx, ids, "")
}

// LookUpGroups is LookUp with AccountStatus.Groups, which only the appliance gets, and not from version 1.2.0.
func (s *Statuses) LookUpGroups(ctx context.Context, ids ...string) (map[string]AccountStatus, error) {
	return s.lookUp(ctx, ids, "&groups=true")
}

func (s *Statuses) lookUp(ctx context.Context, ids []string, options string) (map[string]AccountStatus, error) {
	if s.follower == nil || s.follower.status.unsupported.Load() {
		return nil, ErrNoStatus
	}
	found := make(map[string]AccountStatus, len(ids))
	var wellFormed []string
	for _, account := range ids {
		if _, repeated := found[account]; !repeated && IsAccountID(account) {
			wellFormed = append(wellFormed, account)
		}
		found[account] = AccountStatus{ID: account, State: AccountUnknown}
	}
	for batch := range slices.Chunk(wellFormed, MaxLookupIDs) {
		accounts, err := s.fetchAccounts(ctx, batch, options)
		if err != nil {
			return nil, err
		}
		for _, a := range accounts {
			found[a.ID] = a
		}
	}
	return found, nil
}

func (s *Statuses) fetchAccounts(ctx context.Context, ids []string, options string) ([]AccountStatus, error) {
	ctx, cancel := context.WithTimeout(ctx, lookupTimeout)
	defer cancel()
	nonce := id.Secret()
	document, err := s.follower.get(ctx, LookupPath+"?ids="+strings.Join(ids, ",")+"&nonce="+nonce+options)
	if err != nil {
		return nil, err
	}
	answer, err := read[Lookup](s.follower.verifier.Load(), lookupKind, document)
	if err != nil {
		return nil, err
	}
	if answer.Nonce != nonce || !slices.EqualFunc(answer.Accounts, ids, func(a AccountStatus, id string) bool { return a.ID == id }) {
		return nil, errReplayed
	}
	return answer.Accounts, nil
}
