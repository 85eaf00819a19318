package identity_test

import (
	"net/http"
	"testing"

	"github.com/sotto-edge/sotto/control/identity/wire"
	"github.com/sotto-edge/sotto/feature/identity/devices"
	"github.com/sotto-edge/sotto/test/lab/must"
)

func TestNicknameBelongsToOneDeviceID(t *testing.T) {
	each(t, func(r *rig) {
		alice := r.first()
		bob, session := r.join(alice, "bob")
		path, nickname := "/v1/devices/"+session.Device.ID+"/nickname", devices.DeviceNickname{Key: "kms://example.org/keys/1", Data: []byte("ciphertext")}
		r.refused(alice.Do(r.Context(), http.MethodPut, path, nickname, nil), http.StatusNotFound, "not_found")
		if err := bob.Do(r.Context(), http.MethodPut, path, map[string]any{"key": nickname.Key, "data": nil}, nil); err == nil {
			r.Error("a nickname without data was accepted")
		}
		for range 2 {
			r.do(bob, http.MethodPut, path, nickname, nil)
		}
		var got, later devices.DeviceNicknames
		if r.do(bob, http.MethodGet, "/v1/me/device-nicknames", nil, &got); len(got.Nicknames) != 1 || string(got.Nicknames[session.Device.ID].Data) != "ciphertext" {
			r.Errorf("nicknames: %+v", got)
		}
		session = must.Get(bob.SignIn(r.Context(), wire.SignIn{Email: session.User.Email, Password: secret}))(r.T)
		if r.do(bob, http.MethodGet, "/v1/me/device-nicknames", nil, &later); later.Nicknames[session.Device.ID].Data != nil {
			r.Errorf("a new device ID has the ciphertext of another: %+v", later)
		}
	})
}
