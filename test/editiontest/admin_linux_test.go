package editiontest

import (
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/must"
)

// The operations of missing features answer with a client error, and the others work.
func TestEdgeAnswersEveryAdminOperation(t *testing.T) {
	t.Parallel()
	a, ctx := startEdge(t, lab.Config{TOML: "turn = {enabled = true, guard = false}"}), must.Context(t)
	room, _ := a.CreateAndJoin(t, a.URL, a.ReadOwnerToken(t))
	var description struct{ Paths map[string]map[string]any }
	must.Succeed(t, a.Admin(ctx, http.MethodGet, "/openapi.json", nil, &description))
	parameter, served := regexp.MustCompile(`\{\w+\}`), 0
	for path, methods := range description.Paths {
		for method := range methods {
			if method == "delete" && strings.HasSuffix(path, "{room}") || strings.HasSuffix(path, "/upgrade") {
				continue // would end the meeting or the process
			}
			var body any
			if method = strings.ToUpper(method); method != http.MethodGet && method != http.MethodDelete {
				body = struct{}{}
			}
			target := parameter.ReplaceAllString(strings.ReplaceAll(path, "{room}", room), "none")
			status, response, err := a.Request(ctx, method, target, body)
			if err != nil || status >= 500 {
				t.Errorf("%s %s: status %d, error %v: %s", method, path, status, err, response)
			}
			if status < 300 {
				served++
			}
		}
	}
	if served < 20 {
		t.Errorf("only %d operations have succeeded", served)
	}
}

func TestEdgeIsOneProcessWithoutFindingsOfMissingFeatures(t *testing.T) {
	t.Parallel()
	a, ctx := startEdge(t, lab.Config{Services: true}), must.Context(t) // with the default kms.domain and identity.domain
	for _, file := range must.Get(filepath.Glob(fmt.Sprintf("/proc/%d/task/*/children", a.PID())))(t) {
		if children, _ := os.ReadFile(file); len(children) > 0 { // the thread may have ended
			t.Errorf("child processes: %s", children)
		}
	}
	report, _, _ := a.Exec(ctx, "doctor", "--config", a.ConfigFile) // the machine may have faults
	if !strings.Contains(report, "no backups are scheduled") || regexp.MustCompile(`(?i)kms|identity`).MatchString(report) {
		t.Errorf("doctor:\n%s", report)
	}
	if status, text := a.Send(t, http.MethodGet, a.URL+"/api/v1/branding", ""); status != http.StatusOK || text != "{}" {
		t.Errorf("branding: %d %s", status, text)
	}
	a.ExpectCtl(t, 1, "sotto-edge does not have this setting", "settings", "set", "recording.enabled=true")
	if list := a.ExpectCtl(t, 0, "turn.enabled", "settings"); strings.Contains(list, "sip.") {
		t.Errorf("settings of a missing feature are offered:\n%s", list)
	}
	a.ExpectCtl(t, 0, "", "settings", "set", "history.keep_days=5", "--yes")
}

func TestEdgeRevokesANamedToken(t *testing.T) {
	t.Parallel()
	a := startEdge(t, lab.Config{})
	issue := func(name string) string {
		return strings.Fields(a.ExpectCtl(t, 0, "expires", "tokens", "opener", "--name", name, "--lifetime", "720h"))[0]
	}
	create := func(token string) int {
		status, _ := a.Send(t, http.MethodPost, a.URL+"/api/v1/meetings", "{}", "Authorization", "Bearer "+token)
		return status
	}
	ben, cleo := issue("Ben"), issue("伊藤 Cleo")
	a.CreateAndJoin(t, a.URL, ben)
	list := a.ExpectCtl(t, 0, `"伊藤 Cleo"`, "grants", "--kind", "opener-token")
	row := regexp.MustCompile(`(?m)^(\S+) +opener-token .*"Ben"`).FindStringSubmatch(list)
	if row == nil {
		t.Fatalf("the token is not listed:\n%s", list)
	}
	a.ExpectCtl(t, 0, "revoked", "grants", "revoke", row[1])
	if revoked, other := create(ben), create(cleo); revoked != http.StatusUnauthorized || other != http.StatusCreated {
		t.Errorf("the revoked token gets status %d, and the other %d", revoked, other)
	}
	if list = a.ExpectCtl(t, 0, "Cleo", "grants"); strings.Contains(list, "Ben") {
		t.Errorf("the revoked token is listed:\n%s", list)
	}
}

func TestEdgeUpgradesInPlace(t *testing.T) {
	t.Parallel()
	a := startEdge(t, lab.Config{TOML: `cluster.name = "n1"`})
	room, _ := a.CreateAndJoin(t, a.URL, a.ReadOwnerToken(t))
	before := a.PID()
	a.ExpectCtl(t, 0, "", "node", "upgrade", "n1")
	a.ExpectCtl(t, 0, room, "conferences", "list")
	if a.PID() == before {
		t.Error("the process is the same")
	}
}
