package identity_test

import (
	"bytes"
	"image"
	"image/jpeg"
	"net/http"
	"slices"
	"testing"

	"github.com/sotto-edge/sotto/control/identity/wire"
	"github.com/sotto-edge/sotto/feature/identity/photos"
	"github.com/sotto-edge/sotto/internal/auth/issuer"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/test/lab/must"
)

// Row DV10.
func TestPhotos(t *testing.T) {
	encodeImage := func(width int) []byte {
		var out bytes.Buffer
		must.Succeed(t, jpeg.Encode(&out, image.NewGray(image.Rect(0, 0, width, 192)), nil))
		return out.Bytes()
	}
	valid := encodeImage(192)
	each(t, func(r *rig) {
		ctx, admin := r.Context(), r.first()
		bob, session := r.join(admin, "bob")
		user, path := "/v1/users/"+session.User.ID, "/v1/directory/photos/"+session.User.ID
		for _, invalid := range [][]byte{valid[:2], []byte("<svg/>"), valid[:len(valid)-200], encodeImage(193)} {
			r.refused(bob.Do(ctx, http.MethodPut, "/v1/me/photo", photos.Photo{Image: invalid}, nil), 400, "bad_request")
		}
		tagged := photos.Photo{Image: slices.Concat(valid[:2], []byte("\xff\xe1\x00\x0eExif\x00\x00secret"), valid[2:], []byte("secret"))}
		r.do(bob, http.MethodPut, "/v1/me/photo", tagged, nil)
		r.refused(admin.Do(ctx, http.MethodGet, path+"?version=WRONG", nil, nil), 404, "not_found")
		r.refused(admin.Do(ctx, http.MethodGet, issuer.PhotosPath+"?domain="+session.Domain+"&ids="+session.User.ID, nil, nil), 403, "forbidden")
		var own issuer.PhotoVersions
		r.do(bob, http.MethodGet, "/v1/me/photo", nil, &own)
		path += "?version=" + own.Versions[session.User.ID]
		var got photos.Photo
		r.do(admin, http.MethodGet, path, nil, &got)
		if must.Get(jpeg.Decode(bytes.NewReader(got.Image)))(r); bytes.Contains(got.Image, []byte("secret")) {
			r.Error("the photo has kept its metadata")
		}
		r.do(admin, http.MethodPut, user, wire.UserChange{State: new("disabled")}, nil)
		r.refused(admin.Do(ctx, http.MethodGet, path, nil, nil), 404, "not_found")
		r.do(admin, http.MethodDelete, user, nil, nil)
		var stored int
		must.Succeed(r, r.store.View(ctx, func(tx *store.Tx) error {
			return tx.One(store.NewDomain("test", nil).Query(`SELECT count(*) FROM id_photo`), nil, &stored)
		}))
		if stored != 0 {
			r.Error("the photo has outlasted its account")
		}
	})
}
