package installation

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"os"
	"runtime"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/sotto-edge/sotto/bench/internal/child"
	"github.com/sotto-edge/sotto/bench/internal/proc"
)

// An Installation is the appliance or cluster under load. It is safe for concurrent use.
type Installation struct {
	// SharesCores reports that the private appliance competes with the load generator.
	SharesCores bool
	// Waits counts the requests that were repeated after a rate limit or a brief refusal.
	Waits atomic.Int64

	url, bearer string
	tls         *tls.Config
	private     *child.Server // nil with a URL
	nodes       []metricsReader

	mu       sync.Mutex
	sessions []*Session
}

// Open connects to the installation that the flags name, or else starts a private appliance.
func Open(ctx context.Context, o Options, private child.Options) (in *Installation, err error) {
	if o.URL == "" {
		return startPrivate(ctx, o.Cores, private)
	}
	in = &Installation{}
	if in.url, err = parseOrigin("--url", o.URL); err != nil {
		return nil, err
	}
	if in.tls, err = loadRoots(o.CA); err != nil {
		return nil, err
	}
	if in.bearer, err = readToken(o.Token); err != nil {
		return nil, err
	}
	if in.nodes, err = newMetricsReaders(o); err != nil {
		return nil, err
	}
	_, err = in.ReadUsage(ctx)
	return in, err
}

// readToken reads a bare token, or the output of `sotto ctl tokens opener`.
func readToken(file string) (string, error) {
	if file == "" {
		return "", nil
	}
	text, err := os.ReadFile(file)
	switch words := strings.Fields(string(text)); {
	case err != nil:
		return "", fmt.Errorf("--token: %w", err)
	case len(words) == 1, len(words) > 1 && words[1] == "expires":
		return words[0], nil
	}
	return "", fmt.Errorf("--token: %s must hold one token", file)
}

func loadRoots(file string) (*tls.Config, error) {
	if file == "" {
		return &tls.Config{}, nil
	}
	cfg, err := child.Trust(file)
	if err != nil {
		return nil, err
	}
	return &tls.Config{RootCAs: cfg.RootCAs}, nil // a load balancer may lack TLS 1.3
}

func startPrivate(ctx context.Context, cores int, o child.Options) (_ *Installation, err error) {
	if cores < 0 {
		cores = min(1, runtime.NumCPU()-1)
	}
	split, err := proc.SplitCores(cores)
	if err != nil {
		return nil, err
	}
	in := &Installation{SharesCores: cores == 0}
	err = split.StartServers(func() (err error) {
		in.private, err = child.Start(ctx, o)
		return err
	})
	if err != nil {
		return nil, errors.Join(err, in.Close())
	}
	in.url, in.tls, in.nodes = in.private.URL, in.private.TLS, []metricsReader{in.private.Metrics}
	return in, nil
}

// String names the installation in a report.
func (in *Installation) String() string {
	switch {
	case in.private == nil:
		return in.url
	case in.SharesCores:
		return "a private appliance that shares its cores with the load generator"
	}
	return "a pinned private appliance"
}

// CountLost returns the number of sessions that have ended, and the reason for one of them.
func (in *Installation) CountLost() (n int, reason error) {
	in.mu.Lock()
	defer in.mu.Unlock()
	for _, s := range in.sessions {
		if err := context.Cause(s.ctx); err != nil {
			n, reason = n+1, err
		}
	}
	return n, reason
}

// Close makes all sessions leave, and stops a private appliance. No Join may be in progress.
func (in *Installation) Close() error {
	var leaving sync.WaitGroup
	for _, s := range in.sessions {
		leaving.Go(s.leave)
	}
	leaving.Wait()
	if in.private == nil {
		return nil
	}
	return in.private.Stop()
}
