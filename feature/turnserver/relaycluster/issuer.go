package relaycluster

import (
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"time"

	"github.com/sotto-edge/sotto/feature/cluster/join"
	"github.com/sotto-edge/sotto/feature/cluster/membership"
	"github.com/sotto-edge/sotto/internal/net/egress"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
)

const (
	spentTokensPath = "/spent-tokens"
	issuerTimeout   = 10 * time.Second
	// maxTextSize bounds a token, and the reason for refusing one.
	maxTextSize = 1024
)

// SpendToken makes a member use up a token at the relay that issued it, as [Join] does for a new relay.
// It fails if the token has expired or was used before.
func SpendToken(ctx context.Context, dataDir string, t join.Token) error {
	return callIssuer(ctx, dataDir, t, func(ctx context.Context, transport http.RoundTripper) error {
		request, err := http.NewRequestWithContext(ctx, http.MethodPost, "http://relay"+spentTokensPath, strings.NewReader(t.Expose()))
		if err != nil {
			return err
		}
		response, err := transport.RoundTrip(request)
		if err != nil {
			return fmt.Errorf("cannot use the relay that issued the invitation: %w", err)
		}
		defer response.Body.Close()
		if response.StatusCode == http.StatusOK {
			return nil
		}
		reason, _ := io.ReadAll(io.LimitReader(response.Body, maxTextSize)) // the status is enough to fail
		return fmt.Errorf("the relay that issued the invitation refused it: %s; create another with `sotto-turn setup invite`", strings.TrimSpace(string(reason)))
	})
}

func (c *Cluster) serveSpentToken(w http.ResponseWriter, r *http.Request) {
	text, _ := io.ReadAll(io.LimitReader(r.Body, maxTextSize)) // a part of a token does not parse
	t, err := join.ParseToken(string(text))
	if err == nil {
		err = join.Spend(c.dir, t)
	}
	if err != nil {
		http.Error(w, err.Error(), http.StatusForbidden)
	}
}

// callIssuer gives call a member's link to the relay that issued a token.
func callIssuer(ctx context.Context, dataDir string, t join.Token, call func(context.Context, http.RoundTripper) error) error {
	n, err := membership.Load(datadir.RelayCluster(dataDir))
	if err != nil {
		return err
	}
	n.OpenOffline()
	defer n.Links.Close()
	ctx, cancel := context.WithTimeout(ctx, issuerTimeout)
	defer cancel()
	transport := egress.NewDirectTransport(nil)
	defer transport.CloseIdleConnections()
	transport.DialContext = func(ctx context.Context, _, _ string) (net.Conn, error) {
		return n.Links.DialAddr(ctx, t.Addr, "", "http")
	}
	return call(ctx, transport)
}
