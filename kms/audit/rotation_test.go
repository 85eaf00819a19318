package audit_test

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/kms/audit"
	"github.com/sotto-edge/sotto/kms/seal"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/storetest"
)

var selectKey = attack.Query(`SELECT kek, wrapped FROM audit_key WHERE org = ?`)

func TestRotationRetiresTheMACKey(t *testing.T) {
	storetest.Each(t, func(t *testing.T, e storetest.Engine) {
		s, b, l := start(t, e.Fresh(t))
		otherNode := audit.New(b, time.Now)
		rotate := func() {
			must.Succeed(t, s.Update(t.Context(), func(tx *store.Tx) error {
				return errors.Join(b.NewKEK(tx, "a"), l.RotateKey(tx, "a"), b.DropKEKs(tx, "a"))
			}))
		}
		verify := func() []audit.Problem { return must.Get(otherNode.Verify(t.Context(), s, "a"))(t).Problems }
		appendRows(t, s, otherNode, "a", 3)
		var stolen seal.Key
		var second audit.Row
		must.Succeed(t, s.View(t.Context(), func(tx *store.Tx) (err error) {
			var box seal.Box
			must.Succeed(t, tx.One(selectKey, []any{"a"}, &box.KEK, &box.Bytes))
			second = must.Get(audit.Rows(tx, "a", 1, 1))(t)[0]
			stolen, err = b.Unwrap(tx, seal.Place{Org: "a", Kind: "audit", ID: "head"}, box)
			return err
		}))
		truncate := func() {
			mac := hmac.New(sha256.New, stolen.Expose())
			mac.Write(append(append(binary.BigEndian.AppendUint64([]byte("sotto kms audit head 1\x00"), 2), second.Hash[:]...), 'a'))
			exec(t, s, remove, "a", 3, 100)
			exec(t, s, oldHead, 2, second.Hash[:], mac.Sum(nil), "a")
		}
		if truncate(); len(verify()) > 0 {
			t.Fatalf("the stolen key does not even work before the rotation: %v", verify())
		}

		if rotate(); len(verify()) > 0 {
			t.Errorf("after a rotation: %v", verify())
		}
		if appendRows(t, s, otherNode, "a", 1); len(verify()) > 0 {
			t.Errorf("after another node's record: %v", verify())
		}
		if truncate(); len(verify()) == 0 {
			t.Error("the stolen key still authenticates a head")
		}
		if rotate(); len(verify()) == 0 {
			t.Error("a rotation has authenticated the forged head")
		}
	})
}
