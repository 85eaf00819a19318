//go:build linux

package chaostest

import (
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/patronitest"
	"github.com/sotto-edge/sotto/test/lab/s3test"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// A site is three nodes with all services and etcd, two database servers, a load balancer and an S3
// store, each on its own machine. The clients are in the test's namespace.
type site struct {
	*lab.Lab
	database *patronitest.Cluster
	servers  []*lab.Machine // the machines that are not nodes
	config   string         // of every node
}

const nodeConfig = `
server = {url = %q, admin_listen = "0.0.0.0:8444", trusted_proxies = [%q]}
messaging = {files_bucket = %q, files_credentials = %q}
store.database = %q
kms.database = %q
identity.database = %q
sip = {enabled = true, tls_listen = "", database = %q, secret_key = "the key that the gateways of the chaos suite share"}
`

func startSite(t *testing.T) *site {
	s := &site{Lab: lab.Start(t, lab.Config{Nodes: 3, Namespaces: true, SharedURL: true, NoBalancer: true, Services: true, Manual: true})}
	artifacts := t.ArtifactDir() // a temporary one must outlive the cleanup
	t.Cleanup(func() {
		for _, n := range s.Nodes {
			lab.WriteFile(t, filepath.Join(artifacts, n.Name+".log"), n.Log())
		}
	})
	balancer := s.startServer(t, 10)
	s.URL = "https://" + balancer.Addr.String()
	storage := s.startServer(t, 11)
	bucket := s3test.StartAt(t, storage.Addr, storage.Do, s.CertFile, s.KeyFile)
	t.Setenv("SSL_CERT_FILE", s.CertFile)
	s.database = patronitest.Start(t, patronitest.Config{
		Servers:  []*lab.Machine{s.startServer(t, 21), s.startServer(t, 22)},
		Etcd:     []*lab.Machine{&s.Nodes[0].Machine, &s.Nodes[1].Machine, &s.Nodes[2].Machine},
		Settings: readPatroniSettings(t),
	})
	create := s.database.CreateDatabase
	s.config = fmt.Sprintf(nodeConfig, s.URL, balancer.Addr, bucket.URL, s3test.Credentials,
		create("sotto_core"), create("sotto_kms"), create("sotto_identity"), create("sotto_sip"))
	if os.Getenv("CHAOS_PGBOUNCER") != "" {
		s.config = s.database.StartPoolers(s.startServer(t, 23)).Replace(s.config)
	}
	for _, n := range s.Nodes {
		s.configureNode(t, n)
	}
	must.Succeed(t, s.Form(must.Context(t)))
	for _, n := range s.Nodes[1:] {
		must.Succeed(t, lab.JoinServices(must.Context(t), n, s.Nodes[0]))
	}
	s.awaitNodes(t)
	s.startBalancer(t, balancer)
	return s
}

func (s *site) startServer(t *testing.T, number int) *lab.Machine {
	m := lab.StartMachine(t, s.Lab, number)
	s.servers = append(s.servers, m)
	return m
}

func (s *site) configureNode(t *testing.T, n *lab.Node) {
	own := fmt.Sprintf("sip.name = %q\ncluster = {name = %[1]q, region = 'center', advertise = '%s:%d'}", n.Name, n.Addr, n.Ports.Cluster)
	must.Succeed(t, n.Configure(s.config), n.Configure(own))
}

func readFile(t *testing.T, path ...string) string {
	return string(must.Get(os.ReadFile(filepath.Join(path...)))(t))
}

// readPatroniSettings returns the settings that the manual recommends.
func readPatroniSettings(t *testing.T) string {
	_, section, _ := strings.Cut(readFile(t, suite.Root(t), "docs/operate/storage.md"), "### Database failover")
	_, block, _ := strings.Cut(section, "```yaml\n")
	settings, _, found := strings.Cut(block, "```")
	if !found {
		t.Fatal("the manual has no settings for Patroni")
	}
	return settings
}

// startBalancer runs the shipped configuration with the site's addresses and certificate.
func (s *site) startBalancer(t *testing.T, m *lab.Machine) {
	config := strings.NewReplacer(
		"10.0.0.1", s.Nodes[0].Addr.String(), "10.0.0.2", s.Nodes[1].Addr.String(), "10.0.0.3", s.Nodes[2].Addr.String(),
		"meet.example.org", "localhost", "/etc/haproxy/sotto-ca.pem", s.CertFile, "log /dev/log", "log stdout",
		"/etc/haproxy/sotto.pem", lab.WriteFile(t, "sotto.pem", readFile(t, s.CertFile)+readFile(t, s.KeyFile)),
	).Replace(readFile(t, suite.Root(t), "deploy/haproxy/haproxy.cfg"))
	lab.StartProcess(t, m, exec.Command(suite.RequireTool(t, "haproxy"), "-db", "-f", lab.WriteFile(t, "haproxy.cfg", config)))
	must.WaitFor(t, "the load balancer", func() bool {
		response, err := (&http.Client{Transport: s.newTransport()}).Get(s.URL + "/api/v1/identity")
		return err == nil && response.Body.Close() == nil && response.StatusCode == http.StatusOK
	})
}

func (s *site) newTransport() *http.Transport { return &http.Transport{TLSClientConfig: s.TLS.Clone()} }

func (s *site) awaitNodes(t *testing.T) {
	must.Succeed(t, s.WaitForMembers(must.Context(t), s.Nodes...))
	for _, n := range s.Nodes {
		must.Succeed(t, lab.WaitForServices(must.Context(t), n))
	}
}

// listSearchNodes returns only two nodes, so that the loss of one must show in the status.
func (s *site) listSearchNodes() []*lab.Node { return s.Nodes[:2] }

// enableSearch has two officers approve the content processes.
func (s *site) enableSearch(t *testing.T) {
	first := s.Nodes[0]
	var officers []string
	for _, name := range []string{"olga", "otto"} {
		credential := must.Get(first.Run(must.Context(t), "kms", "officers", "add", name, "--config", first.ConfigFile))(t)
		officers = append(officers, lab.WriteFile(t, name, credential))
	}
	for _, n := range s.listSearchNodes() {
		for _, file := range officers {
			must.Get(n.Run(must.Context(t), "content", "enable", "search", "--officer-file", file, "--config", n.ConfigFile))(t)
		}
	}
}
