package appliance

import (
	"context"
	"path/filepath"

	"github.com/sotto-edge/sotto/internal/control/supervisor"
	"github.com/sotto-edge/sotto/internal/datadir"
	"github.com/sotto-edge/sotto/internal/feature/cluster/member"
	"github.com/sotto-edge/sotto/internal/feature/recording/captionlink"
	"github.com/sotto-edge/sotto/internal/feature/recording/streamlink"
)

// connectorLinks serves the links on which streaming and captions connectors dial in.
type connectorLinks struct {
	*host
	https    *httpsPort
	services *supervisor.Set
}

// serveHub also tells the child connector in childDir where to dial.
func (l connectorLinks) serveHub(hub *streamlink.Hub, childDir string) {
	l.mux.Handle(hub.Service.Pattern(), hub)
	l.closers.AddFunc(hub.Close)
	child := streamlink.Attachment{URL: l.https.url, Token: hub.Token, Addr: findDialAddr(l.https.mux.Addr())}
	l.services.Attach(hub.Service.Name, func(ctx context.Context) error {
		return streamlink.Attach(ctx, filepath.Join(childDir, datadir.StreamingAttachSocket), child, l.https.cert)
	})
}

func (l connectorLinks) openCaptions(cfg captionlink.Config, cluster *member.Member) *streamlink.Hub {
	cfg.Health, cfg.Log = l.health, l.log
	c := captionlink.Open(cfg)
	if cluster != nil {
		cluster.Redundancy.AddCheck(c.CheckRedundancy)
	}
	l.serveHub(c.Hub, datadir.Captions(l.dir))
	return c.Hub
}
