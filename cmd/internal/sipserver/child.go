package sipserver

import (
	"context"
	"path/filepath"

	"github.com/sotto-edge/sotto/feature/sip/attach"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
	"github.com/sotto-edge/sotto/kms/door"
)

// RunChild waits for the settings from an appliance, and then serves until the context ends or a
// component fails.
func RunChild(ctx context.Context, cfg Config) error {
	return runProcess(ctx, cfg, func(ctx context.Context, p *process) error {
		l, err := door.Unix(filepath.Join(p.Dir, datadir.SIPAttachSocket))
		if err != nil {
			return err
		}
		parent := attach.NewReceiver(p.expectRestart)
		p.group.Go("attachments", func(ctx context.Context) error { return parent.Serve(ctx, l) })
		select {
		case <-parent.Attached():
		case <-ctx.Done():
			return nil
		}
		p.settings, p.certificate, p.server = parent.Settings(), parent.GetCertificate, parent.Link()
		p.PublicAddresses, p.Site = parent.ListPublicAddresses(), parent.DescribeSite()
		return p.serve(ctx)
	})
}
