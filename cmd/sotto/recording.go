package main

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"text/tabwriter"

	"github.com/sotto-edge/sotto/client/kms"
	"github.com/sotto-edge/sotto/cmd/internal/certfile"
	"github.com/sotto-edge/sotto/cmd/internal/datadir"
	"github.com/sotto-edge/sotto/cmd/internal/recorder"
	"github.com/sotto-edge/sotto/cmd/internal/service"
	"github.com/sotto-edge/sotto/internal/run"
	"github.com/sotto-edge/sotto/kms/door"
	"github.com/sotto-edge/sotto/kms/seal"
)

type recordingCommand struct {
	Export recordingExport `cmd:"" help:"Decrypt a recording that was made through the connector into playable files. The KMS audits this."`
	Serve  recordingServe  `cmd:"" help:"Run the recording connector, which escrows the keys of recorded meetings under a KMS key."`
}

type recordingServe struct {
	Data     string `required:"" help:"Directory for the connector's key (service.key, created on first start) and socket (recorder.sock)." placeholder:"DIR"`
	Domain   string `default:"localhost" help:"Domain of the KMS." placeholder:"DOMAIN"`
	KMSRoots string `name:"kms-roots" required:"" help:"CA certificates (PEM) trusted for the KMS." placeholder:"FILE"`
	Service  string `default:"recorder" help:"Name of the connector's KMS service account." placeholder:"NAME"`
}

// Run serves until SIGINT or SIGTERM.
func (c recordingServe) Run(env environment) error {
	ctx, stop := run.UntilSignal(context.Background())
	defer stop()
	if err := seal.Harden(); err != nil { // affects the whole process, which runs nothing else
		return err
	}
	return recorder.Serve(ctx, recorder.Config{Dir: c.Data, Domain: c.Domain, KMSRootsFile: c.KMSRoots, Name: c.Service}, service.NewLogger(env.err))
}

type recordingExport struct {
	location
	Recording string `arg:"" type:"existingdir" help:"Directory of the recording."`
	Output    string `arg:"" help:"Directory to create for the decrypted files."`
	Service   string `required:"" help:"Name of the KMS service account to decrypt as." placeholder:"NAME"`
	Type      string `default:"ediscovery" help:"Service type of that account. The organization must consent to it."`
	KeyFile   string `required:"" type:"existingfile" help:"File with the account's private key." placeholder:"FILE"`
}

// Run decrypts a recording and lists the files.
func (c recordingExport) Run(env environment) error {
	client, err := c.connectKMS(env)
	if err != nil {
		return err
	}
	defer client.Close()
	manifest, err := recorder.Export(context.Background(), client, c.Recording, c.Output)
	if err != nil {
		return err
	}
	w := tabwriter.NewWriter(env.out, 0, 0, 2, ' ', 0)
	fmt.Fprintln(w, "FILE\tPARTICIPANT\tSOURCE\tSECONDS")
	for _, t := range manifest.Tracks {
		for _, f := range t.Files {
			fmt.Fprintf(w, "%s\t%q\t%s\t%.1f\n", filepath.Join(c.Output, f.Name), t.Name, t.Source, f.DurationSeconds)
		}
		if t.Undecrypted > 0 {
			fmt.Fprintf(env.err, "warning: %d frames of track %d could not be decrypted and were left out\n", t.Undecrypted, t.Number)
		}
	}
	return w.Flush()
}

// connectKMS returns a client of the KMS on this machine that the configuration names.
func (c recordingExport) connectKMS(env environment) (*kms.Client, error) {
	cfg, dir, err := c.load(env)
	if err != nil {
		return nil, err
	}
	roots, err := certfile.LoadPool(cmp.Or(cfg.KMS.RootsFile, datadir.KMSCertificate(dir)))
	if err != nil {
		return nil, err
	}
	keyFile, err := os.ReadFile(c.KeyFile)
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
