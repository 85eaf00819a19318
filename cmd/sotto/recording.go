package main

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"text/tabwriter"

	"github.com/sotto-edge/sotto/client/kms"
	"github.com/sotto-edge/sotto/cmd/internal/service"
	"github.com/sotto-edge/sotto/feature/recording"
	"github.com/sotto-edge/sotto/feature/recording/compose"
	"github.com/sotto-edge/sotto/internal/auth/certfile"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
	"github.com/sotto-edge/sotto/internal/storage/secretfile"
	"github.com/sotto-edge/sotto/internal/system/capability"
	"github.com/sotto-edge/sotto/internal/system/run"
	"github.com/sotto-edge/sotto/kms/door"
)

type recordingCommand struct {
	Export recordingExport `cmd:"" help:"Make one video of a recording, with ffmpeg. With --service, decrypt a recording that was made through the connector; the KMS audits this."`
	Serve  recordingServe  `cmd:"" help:"Run the recording connector, which escrows the keys of recorded meetings under a KMS key and makes their encrypted videos."`
}

type recordingServe struct {
	Data     string `required:"" help:"Directory for the connector's key (service.key, created on first start), its socket (recorder.sock) and the ciphertext of the recording that it is rendering." placeholder:"DIR"`
	Domain   string `default:"localhost" help:"Domain of the KMS." placeholder:"DOMAIN"`
	KMSRoots string `name:"kms-roots" required:"" help:"CA certificates (PEM) trusted for the KMS." placeholder:"FILE"`
	Service  string `default:"recorder" help:"Name of the connector's KMS service account. With the default, the name that 'sotto kms approve' derives from the key works too." placeholder:"NAME"`

	Server      []string `and:"server" help:"URL of an appliance to connect to. For a cluster, list several nodes (default: an appliance on this machine connects to the socket)." placeholder:"URL"`
	TokenFile   string   `and:"server" type:"existingfile" help:"Copy of the appliance's recording.connector_token_file." placeholder:"FILE"`
	ServerRoots string   `type:"existingfile" help:"CA certificates (PEM) trusted for the appliance (default: the system's)." placeholder:"FILE"`

	Backups scheduleFlags `embed:"" prefix:"backup-"`
}

// Run serves until SIGINT or SIGTERM.
func (c recordingServe) Run(env environment) error {
	bearer, transport, err := loadDialIn(c.Server, c.TokenFile, c.ServerRoots)
	if err != nil {
		return fmt.Errorf("recording: %w", err)
	}
	process := service.Config{Dir: c.Data, ReadySocket: datadir.RecorderSocket(c.Data), Stderr: env.Err}
	return service.Run(context.Background(), process, func(ctx context.Context, p *service.Process) error {
		server, err := recording.OpenServer(ctx, recording.Config{Dir: c.Data, Domain: c.Domain, KMSRootsFile: c.KMSRoots, Name: c.Service}, p.Log)
		if err != nil {
			return err
		}
		p.OnClose(server.Close)
		if err := c.Backups.start(p, service.RecorderData(c.Data)); err != nil {
			return err
		}
		for _, url := range c.Server {
			p.Group.Go("link", func(ctx context.Context) error {
				server.DialIn(ctx, url, bearer, transport)
				return nil
			})
		}
		return p.ServeStatus(func() error { return nil }, server)
	})
}

type recordingExport struct {
	location
	Recording string `arg:"" type:"existingdir" help:"Directory of the recording. Its other parts are found beside it."`
	Output    string `arg:"" help:"File to create, if the name ends in .mp4. Otherwise a directory to create: with --service for the decrypted tracks of this part, and without it for meeting.mp4." placeholder:"FILE"`
	Layout    string `default:"grid" enum:"grid,speaker" help:"Layout of the cameras: grid or speaker. A shared screen always takes the main area."`
	MaxBytes  int64  `help:"Fail if the video reaches this size (default: no limit)." placeholder:"N"`
	Service   string `and:"account" help:"Name of the KMS service account to decrypt as. Only an encrypted recording needs one." placeholder:"NAME"`
	Type      string `default:"ediscovery" help:"Service type of that account. The organization must consent to it."`
	KeyFile   string `and:"account" type:"existingfile" help:"File with the account's private key." placeholder:"FILE"`
}

// Run exports a recording and lists the files.
func (c recordingExport) Run(env environment) error {
	capability.Limit(capability.Files|capability.Users, 0, slog.New(slog.DiscardHandler)) // the appliance runs this command
	ctx, stop := run.UntilSignal(context.Background())
	defer stop()
	x := compose.Export{
		Output: c.Output, Layout: compose.Layout(c.Layout), MaxBytes: c.MaxBytes,
		Warn: func(err error) { fmt.Fprintln(env.Err, "warning:", err) },
	}
	var keys recording.KeySource
	if c.Service != "" {
		client, err := c.connectKMS(env)
		if err != nil {
			return err
		}
		defer client.Close()
		keys = client
	}
	if !strings.EqualFold(filepath.Ext(c.Output), ".mp4") {
		if keys != nil {
			return c.exportTracks(ctx, env, keys, x.Warn)
		}
		x.Output = filepath.Join(c.Output, "meeting.mp4")
		if err := os.Mkdir(c.Output, 0o700); err != nil {
			return err
		}
		defer os.Remove(c.Output) // if it stays empty
	}
	duration, err := recording.ExportVideo(ctx, keys, c.Recording, x)
	if err == nil {
		_, err = fmt.Fprintf(env.Out, "%s (%.1f s)\n", x.Output, duration.Seconds())
	}
	return err
}

// exportTracks decrypts one part into the output directory.
func (c recordingExport) exportTracks(ctx context.Context, env environment, keys recording.KeySource, warn func(error)) error {
	manifest, err := recording.Export(ctx, keys, c.Recording, c.Output)
	if err != nil {
		return err
	}
	recording.ReportUndecrypted(manifest, warn)
	w := tabwriter.NewWriter(env.Out, 0, 0, 2, ' ', 0)
	fmt.Fprintln(w, "FILE\tPARTICIPANT\tSOURCE\tSECONDS")
	for _, t := range manifest.Tracks {
		for _, f := range t.Files {
			fmt.Fprintf(w, "%s\t%q\t%s\t%.1f\n", filepath.Join(c.Output, f.Name), t.Name, t.Source, f.DurationSeconds)
		}
	}
	return w.Flush()
}

// connectKMS returns a client of the KMS on this machine that the configuration names.
func (c recordingExport) connectKMS(env environment) (*kms.Client, error) {
	cfg, dir, err := c.Load(env)
	if err != nil {
		return nil, err
	}
	roots, err := certfile.LoadPool(cmp.Or(cfg.KMS.RootsFile, datadir.KMSCertificate(dir)))
	if err != nil {
		return nil, err
	}
	keyFile, err := secretfile.Read(c.KeyFile)
	if err != nil {
		return nil, err
	}
	dial := door.Dial(cmp.Or(cfg.KMS.Socket, datadir.KMSSocket(datadir.KMS(dir))))
	config := kms.Config{
		Domain: cfg.KMS.Domain, Roots: roots, Client: "recording-export",
		Dial: func(ctx context.Context) (kms.Conn, error) { return dial(ctx) },
	}
	if config.Key, config.Token, err = kms.ServiceCredentials(cfg.KMS.Domain, c.Service, c.Type, keyFile); err != nil {
		return nil, err
	}
	return kms.New(config)
}
