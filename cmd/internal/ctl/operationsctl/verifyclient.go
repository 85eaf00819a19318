package operationsctl

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net/http"
	"os"
	"strings"
	"time"

	"github.com/sotto-edge/sotto/cmd/internal/ctl"
	"github.com/sotto-edge/sotto/internal/auth/certfile"
	"github.com/sotto-edge/sotto/internal/format/release"
	"github.com/sotto-edge/sotto/internal/net/egress"
)

// VerifyClient is `sotto verify-client`. It needs no credentials.
type VerifyClient struct {
	URL      string `arg:"" help:"Public URL of the server."`
	Manifest string `default:"web-client.sha256" help:"Manifest of the release, with its .sig file beside it (default: web-client.sha256)." placeholder:"FILE"`
	Key      string `required:"" help:"Public key that signs the releases." placeholder:"FILE"`
	CA       string `help:"Certificates (PEM) to trust instead of the system's." placeholder:"FILE"`
}

// Run compares the server's files with the manifest.
func (v VerifyClient) Run(streams ctl.Streams) error {
	text, textErr := os.ReadFile(v.Manifest)
	signature, signatureErr := os.ReadFile(v.Manifest + ".sig")
	key, keyErr := os.ReadFile(v.Key)
	if err := errors.Join(textErr, signatureErr, keyErr); err != nil {
		return err
	}
	manifest, err := release.OpenManifest(text, signature, string(key))
	if err != nil {
		return fmt.Errorf("%s: %w", v.Manifest, err)
	}
	trust := new(tls.Config)
	if v.CA != "" {
		if trust.RootCAs, err = certfile.LoadPool(v.CA); err != nil {
			return err
		}
	}
	client := &http.Client{Transport: egress.NewTransport(trust), Timeout: 2 * time.Minute}
	result, err := release.CheckWebClient(context.Background(), client, v.URL, manifest)
	if err != nil {
		return err
	}
	if len(result.Differing) > 0 {
		return fmt.Errorf("the server runs another version or has been modified; these paths differ:\n%s", strings.Join(result.Differing, "\n"))
	}
	fmt.Fprintf(streams.Stdout, "%d paths match the manifest. %d files of the console or the SDK are not served.\n", result.Matching, result.NotServed)
	return nil
}
