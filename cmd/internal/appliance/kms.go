package appliance

import (
	"cmp"
	"log/slog"
	"net/http"
	"path/filepath"

	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/internal/control/servicelink"
	"github.com/sotto-edge/sotto/internal/datadir"
	"github.com/sotto-edge/sotto/internal/feature/cluster/residency"
	"github.com/sotto-edge/sotto/internal/unixsock"
	"github.com/sotto-edge/sotto/kms/door"
	"github.com/sotto-edge/sotto/kms/relay"
)

// newKMSRelay returns the relay that carries clients to the KMS, or nil if there is no KMS.
func newKMSRelay(cfg config.KMS, dir string, pins *residency.Pins, log *slog.Logger) (*relay.Relay, error) {
	if cfg.Domain == "" {
		return nil, nil
	}
	authorized, err := servicelink.LoadAuthorizer("kms.relay_token_file", cfg.RelayTokenFile, cfg.Domain)
	if err != nil {
		return nil, err
	}
	r := relay.New(relay.Config{Authorized: authorized, Log: log})
	r.Beside(cfg.Domain, pins.ConfineKMS(cfg.Domain, dialLocalKMS(cfg, dir)))
	return r, nil
}

func dialLocalKMS(cfg config.KMS, dir string) relay.Dial {
	return door.Dial(cmp.Or(cfg.Socket, datadir.KMSSocket(datadir.KMS(dir))))
}

// kmsAdminProxy returns the admin API's proxy to the KMS, or nil if there is no local KMS.
func kmsAdminProxy(cfg config.KMS, dir string) http.Handler {
	if cfg.Domain == "" || cfg.RelayTokenFile != "" {
		return nil
	}
	return servicelink.NewAdminProxy("key", unixsock.Transport(datadir.KMSAccountsSocket(filepath.Dir(cmp.Or(cfg.Socket, datadir.KMSSocket(datadir.KMS(dir)))))))
}
