package spaces

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"
	"time"

	"github.com/sotto-edge/sotto/bench/internal/proc"
	"github.com/sotto-edge/sotto/bench/internal/quantile"
	"github.com/sotto-edge/sotto/client/messaging"
	"github.com/sotto-edge/sotto/test/lab/must"
)

const (
	senders         = 64
	vocabulary      = 30_000
	wordsPerMessage = 8
	// longHistory is how many times as many messages the first space gets as each other one.
	longHistory = 10
	marker      = "lastmessage"
)

// composeText returns the words of message i, which follow Zipf's law.
func composeText(i int) []string {
	ranks := rand.NewZipf(rand.New(rand.NewPCG(1, uint64(i))), 1.1, 2, vocabulary)
	words := make([]string, wordsPerMessage)
	for j := range words {
		words[j] = fmt.Sprint("w", ranks.Uint64())
	}
	return words
}

// measureSends fills the first user's spaces as fast as the server acknowledges.
func (r *run) measureSends(ctx context.Context) ([]*messaging.Space, error) {
	spaces := make([]*messaging.Space, r.Spaces)
	if err := forEach(ctx, r.Spaces, 4, func(ctx context.Context, i int) (err error) {
		spaces[i], err = r.users[0].CreateGroup(ctx, messaging.Group{Title: "history", Members: []string{r.users[1].Account()}})
		return err
	}); err != nil {
		return nil, err
	}
	before, err := proc.Of(r.lab.PID())
	if err != nil {
		return nil, err
	}
	start := time.Now()
	if err := forEach(ctx, r.Messages, senders, func(ctx context.Context, i int) error {
		space := spaces[max(0, i%(r.Spaces+longHistory-1)-(longHistory-1))]
		_, err := space.Send(ctx, messaging.Draft{Text: strings.Join(composeText(i), " ")})
		return err
	}); err != nil {
		return nil, err
	}
	r.result.MessagesPerSecond = float64(r.Messages) / time.Since(start).Seconds()
	after, err := proc.Of(r.lab.PID())
	r.result.CPUPerMessage = (after.CPU() - before.CPU()).Nanoseconds() / int64(r.Messages)
	return spaces, err
}

// measureOpening alternately fetches and decrypts the last page of two spaces.
func (r *run) measureOpening(ctx context.Context, long, short *messaging.Space) error {
	page := messaging.Page{Limit: max(1, min(50, r.Messages/(r.Spaces+longHistory-1)))} // both spaces fill it
	var times [2]quantile.Samples
	for i := range 2 * r.Queries {
		start := time.Now()
		if _, _, err := []*messaging.Space{long, short}[i%2].History(ctx, page); err != nil {
			return err
		}
		times[i%2] = append(times[i%2], time.Since(start).Seconds())
	}
	r.result.OpenP50 = times[0].Sorted().At(0.5)
	r.result.OpenRatio = r.result.OpenP50 / times[1].Sorted().At(0.5)
	return nil
}

// measureSearch enables search, waits for the index, and searches all spaces for two words of a
// random message at a time.
func (r *run) measureSearch(ctx context.Context, spaces []*messaging.Space) error {
	user := r.users[0]
	if err := forEach(ctx, len(spaces), 4, func(ctx context.Context, i int) error {
		_, err := spaces[i].Send(ctx, messaging.Draft{Text: marker})
		return err
	}); err != nil {
		return err
	}
	start := time.Now()
	indexCtx, cancel := context.WithTimeout(ctx, 2*time.Minute+time.Duration(r.Messages)*10*time.Millisecond)
	defer cancel()
	if err := r.lab.EnableService(indexCtx, "search"); err != nil {
		return err
	}
	for _, space := range spaces {
		if err := must.Poll(indexCtx, func() error {
			found, err := user.Search(indexCtx, messaging.Query{Text: marker, Space: space.ID()})
			if err == nil && len(found.Hits) == 0 {
				<-time.After(200 * time.Millisecond) // leave the cores to the indexer
				err = errors.New("the index is incomplete")
			}
			return err
		}); err != nil {
			return err
		}
	}
	r.result.IndexedPerSecond = float64(r.Messages) / time.Since(start).Seconds()

	for range r.Queries {
		text := strings.Join(composeText(rand.N(r.Messages))[:2], " ")
		start := time.Now()
		found, err := user.Search(ctx, messaging.Query{Text: text})
		if err != nil {
			return err
		}
		if r.result.searches = append(r.result.searches, time.Since(start).Seconds()); found.Incomplete {
			r.result.IncompleteSearches++
		} else if len(found.Hits) == 0 {
			return fmt.Errorf("the search for %q finds nothing", text)
		}
	}
	sorted := r.result.searches.Sorted()
	r.result.SearchP50, r.result.SearchP99 = sorted.At(0.5), sorted.At(0.99)
	return nil
}
