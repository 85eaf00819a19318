package main

import (
	"cmp"
	"context"
	"crypto/ed25519"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"net/http"
	"path/filepath"
	"strings"
	"time"

	"github.com/sotto-edge/sotto/cmd/internal/cli"
	"github.com/sotto-edge/sotto/cmd/internal/ctl/kmsctl"
	"github.com/sotto-edge/sotto/cmd/internal/service"
	"github.com/sotto-edge/sotto/control/settings"
	"github.com/sotto-edge/sotto/control/tlscert"
	"github.com/sotto-edge/sotto/feature/messaging/content"
	"github.com/sotto-edge/sotto/feature/messaging/content/gateway"
	"github.com/sotto-edge/sotto/internal/net/unixsock"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
	"github.com/sotto-edge/sotto/kms/keyring"
)

type contentCommand struct {
	Enable contentEnable `cmd:"" help:"Consent to a plaintext service, such as search, and create its KMS account. Two officers each run this, or the single administrator."`
	Key    contentKey    `cmd:"" help:"Print the public key of a service's account, for 'enable --key' on the KMS's machine. It creates the key if there is none."`
	Status contentStatus `cmd:"" help:"Show the state of each service of a running content process."`
	Serve  contentServe  `cmd:"" help:"Run the content process apart from the appliance. It can decrypt every message of the organization."`

	DLP     contentDLP     `cmd:"" name:"dlp" help:"Manage the data loss prevention (DLP) providers that check messages."`
	Confine contentConfine `cmd:"" hidden:"" help:"Run a document converter in its sandbox. The preview service uses this."`
}

type contentServe struct {
	Dir         string `required:"" help:"Directory with the keys of the services' accounts." placeholder:"DIR"`
	Domain      string `default:"localhost" help:"Domain of the KMS." placeholder:"DOMAIN"`
	KMSRoots    string `name:"kms-roots" required:"" help:"CA certificates (PEM) trusted for the KMS." placeholder:"FILE"`
	Server      string `and:"server" help:"URL of the appliance to connect to (default: the appliance that started this process connects to it)." placeholder:"URL"`
	TokenFile   string `and:"server" type:"existingfile" help:"Copy of the appliance's messaging.content_token_file." placeholder:"FILE"`
	ServerRoots string `type:"existingfile" help:"CA certificates (PEM) trusted for the appliance (default: the system's)." placeholder:"FILE"`

	GatewayListen string `and:"gateway" help:"HTTPS address of the API gateway." placeholder:"ADDRESS"`
	IdentityRoots string `and:"gateway" help:"CA certificates (PEM) that the gateway trusts for the identity service." placeholder:"FILE"`
	GatewayCert   string `and:"certificate" help:"Certificate chain (PEM) of the gateway (default: a self-signed one in DIR/gateway)." placeholder:"FILE"`
	GatewayKey    string `and:"certificate" help:"Private key (PEM) of that certificate." placeholder:"FILE"`

	Backups scheduleFlags `embed:"" prefix:"backup-"`
}

// Run serves until SIGINT or SIGTERM.
func (c contentServe) Run(env environment) error {
	api := gateway.Config{Listen: c.GatewayListen, Certificate: tlscert.Files{Cert: c.GatewayCert, Key: c.GatewayKey}, IdentityRootsFile: c.IdentityRoots}
	cfg := content.Config{Dir: c.Dir, Domain: c.Domain, KMSRootsFile: c.KMSRoots, ServerURL: c.Server, Services: listContentServices(api)}
	if c.Server != "" {
		var err error
		if cfg.Token, cfg.Transport, err = loadDialIn([]string{c.Server}, c.TokenFile, c.ServerRoots); err != nil {
			return fmt.Errorf("content: %w", err)
		}
	}
	process := service.Config{Dir: c.Dir, ReadySocket: filepath.Join(c.Dir, datadir.ContentOpsSocket), Stderr: env.Err}
	return service.Run(context.Background(), process, func(_ context.Context, p *service.Process) error {
		cfg.Log, cfg.Dependencies = p.Log, p.Dependencies
		status, err := content.Start(p.Group, cfg)
		if err != nil {
			return err
		}
		return errors.Join(c.Backups.start(p, service.ContentData(c.Dir)), p.ServeStatus(nil, status))
	})
}

type contentEnable struct {
	kmsctl.Flags
	Service string `arg:"" help:"Name of the service, such as search."`
	Dir     string `xor:"key" help:"Directory for the service's key, if the content process runs apart from the appliance." placeholder:"DIR"`
	Key     string `xor:"key" help:"Public key from 'sotto content key', if the content process runs on another machine." placeholder:"KEY"`
}

