//go:build linux

package messagingtest

import (
	"flag"
	"io"
	"net/http"
	"os"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/sotto-edge/sotto/internal/messaging/wire"
)

var update = flag.Bool("update", false, "rewrite docs/messaging-openapi.json")

func TestOpenAPIDocument(t *testing.T) {
	t.Parallel()
	const golden = "../../../docs/messaging-openapi.json"
	lab := startLab(t, "")
	response := must((&http.Client{Transport: lab.Transport}).Get(lab.URL + wire.BasePath + "/openapi.json"))(t)
	defer response.Body.Close()
	got := must(io.ReadAll(response.Body))(t)
	if *update {
		check(t, os.WriteFile(golden, got, 0o644))
	}
	if diff := cmp.Diff(string(must(os.ReadFile(golden))(t)), string(got)); diff != "" {
		t.Errorf("the document differs (-docs +served); run with -update:\n%s", diff)
	}
}
