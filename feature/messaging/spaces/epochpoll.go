package spaces

import (
	"context"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"golang.org/x/sync/singleflight"

	"github.com/sotto-edge/sotto/internal/storage/store"
)

const (
	maxEpochAge   = 250 * time.Millisecond
	epochsPerRead = 100
	// pollLifetime is how long a space is read after the last request for it.
	pollLifetime = 5 * time.Second
)

var listEpochs = Domain.Query(`SELECT id, epoch FROM msg_space WHERE id IN (?` + strings.Repeat(`, ?`, epochsPerRead-1) + `)`)

// EpochPoll reads the epochs of all spaces that are polled on a node together. It is safe for concurrent use.
type EpochPoll struct {
	database Database
	reads    singleflight.Group

	mu      sync.Mutex
	askedAt map[string]time.Time // by space
	epochs  map[string]int64
	readAt  time.Time
}

// NewEpochPoll returns a poll that reads only when it is asked.
func NewEpochPoll(database Database) *EpochPoll {
	return &EpochPoll{database: database, askedAt: map[string]time.Time{}}
}

// HasEpoch reports whether a space had an epoch at most a quarter of a second ago. If that is not known,
// as may be the case at the first call or in an outage, it reports false.
func (p *EpochPoll) HasEpoch(ctx context.Context, space string, epoch int64) bool {
	p.mu.Lock()
	p.askedAt[space] = time.Now()
	epochs, age := p.epochs, time.Since(p.readAt)
	p.mu.Unlock()
	if age >= maxEpochAge {
		read, err, _ := p.reads.Do("", func() (any, error) { return p.readEpochs(ctx) })
		if err != nil {
			return false
		}
		epochs = read.(map[string]int64)
	}
	current, found := epochs[space]
	return found && current == epoch
}

func (p *EpochPoll) readEpochs(ctx context.Context) (epochs map[string]int64, err error) {
	began := time.Now()
	p.mu.Lock()
	maps.DeleteFunc(p.askedAt, func(_ string, at time.Time) bool { return began.Sub(at) > pollLifetime })
	ids := slices.Collect(maps.Keys(p.askedAt))
	p.mu.Unlock()
	if err := p.database.Poll(ctx, func(tx *store.Tx) error {
		epochs = map[string]int64{}
		for chunk := range slices.Chunk(ids, epochsPerRead) {
			args := slices.Repeat([]any{""}, epochsPerRead)
			for i, id := range chunk {
				args[i] = id
			}
			if _, err := store.All(tx, listEpochs, args, func(row store.Row) (id string, err error) {
				var epoch int64
				err = row.Scan(&id, &epoch)
				epochs[id] = epoch
				return id, err
			}); err != nil {
				return err
			}
		}
		return nil
	}); err != nil {
		return nil, err
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.epochs, p.readAt = epochs, began
	return epochs, nil
}
