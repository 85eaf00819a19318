package features

import (
	"context"
	"path/filepath"

	"github.com/sotto-edge/sotto/feature/recording/captionlink"
	"github.com/sotto-edge/sotto/feature/recording/streamlink"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
)

// serveHub serves the link on which streaming or captions connectors dial in. It also tells the child
// connector in childDir where to dial.
func (a *installation) serveHub(hub *streamlink.Hub, childDir string) {
	a.Mux.Handle(hub.Service.Pattern(), hub)
	a.Closers.AddFunc(hub.Close)
	child := streamlink.Attachment{URL: a.HTTPS.URL, Token: hub.Token, Addr: a.HTTPS.FindDialAddr()}
	a.Services.Attach(hub.Service.Name, func(ctx context.Context) error {
		return streamlink.Attach(ctx, filepath.Join(childDir, datadir.StreamingAttachSocket), child, a.HTTPS.Certificate)
	})
}

func (a *installation) openCaptions() *streamlink.Hub {
	c := captionlink.Open(captionlink.Config{
		Seed: a.Seed, Signer: a.Tokens.Signer, Meetings: a.Meetings.Service, Routing: a.Routing, Log: a.Log,
	})
	a.Dependencies.AddSource(c.ListDependencies)
	if a.Cluster != nil {
		a.Cluster.Redundancy.AddCheck(c.CheckRedundancy)
	}
	a.serveHub(c.Hub, datadir.Captions(a.DataDir))
	return c.Hub
}
