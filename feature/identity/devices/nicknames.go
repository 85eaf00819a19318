package devices

import (
	"context"
	"errors"
	"net/http"

	"github.com/danielgtaylor/huma/v2"

	"github.com/sotto-edge/sotto/feature/identity/core"
	"github.com/sotto-edge/sotto/feature/identity/input"
	"github.com/sotto-edge/sotto/feature/identity/route"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

var (
	listNicknames  = core.Domain.Query(`SELECT n.device, n.key_uri, n.data FROM id_device_nickname n JOIN id_device d ON d.id = n.device WHERE d.account = ? AND d.closed = 0`)
	insertNickname = core.Domain.Query(`INSERT INTO id_device_nickname (device, key_uri, data) VALUES (?, ?, ?)`)
	deleteNickname = core.Domain.Query(`DELETE FROM id_device_nickname WHERE device = ?`)
)

// DeviceNickname is a name that the user's client has encrypted.
type DeviceNickname struct {
	Key  string `json:"key" maxLength:"400" pattern:"^kms://[!-~]+$" doc:"URI of an unbound KMS key of the user."`
	Data []byte `json:"data" minLength:"4" maxLength:"512" doc:"The ciphertext."`
}

// DeviceNicknames has the nicknames of an account's signed-in devices.
type DeviceNicknames struct {
	Nicknames map[string]DeviceNickname `json:"nicknames" doc:"By device ID."`
}

type nicknameIn struct {
	Device string `path:"device" maxLength:"64"`
	Body   DeviceNickname
}

func (s *Service) registerNicknames(api huma.API) {
	const item = "/v1/devices/{device}/nickname"
	owner := route.Needs{Level: route.SignedIn}
	huma.Register(api, route.Describe("list-device-nicknames", http.MethodGet, "/v1/me/device-nicknames", "List the encrypted nicknames of your devices", owner, 200),
		func(ctx context.Context, _ *route.Empty) (*route.Body[DeviceNicknames], error) {
			return route.Respond(core.Read(ctx, s.core, func(tx *store.Tx) (DeviceNicknames, error) { return readNicknames(tx, core.CallerOf(ctx).Account.ID) }))
		})
	huma.Register(api, route.Describe("set-device-nickname", http.MethodPut, item, "Set the encrypted nickname of one of your devices", owner, 204, 404),
		func(ctx context.Context, in *nicknameIn) (*route.Empty, error) {
			return nil, s.replaceNickname(ctx, core.CallerOf(ctx), in.Device, &in.Body)
		})
	huma.Register(api, route.Describe("delete-device-nickname", http.MethodDelete, item, "Remove the nickname of one of your devices", owner, 204, 404),
		func(ctx context.Context, in *deviceIn) (*route.Empty, error) {
			return nil, s.replaceNickname(ctx, core.CallerOf(ctx), in.Device, nil)
		})
}

func readNicknames(tx *store.Tx, account string) (DeviceNicknames, error) {
	out := DeviceNicknames{map[string]DeviceNickname{}}
	_, err := store.All(tx, listNicknames, []any{account}, func(row store.Row) (device string, err error) {
		var nickname DeviceNickname
		err = row.Scan(&device, &nickname.Key, &nickname.Data)
		out.Nicknames[device] = nickname
		return device, err
	})
	return out, err
}

func (s *Service) replaceNickname(ctx context.Context, c *core.Caller, device string, nickname *DeviceNickname) error {
	if !input.IsStorable(device) {
		return core.NotFound("device")
	}
	return s.core.ReportError(ctx, s.core.Update(ctx, func(tx *store.Tx) error {
		d, err := core.FindDevice(tx, device)
		if errors.Is(err, store.ErrNone) || err == nil && (d.Account != c.Account.ID || d.Closed != 0) {
			return core.NotFound("device")
		} else if err != nil {
			return err
		}
		if _, err = tx.Exec(deleteNickname, d.ID); err == nil && nickname != nil {
			_, err = tx.Exec(insertNickname, d.ID, nickname.Key, nickname.Data)
		}
		return err
	}))
}
