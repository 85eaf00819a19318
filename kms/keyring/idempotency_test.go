package keyring_test

import (
	"encoding/json"
	"testing"

	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/kms/wire"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/storetest"
)

// A client may repeat a request at an instance of another release, which compares its hash. The expected
// text is that of version 1.2.0.
func TestRequestEncodingIsStable(t *testing.T) {
	r := start(t, storetest.SQLite.Fresh(t), nil)
	var members []string
	must.Succeed(t, json.Unmarshal([]byte("[\"<&>\u2028\xff\"]"), &members))
	r.space(with(user("alice"), "1"), wire.NewResource{AuthIDs: members, Count: 1})

	const want = `["create resource",["\u003c\u0026\u003e\u2028` + "\ufffd" + `"],null,false,[],1]`
	key := store.Key{Scope: "kms " + host + " alice@" + host, ID: "1", Request: []byte(want)}
	if _, repeated, err := r.store.Once(t.Context(), key, func(*store.Tx) ([]byte, error) { return nil, nil }); !repeated {
		t.Errorf("the request is not recognized: %v", err)
	}
}
