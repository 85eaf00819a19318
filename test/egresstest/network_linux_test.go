package egresstest

import (
	"crypto/tls"
	"fmt"
	"io"
	"log"
	"net"
	"net/http"
	"net/http/httputil"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/appliancelab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/netns"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// The addresses of the namespace. The firewall lets only proxySource connect to the other two.
const (
	internetAddress = "198.18.7.1"
	intranetAddress = "198.18.7.2"
	proxySource     = "198.18.7.3"
	proxyAddress    = "127.0.0.1:3128"
	interceptPort   = "3129"
)

// hosts is known only to the proxy.
const hosts = internetAddress + " mock.example.net acme.example.net a.example.net b.example.net\n" + intranetAddress + " wiki.example.net\n"

const squidConfig = `
visible_hostname proxy.example.net
pid_filename none
cache deny all
cache_mem 0
cache_log DIR/cache.log
access_log stdio:DIR/access.log
netdb_filename none
pinger_enable off
shutdown_lifetime 0 seconds
dns_nameservers 127.0.0.1
hosts_file DIR/hosts
tcp_outgoing_address ` + proxySource + `
tls_outgoing_options cafile=DIR/internet.pem
sslcrtd_program /usr/lib/squid/security_file_certgen
http_upgrade_request_protocols websocket allow all
auth_param basic program /usr/lib/squid/basic_ncsa_auth DIR/passwords
acl private dst ` + intranetAddress + `
http_access deny private
`

const (
	inspection    = " ssl-bump tls-cert=DIR/proxy.pem tls-key=DIR/proxy.key\nacl hello at_step SslBump1\nssl_bump peek hello\nssl_bump bump all\n"
	authenticated = "acl users proxy_auth REQUIRED\nhttp_access allow users\nhttp_access deny all\n"
)

// proxyKind is one way to run Squid.
type proxyKind struct {
	config      string
	trusted     string // the only CA that the binary trusts
	transparent bool
}

var (
	tunneling   = proxyKind{config: "http_port " + proxyAddress + "\n" + authenticated, trusted: "internet.pem"}
	inspecting  = proxyKind{config: "http_port " + proxyAddress + inspection + authenticated, trusted: "proxy.pem"}
	transparent = proxyKind{
		config:  "http_port " + proxyAddress + "\nhttps_port 127.0.0.1:" + interceptPort + " intercept" + inspection + "http_access allow all\n",
		trusted: "proxy.pem", transparent: true,
	}
)

func TestMain(m *testing.M) {
	if suite.Selected(suite.Operations) && netns.Possible() == nil {
		if done, err := netns.Enter(); err != nil {
			fmt.Fprintln(os.Stderr, err)
			os.Exit(1)
		} else if done {
			return
		}
	}
	m.Run()
}

// network is a proxy, and an HTTPS server that stands for all hosts behind it.
type network struct {
	dir, caFile string
	mux         *http.ServeMux

	mu       sync.Mutex
	requests []string // "METHOD HOST/PATH"
}

// startNetwork also sets the environment that the test's processes inherit.
func startNetwork(t *testing.T, kind proxyKind) *network {
	suite.Require(t, suite.Operations)
	suite.RequireRoot(t)
	if !netns.Inside() {
		suite.Missing(t, "network namespaces", "install iproute2")
	}
	dir := lab.TempDir(t)
	must.Succeed(t, os.Chmod(dir, 0o777)) // Squid and the services run as other users
	n := &network{dir: dir, caFile: filepath.Join(dir, kind.trusted), mux: http.NewServeMux()}
	// Squid looks for an address only in the common name.
	n.createCertificate(t, "internet", "-subj", "/CN="+internetAddress, "-addext", "subjectAltName=DNS:*.example.net,IP:"+internetAddress)
	n.createCertificate(t, "proxy", "-subj", "/CN=Inspecting proxy")
	for _, address := range []string{internetAddress, intranetAddress, proxySource} {
		runTool(t, "ip", "address", "replace", address+"/32", "dev", "lo")
	}
	addRule(t, "filter", "-p tcp --dport 443 ! -s "+proxySource+" ! -d 127.0.0.1 -j REJECT")
	n.startServer(t)
	if conn, err := net.Dial("tcp", internetAddress+":443"); err == nil {
		conn.Close()
		t.Fatal("the server is reachable without the proxy")
	}
	n.startSquid(t, kind)
	t.Setenv("SSL_CERT_FILE", n.caFile)
	for _, name := range []string{"HTTPS_PROXY", "HTTP_PROXY", "NO_PROXY"} {
		t.Setenv(name, "")
		t.Setenv(strings.ToLower(name), "")
	}
	if kind.transparent {
		addRule(t, "nat", "-p tcp --dport 443 ! -s "+proxySource+" -j REDIRECT --to-ports "+interceptPort)
	} else {
		t.Setenv("HTTPS_PROXY", "http://sotto:p%40ss@"+proxyAddress)
	}
	return n
}

func runTool(t *testing.T, name string, args ...string) string {
	t.Helper()
	code, stdout, stderr := lab.RunCommand(t, nil, exec.Command(suite.RequireTool(t, name), args...))
	if code != 0 {
		t.Fatalf("%s %v: %s", name, args, stderr)
	}
	return stdout
}

// addRule adds a firewall rule for outgoing packets until the test ends.
func addRule(t *testing.T, table, rule string) {
	runTool(t, "iptables", strings.Fields("-t "+table+" -A OUTPUT "+rule)...)
	t.Cleanup(func() { runTool(t, "iptables", strings.Fields("-t "+table+" -D OUTPUT "+rule)...) })
}

// createCertificate writes a self-signed CA certificate to NAME.pem, and its key to NAME.key.
func (n *network) createCertificate(t *testing.T, name string, flags ...string) {
	base := filepath.Join(n.dir, name)
	runTool(t, "openssl", append([]string{"req", "-x509", "-newkey", "rsa:2048", "-noenc", "-out", base + ".pem", "-keyout", base + ".key"}, flags...)...)
	must.Succeed(t, os.Chmod(base+".pem", 0o644), os.Chmod(base+".key", 0o644))
}

func (n *network) startServer(t *testing.T) {
	certificate := must.Get(tls.LoadX509KeyPair(filepath.Join(n.dir, "internet.pem"), filepath.Join(n.dir, "internet.key")))(t)
	listener := must.Get(tls.Listen("tcp", ":443", &tls.Config{Certificates: []tls.Certificate{certificate}}))(t)
	n.mux.HandleFunc("/", func(_ http.ResponseWriter, r *http.Request) { _, _ = io.Copy(io.Discard, r.Body) })
	server := &http.Server{ErrorLog: log.New(io.Discard, "", 0), Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		n.mu.Lock()
		n.requests = append(n.requests, r.Method+" "+r.Host+r.URL.Path)
		n.mu.Unlock()
		n.mux.ServeHTTP(w, r)
	})}
	go func() { _ = server.Serve(listener) }()
	t.Cleanup(func() { _ = server.Close() })
}

