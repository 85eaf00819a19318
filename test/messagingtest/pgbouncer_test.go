//go:build linux

package messagingtest

import (
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/client/messaging"
	"github.com/sotto-edge/sotto/test/lab/messaginglab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/storetest"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// All three databases are behind a pooler in transaction mode.
func TestPgBouncer(t *testing.T) {
	suite.Require(t, suite.Operations)
	t.Parallel()
	fresh := storetest.PgBouncer(t)
	core := fmt.Sprintf("[store]\ndatabase = %q\n", fresh())
	lab := messaginglab.Start(t, core+fmt.Sprintf("[kms]\ndatabase = %q\n[identity]\ndatabase = %q\n", fresh(), fresh()))
	ctx := must.Context(t)
	space := must.Get(lab.Admin.CreateGroup(ctx, messaging.Group{Title: "pooled"}))(t)
	for i := range 20 {
		send(t, space, fmt.Sprint(i))
	}
	response := must.Get((&http.Client{Transport: lab.Transport}).Post(lab.URL+"/api/v1/meetings", "application/json", strings.NewReader("{}")))(t)
	if must.Succeed(t, response.Body.Close()); response.StatusCode != http.StatusCreated {
		t.Errorf("create a meeting: %s", response.Status)
	}
	other := filepath.Join(t.TempDir(), "sotto.toml")
	must.Succeed(t, os.WriteFile(other, []byte("[media]\nport = 0\n[server]\nlisten = '127.0.0.1:0'\nadmin_listen = '127.0.0.1:0'\n"+core), 0o600))
	if out, err := lab.Run(ctx, "serve", "--config", other, "--data", t.TempDir()); !strings.Contains(out, "another Sotto appliance") {
		t.Errorf("a second appliance: %v", err)
	}

	must.Succeed(t, lab.Kill())
	must.Succeed(t, lab.Restart(ctx))
	device := must.Get(lab.SignIn(ctx, "Admin"))(t)
	if spaces := must.Get(device.Spaces(ctx))(t); len(spaces) != 1 || spaces[0].Title != "pooled" || spaces[0].Sequence != 20 {
		t.Errorf("after a restart: %+v", spaces)
	}
	if strings.Contains(lab.Log(), "SQLSTATE") {
		t.Error("the log has database errors")
	}
}