func (c contentEnable) loadKey(dir string) (ed25519.PublicKey, error) {
	if c.Key == "" {
		return content.LoadPublicKey(dir, c.Service)
	}
	key, err := base64.StdEncoding.DecodeString(c.Key)
	if err != nil || len(key) != ed25519.PublicKeySize {
		return nil, fmt.Errorf("content: invalid public key %q; copy the output of `sotto content key`", c.Key)
	}
	return key, nil
}

// Run gives one officer's approval of both the account and the consent. It can be repeated.
func (c contentEnable) Run(env environment) error {
	definition, err := findContentService(c.Service)
	if err != nil {
		return err
	}
	if c.OfficerFile == "" {
		return errors.New("content: -officer-file is required; `sotto kms officers add NAME` creates an officer's credential")
	}
	if err := c.Call(newKMSEnvironment(env), "state", nil, &struct{}{}); err != nil { // before a key is created
		return err
	}
	dir, data, err := findContentDir(env, location(c.Location), c.Dir)
	if err != nil {
		return err
	}
	key, err := c.loadKey(dir)
	if err != nil {
		return err
	}
	account := keyring.Account{Name: content.AccountName(c.Service, key), Type: definition.Type, Key: key}
	approved, err := c.ApproveService(newKMSEnvironment(env), account)
	if err != nil {
		return err
	}
	fmt.Fprintf(env.Out, "account %s of type %s, public key %s\n", account.Name, account.Type, kmsctl.FormatPublicKey(key))
	if !approved {
		fmt.Fprintf(env.Out, "requested; %s starts when another officer runs the same command\n", c.Service)
		return nil
	}
	fmt.Fprintf(env.Out, "%s is enabled; `sotto kms consent %s off` withdraws the consent\n", c.Service, definition.Type)
	if c.Key != "" {
		return nil
	}
	return c.startService(env, dir, data)
}

// startService tells the content process, or the appliance that starts it, of the new consent.
func (c contentEnable) startService(env environment, dir, data string) error {
	if err := content.AnnounceConsent(dir, c.Service, c.Dir == ""); err != nil || c.Dir != "" {
		return err
	}
	if datadir.IsSeparated(data) {
		if err := settings.StartUnits(context.Background()); err != nil {
			fmt.Fprintf(env.Out, "cannot start the content process (%v); unless it is running:\n  systemctl start sotto@content\n", err)
		}
	}
	// The appliance also looks for the process at each health check and at the first request of a client.
	if admin, err := (&ctlCommand{location: location(c.Location)}).ProvideClient(env).ConnectAdmin(); err == nil {
		_, _ = admin.Do(http.MethodGet, "/readyz", nil)
	}
	return nil
}

func findContentService(name string) (content.Definition, error) {
	var names []string
	for _, d := range listContentServices(gateway.Config{}) {
		if names = append(names, d.Name); d.Name == name {
			return d, nil
		}
	}
	return content.Definition{}, fmt.Errorf("content: unknown service %q; the services are: %s", name, strings.Join(names, ", "))
}

// findContentDir returns the given directory, or that of the appliance's child with the appliance's.
func findContentDir(env environment, appliance location, given string) (dir, data string, err error) {
	if given != "" {
		return given, "", nil
	}
	_, data, err = appliance.Load(env)
	return datadir.Content(data), data, err
}

type contentKey struct {
	location
	Service string `arg:"" help:"Name of the service, such as search."`
	Dir     string `help:"Directory of a content process that runs apart from the appliance." placeholder:"DIR"`
}

// Run prints the public key.
func (c contentKey) Run(env environment) error {
	_, unknown := findContentService(c.Service)
	dir, _, err := findContentDir(env, c.location, c.Dir)
	if err := errors.Join(unknown, err); err != nil {
		return err
	}
	key, err := content.LoadPublicKey(dir, c.Service)
	if err == nil {
		fmt.Fprintln(env.Out, base64.StdEncoding.EncodeToString(key))
	}
	return err
}

type contentStatus struct {
	location
	Dir string `help:"Directory of a content process that runs apart from the appliance." placeholder:"DIR"`
}

// Run prints the states, and fails unless the process is ready.
func (c contentStatus) Run(env environment) error {
	dir, _, err := findContentDir(env, c.location, c.Dir)
	if err != nil {
		return err
	}
	client := http.Client{Transport: unixsock.Transport(filepath.Join(dir, datadir.ContentOpsSocket)), Timeout: 10 * time.Second}
	response, err := client.Get("http://content/readyz")
	if err != nil {
		return fmt.Errorf("content: no process is running in %s; `sotto content enable` sets one up: %w", dir, cmp.Or(errors.Unwrap(err), err))
	}
	defer response.Body.Close()
	if _, err := io.Copy(env.Out, response.Body); err != nil || response.StatusCode == http.StatusOK {
		return err
	}
	return cli.Failed{Code: 1}
}
