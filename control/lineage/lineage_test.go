package lineage

import (
	"bytes"
	"testing"
	"time"

	"filippo.io/age"

	"github.com/sotto-edge/sotto/test/lab/must"
)

type lineRecipient struct{ Line }

func (r lineRecipient) Wrap([]byte) ([]*age.Stanza, error) { return r.AppendStanza(nil) }

func FuzzReadHeader(f *testing.F) {
	var valid bytes.Buffer
	line := Begin("parent", time.Unix(1, 0), time.Unix(2, 0))
	must.Succeed(f, must.Get(age.Encrypt(&valid, lineRecipient{line}))(f).Close())
	f.Add(valid.Bytes())
	f.Fuzz(func(t *testing.T, file []byte) {
		h, _ := ReadHeader(bytes.NewReader(file))
		if !validID().MatchString(h.ID) || bytes.Equal(file, valid.Bytes()) && h.Line != line {
			t.Errorf("read %+v", h)
		}
	})
}
