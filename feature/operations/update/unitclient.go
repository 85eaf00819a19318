package update

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"

	"github.com/sotto-edge/sotto/internal/format/release"
	"github.com/sotto-edge/sotto/internal/net/unixsock"
)

// The paths of deploy/systemd.
const (
	unitSocket      = "/run/sotto-upgrade.sock"
	unitStateDir    = "/var/lib/sotto-upgrade"
	installedBinary = "/usr/bin/sotto"
	previousBinary  = "/usr/bin/.sotto-previous"
)

// A connection to the unit carries one request and its response. The new version talks to the unit of
// the previous one, so add to these messages, and do not change them.
type (
	unitRequest struct {
		Action  string `json:"action"` // stage, commit or revert
		Version string `json:"version"`
	}
	unitResponse struct {
		Error string `json:"error"`
	}
)

// unitInstaller asks sotto-upgrade.service, which runs as root.
type unitInstaller struct{}

func (unitInstaller) checkUsable() error {
	if _, err := os.Stat(unitSocket); err != nil {
		return errors.New("sotto-upgrade.socket is not running; start it, or install the new package")
	}
	return nil
}

func (unitInstaller) stage(ctx context.Context, feed release.Feed) (string, error) {
	return installedBinary, callUnit(ctx, unitRequest{"stage", feed.Version})
}

func (unitInstaller) commit(ctx context.Context, version string) error {
	return callUnit(ctx, unitRequest{"commit", version})
}

func (unitInstaller) revert(ctx context.Context) error {
	return callUnit(ctx, unitRequest{Action: "revert"})
}

func callUnit(ctx context.Context, request unitRequest) error {
	conn, err := unixsock.Dial(ctx, unitSocket)
	if err != nil {
		return err
	}
	defer conn.Close()
	defer context.AfterFunc(ctx, func() { _ = conn.Close() })()
	var response unitResponse
	if err = json.NewEncoder(conn).Encode(request); err == nil {
		err = json.NewDecoder(conn).Decode(&response)
	}
	switch {
	case err != nil:
		return fmt.Errorf("%s the new version: %w; see `journalctl -u sotto-upgrade`", request.Action, err)
	case response.Error != "":
		return errors.New(response.Error)
	}
	return nil
}
