package httpapi

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/danielgtaylor/huma/v2"

	"github.com/sotto-edge/sotto/control/problem"
	"github.com/sotto-edge/sotto/internal/net/strictapi"
)

func countRefusals() (sum int64) {
	for _, count := range strictapi.ReadStats().Refused {
		sum += count
	}
	return sum
}

func TestOperationsRefuseWhatTheyDoNotDeclare(t *testing.T) {
	type member struct {
		Role string `json:"role,omitempty"`
	}
	type change struct {
		Body struct {
			Members []member          `json:"members,omitempty"`
			ByName  map[string]member `json:"byName,omitempty"`
		}
	}
	type options struct {
		Force bool `query:"force"`
	}
	type choice struct {
		Mode string `query:"mode" enum:"off,on"`
	}
	api := New(Config{
		Title: "Test", DescriptionPath: "/openapi.json", Query: []*huma.Param{{Name: "node", In: "query"}},
		IsLink: func(_ context.Context, op *huma.Operation) bool { return op.Path == "/link" },
	})
	api.UseMiddleware(func(ctx huma.Context, next func(huma.Context)) {
		if ctx.URL().Path == "/private" {
			_ = huma.WriteErr(api, ctx, http.StatusUnauthorized, "sign in")
			return
		}
		next(ctx)
	})
	huma.Put(api, "/things", func(context.Context, *change) (*struct{}, error) { return nil, nil })
	huma.Post(api, "/modes", func(context.Context, *choice) (*struct{}, error) { return nil, nil })
	for _, path := range []string{"/things", "/link", "/private"} {
		huma.Post(api, path, func(context.Context, *options) (*struct{}, error) { return nil, nil })
	}

	for _, c := range []struct{ request, body, want string }{
		{"POST /things?force=true&node=a", "{}", "204 "},
		{"POST /things?forse=secret", "", `422 unknown query parameter "forse"; remove it, or use one of: force, node`},
		{"POST /things", `{"force":"secret"}`, `422 unexpected body with "force"; send the request without a body, and put options in the query: force, node`},
		{"POST /modes?mode=", "", `422 the query parameter "mode" is empty; remove it, or set it to one of: off, on`},
		{"POST /modes?mode=on", "", "204 "},
		{"POST /modes", "", "204 "},
		{"POST /link?newer=1", `{"newer":1}`, "204 "},
		{"POST /private?forse=1", "", "401 sign in"},
		{"PUT /things", `{"members":[{"role":"a"}]}`, "204 "},
		{"PUT /things?force=true", "{}", `422 unknown query parameter "force"; remove it, or use one of: node`},
		{"PUT /things", `{"a.b":"secret","c":1}`, `422 unknown fields "a.b", "c"; remove them, or use one of: byName, members`},
		{"PUT /things", `{"members":[{},{"rol":"secret"}]}`, `422 unknown field "members[1].rol"; remove it, or use one of: role`},
		{"PUT /things", `{"byName":{"ann":{"rol":"secret"}}}`, `422 unknown field "byName.ann.rol"; remove it, or use one of: role`},
		{"PUT /things", `{"members":[{"role":"secret"}],"members":[]}`, `400 the field "members" is repeated; send each field once`},
		{"GET /openapi.json?v=1", "", `422 unknown query parameter "v"`},
	} {
		method, target, _ := strings.Cut(c.request, " ")
		w, before := httptest.NewRecorder(), countRefusals()
		api.Mux.ServeHTTP(w, httptest.NewRequest(method, target, strings.NewReader(c.body)))
		var body problem.Problem
		_ = json.Unmarshal(w.Body.Bytes(), &body) // a success has no body
		if got := fmt.Sprint(w.Code, " ", body.Detail); got != c.want || strings.Contains(w.Body.String(), "secret") {
			t.Errorf("%s %s: got %d %s, want %s", c.request, c.body, w.Code, w.Body, c.want)
		}
		if counted := countRefusals() - before; counted > 1 || (counted == 1) != (body.Code == "bad_request") {
			t.Errorf("%s %s: counted %d times", c.request, c.body, counted)
		}
	}
}