func (n *network) startSquid(t *testing.T, kind proxyKind) {
	for name, text := range map[string]string{
		"hosts": hosts, "passwords": "sotto:" + runTool(t, "openssl", "passwd", "-apr1", "p@ss"),
		"squid.conf": strings.ReplaceAll(squidConfig+kind.config, "DIR", n.dir),
	} {
		must.Succeed(t, os.Chmod(lab.WriteFile(t, filepath.Join(n.dir, name), text), 0o644))
	}
	// The service name keeps its shared memory apart from that of other instances.
	name := fmt.Sprintf("sotto%d", os.Getpid())
	squid := lab.StartProcess(t, nil, exec.Command(suite.RequireTool(t, "squid"), "-N", "-d1", "-n", name, "-f", filepath.Join(n.dir, "squid.conf")))
	squid.AwaitOutput(t, "Accepting ")
	t.Cleanup(func() { lab.LogIfFailed(t, "the proxy's requests", n.readProxyLog()) })
}

func (n *network) readProxyLog() string {
	text, _ := os.ReadFile(filepath.Join(n.dir, "access.log"))
	return string(text)
}

// publish makes a server on loopback available as https://HOST behind the proxy.
func (n *network) publish(t *testing.T, host, server string) {
	target := must.Get(url.Parse(server))(t)
	n.mux.Handle(host+"/", &httputil.ReverseProxy{
		Rewrite:   func(r *httputil.ProxyRequest) { r.Out.URL.Scheme, r.Out.URL.Host = target.Scheme, target.Host },
		Transport: &http.Transport{TLSClientConfig: appliancelab.InsecureTLS()}, FlushInterval: -1, ErrorLog: log.New(io.Discard, "", 0),
	})
}

// hasReceived reports whether a request that starts with "METHOD HOST/PATH" has arrived.
func (n *network) hasReceived(prefix string) bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	return slices.ContainsFunc(n.requests, func(request string) bool { return strings.HasPrefix(request, prefix) })
}

func (n *network) awaitRequests(t *testing.T, prefixes ...string) {
	t.Helper()
	for _, prefix := range prefixes {
		must.WaitFor(t, prefix, func() bool { return n.hasReceived(prefix) })
	}
}
