package searches

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"math/rand/v2"
	"os"
	"path/filepath"
	"time"

	"github.com/sotto-edge/sotto/bench/internal/proc"
	"github.com/sotto-edge/sotto/bench/internal/runner"
	"github.com/sotto-edge/sotto/client/messaging"
	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/test/lab/messaginglab"
)

const (
	// serverConfig lifts the limits on one account and one address, which all load comes from.
	serverConfig = "max_connections_per_source = 0\n[messaging]\nwrites_per_second = 100000\n"
	// markerFile describes the messages of a data directory that can be reused.
	markerFile = "search-benchmark"
)

// run is one server with its user.
type run struct {
	*Command
	lab      *messaginglab.Lab
	progress func(string, ...any)
	result   *result
}

func (c *Command) describeCorpus() string {
	return fmt.Sprintf("%d messages in %d spaces\n", c.Messages, c.Spaces)
}

// checkDataDir reports whether the directory has the messages. It refuses one with other contents.
func (c *Command) checkDataDir() (loaded bool, _ error) {
	if entries, err := os.ReadDir(c.Data); errors.Is(err, fs.ErrNotExist) || err == nil && len(entries) == 0 {
		return false, nil
	}
	if marker, _ := os.ReadFile(filepath.Join(c.Data, markerFile)); string(marker) != c.describeCorpus() {
		return false, fmt.Errorf("%s must be empty, or from a run with the same --messages and --spaces", c.Data)
	}
	return true, nil
}

func measure(ctx context.Context, c *Command, progress func(string, ...any)) (_ *result, err error) {
	loaded, err := c.checkDataDir()
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, 5*time.Minute+time.Duration(c.Messages)*5*time.Millisecond+time.Duration(c.Queries)*10*time.Second)
	defer cancel()
	lab, err := messaginglab.LaunchIn(ctx, c.Data, c.Server, serverConfig)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, lab.Close()) }()
	r := &run{c, lab, progress, &result{Machine: proc.Here(), Messages: c.Messages, Spaces: c.Spaces}}
	if !loaded {
		if err := r.prepareData(ctx); err != nil {
			return nil, err
		}
	}
	if err := r.awaitIndex(ctx); err != nil { // an earlier run may have been interrupted
		return nil, err
	}
	if err := r.measureQueries(ctx); err != nil { // first, because the service is already preloading
		return nil, err
	}
	r.result.IndexBytes, err = measureIndexSize(ctx, lab.DataDir)
	return r.result, err
}

// prepareData ends with a restart, so that every run measures a service that has loaded its index.
func (r *run) prepareData(ctx context.Context) error {
	r.progress("creating the spaces")
	spaces, err := createSpaces(ctx, r.lab.Admin, r.Spaces)
	if err = errors.Join(err, r.lab.Stop()); err != nil {
		return err
	}
	r.progress("loading the messages")
	if err := loadMessages(ctx, r.lab.DataDir, r.lab.Admin.Account(), spaces, r.Messages); err != nil {
		return err
	}
	if err := r.lab.Restart(ctx); err != nil {
		return err
	}
	r.progress("indexing")
	start := time.Now()
	if err := r.lab.ApproveService(ctx, wire.SearchService); err != nil {
		return err
	}
	if err := errors.Join(os.WriteFile(filepath.Join(r.lab.DataDir, markerFile), []byte(r.describeCorpus()), 0o600), r.awaitIndex(ctx)); err != nil {
		return err
	}
	r.result.IndexedPerSecond = float64(r.Messages) / time.Since(start).Seconds()
	return errors.Join(r.lab.Stop(), r.lab.Restart(ctx))
}

// awaitIndex polls with an empty query, which loads no block.
func (r *run) awaitIndex(ctx context.Context) error {
	err := r.lab.AwaitService(ctx, wire.SearchService, true)
	for ; err == nil; err = runner.Sleep(ctx, time.Second) {
		if found, err := r.lab.Admin.Search(ctx, messaging.Query{}); err != nil || !found.Indexing {
			return err
		}
	}
	return err
}

func (r *run) measureQueries(ctx context.Context) (err error) {
	r.progress("measuring queries")
	topic, _, _ := composeJapanese(0)
	if r.result.FirstQuery, err = r.timeFirstQuery(ctx, composeHash(0)+" "+topic); err != nil { // needs every block and the dictionary
		return err
	}
	all := latency{Kind: "all"}
	for _, kind := range listQueryKinds() {
		times := latency{Kind: kind.name}
		for range r.Queries {
			seconds, err := r.timeQuery(ctx, kind.compose(rand.N(r.Messages)))
			if err != nil {
				return err
			}
			times.samples, all.samples = append(times.samples, seconds), append(all.samples, seconds)
		}
		r.result.addLatency(times)
	}
	r.result.addLatency(all)
	return nil
}

// timeFirstQuery repeats a query until the service has loaded its index.
func (r *run) timeFirstQuery(ctx context.Context, text string) (seconds float64, err error) {
	start := time.Now()
	for ; err == nil; err = runner.Sleep(ctx, time.Second) {
		if found, err := r.lab.Admin.Search(ctx, messaging.Query{Text: text}); err != nil || !found.Indexing && !found.Incomplete {
			return time.Since(start).Seconds(), err
		}
		r.progress("partial results after %.1f s", time.Since(start).Seconds())
	}
	return 0, err
}

// timeQuery includes the client's decryption of the hits.
func (r *run) timeQuery(ctx context.Context, text string) (seconds float64, _ error) {
	start := time.Now()
	found, err := r.lab.Admin.Search(ctx, messaging.Query{Text: text})
	if err == nil && (len(found.Hits) == 0 || found.Incomplete || found.Indexing) {
		err = fmt.Errorf("the search for %q has %d hits (incomplete: %t, indexing: %t)", text, len(found.Hits), found.Incomplete, found.Indexing)
	}
	return time.Since(start).Seconds(), err
}
