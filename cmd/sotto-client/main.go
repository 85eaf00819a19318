// Command sotto-client serves the web client that it embeds on a loopback port, and forwards that
// client's API requests to a remote appliance, which thus supplies no code (docs/use/sotto-client.md).
package main

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"os/signal"
	"runtime"
	"slices"
	"strconv"
	"syscall"

	"github.com/alecthomas/kong"

	"github.com/sotto-edge/sotto/feature/localclient"
	"github.com/sotto-edge/sotto/internal/version"
	"github.com/sotto-edge/sotto/web"
)

type options struct {
	Link string `arg:"" optional:"" help:"The appliance's address, or a link to a meeting or another of its pages. Needed once."`

	Port        int      `default:"${port}" help:"Loopback port. Each appliance needs its own."`
	NoBrowser   bool     `help:"Print the address instead of opening it in the default browser."`
	Pin         []string `placeholder:"sha256/BASE64" help:"Accept this key of the appliance or of its CA. Repeatable; replaces the stored pins."`
	CAFile      string   `name:"ca-file" type:"existingfile" placeholder:"FILE" help:"Accept the CAs in this PEM file; replaces the stored pins."`
	Repin       bool     `help:"Forget the stored pins, and pin the public CA that the appliance uses now."`
	PinsOnly    bool     `help:"Do not accept CAs that an administrator has installed on this machine."`
	IdentityPin []string `placeholder:"DOMAIN/FINGERPRINT" help:"Sign in only at the identity service with this domain and SHA-256 certificate fingerprint. Repeatable; replaces the stored ones."`
	Proxy       string   `placeholder:"URL" xor:"proxy" help:"Use this proxy instead of the system's; \"direct\" for none."`
	ProxyPAC    string   `name:"proxy-pac" placeholder:"URL" xor:"proxy" help:"Use this proxy auto-configuration file instead of the system's settings."`
	ProxyUser   string   `placeholder:"NAME" env:"SOTTO_PROXY_USER" help:"User name for the proxy. The password is asked for, or read from SOTTO_PROXY_PASSWORD."`
	ConfigDir   string   `placeholder:"DIR" help:"Where the appliance's address and pins are stored (default: sotto-client in the user's configuration directory)."`
	Version     bool     `help:"Print the version and the digest of the embedded web client."`
}

func main() {
	var o options
	parser := kong.Parse(&o, kong.Name("sotto-client"), kong.Vars{"port": strconv.Itoa(localclient.DefaultPort)},
		kong.Description("Serves Sotto's web client from this program, so that the appliance cannot alter it."))
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	switch {
	case o.Version:
		parser.FatalIfErrorf(printVersion())
	case o.Port < 1024 || o.Port > 65535:
		parser.FatalIfErrorf(errors.New("--port: want 1024 to 65535"))
	default:
		parser.FatalIfErrorf(o.serve(ctx, slog.New(slog.NewTextHandler(os.Stderr, nil))))
	}
}

// printVersion includes the SHA-256 of the sorted `sha256sum` lines of web/dist, decompressed.
func printVersion() error {
	var names []string
	err := fs.WalkDir(web.FS(), ".", func(name string, entry fs.DirEntry, err error) error {
		if err == nil && !entry.IsDir() {
			names = append(names, name)
		}
		return err
	})
	slices.Sort(names)
	digest := sha256.New()
	for _, name := range names {
		content, failure := fs.ReadFile(web.FS(), name)
		err = errors.Join(err, failure)
		fmt.Fprintf(digest, "%x  ./%s\n", sha256.Sum256(content), name)
	}
	fmt.Printf("sotto-client %s %s %s/%s %s\nweb client %x\n", version.String(), runtime.Version(), runtime.GOOS, runtime.GOARCH, version.Revision(), digest.Sum(nil))
	return err
}
