//go:build linux

package messagingtest

import (
	"flag"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/test/lab/messaginglab"
	"github.com/sotto-edge/sotto/test/lab/must"
)

var update = flag.Bool("update", false, "rewrite the OpenAPI files of messaging")

// Row A13.
func TestOpenAPIDocument(t *testing.T) {
	t.Parallel()
	lab := messaginglab.Start(t, "")
	client := &http.Client{Transport: lab.Transport}
	compareDocument(t, "messaging", must.Get(client.Get(lab.URL+wire.BasePath+"/openapi.json"))(t))
	request := must.Get(http.NewRequestWithContext(t.Context(), http.MethodGet, lab.AdminURL+"/admin/v1/messaging/openapi.json", nil))(t)
	request.Header.Set("Authorization", "Bearer "+strings.TrimSpace(string(must.Get(os.ReadFile(filepath.Join(lab.DataDir, "admin", "token")))(t))))
	compareDocument(t, "messaging-admin", must.Get(client.Do(request))(t))
}

func compareDocument(t *testing.T, name string, response *http.Response) {
	t.Helper()
	golden := "../../docs/" + name + "-openapi.json"
	defer response.Body.Close()
	got := must.Get(io.ReadAll(response.Body))(t)
	if *update {
		must.Succeed(t, os.WriteFile(golden, got, 0o644))
	}
	if diff := cmp.Diff(string(must.Get(os.ReadFile(golden))(t)), string(got)); diff != "" {
		t.Errorf("the document differs (-docs +served); run with -update:\n%s", diff)
	}
}
