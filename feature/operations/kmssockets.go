package operations

import (
	"context"
	"path/filepath"

	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/control/doctor"
	"github.com/sotto-edge/sotto/internal/format/oneline"
	"github.com/sotto-edge/sotto/internal/net/unixsock"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
)

// examineAccountsSocket reports a running standalone KMS whose accounts socket the appliance cannot reach.
func examineAccountsSocket(cfg config.KMS) []doctor.Line {
	if cfg.Socket == "" || probeSocket(cfg.Socket) != nil {
		return nil
	}
	socket := datadir.KMSAccountsSocket(filepath.Dir(cfg.Socket))
	err := probeSocket(socket)
	if err == nil {
		return nil
	}
	return []doctor.Line{{
		Status: doctor.Warn, Check: "kms accounts socket", Do: "start the KMS with --accounts-socket " + socket,
		Found: "joiners of followed groups are not added, and the admin API cannot reach the KMS: " + oneline.Format(err),
	}}
}

func probeSocket(path string) error {
	conn, err := unixsock.Dial(context.Background(), path)
	if err != nil {
		return err
	}
	return conn.Close()
}
