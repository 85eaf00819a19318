package config

import (
	"slices"

	"github.com/sotto-edge/sotto/internal/net/localrequest"
)

// LoopbackTrusted reports whether requests from this host may create meetings and use WHIP and
// WHEP without a token. A URL or an embedder that is not local, or a proxy on loopback, turns that
// off unless TrustLoopback is set: a reverse proxy on the same host makes every visitor connect from
// loopback.
func (s Server) LoopbackTrusted() bool {
	isPublic := func(url string) bool { return url != "" && !localrequest.IsLocalURL(url) }
	return s.TrustLoopback || !s.hasLocalProxy() && !isPublic(s.URL) && !slices.ContainsFunc(s.Embedders, isPublic)
}
