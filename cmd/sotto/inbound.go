package main

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"

	"github.com/sotto-edge/sotto/cmd/internal/service"
	"github.com/sotto-edge/sotto/control/tlscert"
	"github.com/sotto-edge/sotto/feature/messaging/inbound"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
	"github.com/sotto-edge/sotto/internal/telemetry/obs"
)

type inboundCommand struct {
	Serve inboundServe `cmd:"" help:"Receive incoming webhooks and mail. The service can decrypt no message of a member."`
}

type inboundServe struct {
	Dir         string `required:"" help:"Directory for the key of the service's KMS account." placeholder:"DIR"`
	Domain      string `default:"localhost" help:"Domain of the KMS." placeholder:"DOMAIN"`
	KMSRoots    string `name:"kms-roots" required:"" help:"CA certificates (PEM) trusted for the KMS." placeholder:"FILE"`
	Listen      string `default:":8448" help:"HTTPS address for webhooks." placeholder:"ADDRESS"`
	SMTPListen  string `name:"smtp-listen" help:"SMTP address for mail into spaces (default: none)." placeholder:"ADDRESS"`
	LMTPListen  string `name:"lmtp-listen" help:"LMTP address for mail into spaces (default: none)." placeholder:"ADDRESS"`
	Cert        string `and:"certificate" help:"Certificate chain (PEM) for those addresses (default: with --server, a self-signed one in DIR/tls; otherwise the appliance's)." placeholder:"FILE"`
	Key         string `and:"certificate" help:"Private key (PEM) of that certificate." placeholder:"FILE"`
	Server      string `and:"server" help:"URL of the appliance to connect to (default: the appliance that started this process connects to it)." placeholder:"URL"`
	TokenFile   string `and:"server" type:"existingfile" help:"Copy of the appliance's messaging.inbound_token_file." placeholder:"FILE"`
	ServerRoots string `type:"existingfile" help:"CA certificates (PEM) trusted for the appliance (default: the system's)." placeholder:"FILE"`

	Backups scheduleFlags `embed:"" prefix:"backup-"`
}

// Run serves until SIGINT or SIGTERM.
func (c inboundServe) Run(env environment) (err error) {
	cfg := inbound.Config{
		Dir: c.Dir, Domain: c.Domain, KMSRootsFile: c.KMSRoots, Listen: c.Listen, Certificate: tlscert.Files{Cert: c.Cert, Key: c.Key},
		SMTPListen: c.SMTPListen, LMTPListen: c.LMTPListen, ServerURL: c.Server, Metrics: obs.NewMetrics(version),
	}
	if c.Server != "" {
		if cfg.Token, cfg.Transport, err = loadDialIn([]string{c.Server}, c.TokenFile, c.ServerRoots); err != nil {
			return fmt.Errorf("inbound: %w", err)
		}
	}
	process := service.Config{Dir: c.Dir, ReadySocket: filepath.Join(c.Dir, datadir.InboundOpsSocket), Stderr: env.Err}
	return service.Run(context.Background(), process, func(_ context.Context, p *service.Process) error {
		cfg.Log = p.Log
		ready, err := inbound.Start(p.Group, cfg)
		if err != nil {
			return err
		}
		return errors.Join(c.Backups.start(p, service.InboundData(c.Dir)), p.ServeStatus(ready, cfg.Metrics.Handler()))
	})
}
