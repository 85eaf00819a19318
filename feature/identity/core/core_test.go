package core

import (
	"encoding/json"
	"testing"

	"github.com/sotto-edge/sotto/control/identity/wire"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/storetest"
)

// A client may repeat a request at an instance of another release, which compares its hash. The expected
// texts are those of version 1.2.0.
func TestRequestEncodingIsStable(t *testing.T) {
	var name string // a request's text arrives as JSON, whose decoder replaces invalid UTF-8
	must.Succeed(t, json.Unmarshal([]byte("\"<&>\u2028\xff\""), &name))
	const encoded = `"\u003c\u0026\u003e\u2028` + "\ufffd" + `"`

	db := storetest.Open(t, storetest.SQLite.Fresh(t))
	for want, request := range map[string]any{
		`["invite","example.org",` + encoded + `,null]`:                                            []any{"invite", "example.org", name, []string(nil)},
		`{"name":` + encoded + `}`:                                                                 wire.NewIntegration{Name: name},
		`{"name":` + encoded + `,"thumbprint":""}`:                                                 wire.NewBot{Name: name},
		`{"integration":"","thumbprint":""}`:                                                       wire.NewApproval{},
		`{"name":"","scopes":null,"grantTypes":null}`:                                              wire.NewOAuthClient{},
		`{"domain":"","name":` + encoded + `,"mailDomains":null,"created":"0001-01-01T00:00:00Z"}`: wire.Organisation{Name: name},
	} {
		key := store.Key{Scope: "identity operator", ID: want, Request: []byte(want)}
		_, _, err := db.Once(t.Context(), key, func(*store.Tx) ([]byte, error) { return []byte(`"first"`), nil })
		must.Succeed(t, err)
		got, err := UpdateOnce(t.Context(), &Core{store: db}, NewOperator(""), key.ID, request, func(*store.Tx) (string, error) { return "second", nil })
		if got != "first" {
			t.Errorf("%s is not recognized as %s: %v", must.Get(json.Marshal(request))(t), want, err)
		}
	}
}
