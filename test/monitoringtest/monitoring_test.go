//go:build linux

// Package monitoringtest checks deploy/monitoring and the API descriptions with the tools that read them.
package monitoringtest

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"filippo.io/age"

	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/storetest"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

const (
	root      = "../.."
	directory = root + "/deploy/monitoring"
)

func findTool(t *testing.T, name string) string {
	t.Helper()
	suite.Require(t, suite.Operations)
	return suite.RequireTool(t, name)
}

// Rows AU3, FR2 and FR4: every alert has a case in which it fires, and one in which it does not.
func TestAlertRules(t *testing.T) {
	promtool := findTool(t, "promtool")
	if out, err := exec.Command(promtool, "test", "rules", directory+"/alerts_test.yml").CombinedOutput(); err != nil {
		t.Errorf("%v\n%s", err, out)
	}
	cases := string(must.Get(os.ReadFile(directory + "/alerts_test.yml"))(t))
	for _, alert := range regexp.MustCompile(`alert: (\w+)`).FindAllSubmatch(must.Get(os.ReadFile(directory+"/alerts.yml"))(t), -1) {
		if name := string(alert[1]); !strings.Contains(cases, "- name: "+name+"\n") || !strings.Contains(cases, name+" is quiet") {
			t.Errorf("%s lacks a test case", name)
		}
	}
}

// Rows C18 and A13.
func TestOpenAPIDocuments(t *testing.T) {
	linter := exec.Command(findTool(t, "redocly"), "lint", "--format=stylish")
	documents := must.Get(filepath.Glob(root + "/docs/*-openapi.json"))(t)
	linter.Args, linter.Env = append(linter.Args, documents...), append(os.Environ(), "REDOCLY_TELEMETRY=off", "REDOCLY_SUPPRESS_UPDATE_NOTICE=true")
	if out, err := linter.CombinedOutput(); err != nil || len(documents) < 4 {
		t.Errorf("%d documents: %v\n%s", len(documents), err, out)
	}
}

// startNode starts a cluster of one node with every feature that has metrics.
func startNode(t *testing.T) *lab.Node {
	storetest.Need(t)
	receiver := httptest.NewServer(http.NotFoundHandler())
	t.Cleanup(receiver.Close)
	backups := lab.TempDir(t)
	return lab.Start(t, lab.Config{Cluster: true, Services: true, TOML: fmt.Sprintf(`
turn = {enabled = true, engine = "batch", listen = "127.0.0.1:0", tls_listen = "", relay_addresses = ["127.0.0.1"]}
sip = {enabled = true, listen = "127.0.0.1:0", tls_listen = "", first_port = 0, last_port = 0}
webhooks.urls = [%q]
backup = {keys = [%q], to = [%q]}
`, receiver.URL, must.Get(age.GenerateX25519Identity())(t).Recipient(), backups)}).Nodes[0]
}

// startPrometheus scrapes a node, and returns a function that counts the series of a query.
func startPrometheus(t *testing.T, program string, n *lab.Node) func(query string) (int, error) {
	// The scrape configuration is that of the manual.
	manual := string(must.Get(os.ReadFile(root + "/docs/operate/monitoring.md"))(t))
	config := strings.NewReplacer(
		"/etc/prometheus/sotto-admin.pem", filepath.Join(n.DataDir, "admin", "cert.pem"),
		"127.0.0.1:8444", strings.TrimPrefix(n.AdminURL, "https://"),
		"/usr/share/sotto/monitoring", must.Get(filepath.Abs(directory))(t),
	).Replace(regexp.MustCompile("(?s)```yaml\n(.*?)```").FindStringSubmatch(manual)[1])
	dir := t.TempDir()
	if err := os.WriteFile(dir+"/prometheus.yml", []byte(config+"global: {scrape_interval: 1s}\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	address := lab.ReserveAddress(t)
	lab.StartProcess(t, nil, exec.Command(program, "--config.file="+dir+"/prometheus.yml", "--storage.tsdb.path="+dir, "--web.listen-address="+address))
	return func(query string) (int, error) {
		response, err := http.PostForm("http://"+address+"/api/v1/query", url.Values{"query": {query}})
		if err != nil {
			return 0, err
		}
		defer response.Body.Close()
		var reply struct {
			Error string
			Data  struct{ Result []any }
		}
		if err := json.NewDecoder(response.Body).Decode(&reply); err != nil || reply.Error != "" {
			return 0, fmt.Errorf("%s: %s", response.Status, reply.Error)
		}
		return len(reply.Data.Result), nil
	}
}

func listDashboardQueries(t *testing.T) (queries []string) {
	var dashboard struct {
		Panels []struct{ Targets []struct{ Expr string } }
	}
	if err := json.Unmarshal(must.Get(os.ReadFile(directory+"/dashboard.json"))(t), &dashboard); err != nil {
		t.Fatal(err)
	}
	for _, panel := range dashboard.Panels {
		for _, target := range panel.Targets {
			queries = append(queries, strings.NewReplacer("$instance", ".+", "$__rate_interval", "1m").Replace(target.Expr))
		}
	}
	if len(queries) == 0 {
		t.Fatal("the dashboard has no query")
	}
	return queries
}

// Rows AU3, C18 and A13: each query of the dashboard and each metric of the alerts has data in a real
// Prometheus, and promtool objects to no metric.
func TestPrometheus(t *testing.T) {
	program, promtool := findTool(t, "prometheus"), findTool(t, "promtool")
	ctx, cancel := context.WithTimeout(t.Context(), 3*time.Minute)
	defer cancel()
	n := startNode(t)
	count := startPrometheus(t, program, n)
	selectors := regexp.MustCompile(`sotto_\w+(\{[^}]*\})?`).FindAllString(string(must.Get(os.ReadFile(directory+"/alerts.yml"))(t)), -1)
	for _, query := range slices.Concat(listDashboardQueries(t), selectors) {
		if err := must.Poll(ctx, func() error {
			series, err := count(query)
			if err == nil && series == 0 {
				err = fmt.Errorf("no data for %s", query)
			}
			return err
		}); err != nil {
			t.Error(err)
		}
	}

	_, metrics, err := n.Request(t.Context(), http.MethodGet, "/metrics", nil)
	if err != nil {
		t.Fatal(err)
	}
	check := exec.Command(promtool, "check", "metrics")
	check.Stdin = strings.NewReader(string(metrics))
	if out, err := check.CombinedOutput(); err != nil {
		t.Errorf("promtool: %v\n%s", err, out)
	}
}
