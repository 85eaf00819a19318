package setup

import (
	"encoding/json"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/internal/storage/datadir"
	"github.com/sotto-edge/sotto/kms/ops"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// The KMS appoints the officer, and its response is lost. TestSetupWithBucket repeats the request to a real KMS.
func TestOfficerOutlivesInterrupt(t *testing.T) {
	dir, appointed := t.TempDir(), make(chan string, 2)
	must.Succeed(t, os.Mkdir(datadir.KMS(dir), 0o700))
	listener := must.Get(net.Listen("unix", datadir.KMSOpsSocket(datadir.KMS(dir))))(t)
	defer listener.Close()
	go func() {
		_ = http.Serve(listener, http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
			var officer ops.Named
			_ = json.NewDecoder(r.Body).Decode(&officer) // an empty credential fails the test
			appointed <- officer.Credential
			panic(http.ErrAbortHandler)
		}))
	}()
	for range 2 {
		p := &plan{Config: Config{Stderr: io.Discard}, state: must.Get(loadState(t.Context(), dir+"/sotto.toml", false))(t), dataDir: dir}
		if (installer{plan: p}).appointOfficer(t.Context()) == nil {
			t.Fatal("no error without a response")
		}
	}
	if first, second := <-appointed, <-appointed; first == "" || first != second {
		t.Errorf("the runs sent the credentials %q and %q", first, second)
	}
}

func TestDamagedSealKeyIsReported(t *testing.T) {
	in := installer{plan: &plan{Config: Config{Stderr: io.Discard}, dataDir: t.TempDir()}}
	file := in.locateSealKey()
	must.Succeed(t, in.createSealKey(t.Context()), os.MkdirAll(filepath.Dir(file), 0o700), os.WriteFile(file, []byte("damaged"), 0o600))
	if err := in.createSealKey(t.Context()); err == nil || !strings.Contains(err.Error(), file) {
		t.Errorf("got %v", err)
	}
}

func TestUnreadableTLSKeyIsReported(t *testing.T) {
	suite.RequireRoot(t)
	p := &plan{managed: true}
	p.appliance.TLS.CertFile = os.DevNull
	must.Succeed(t, p.describeServer().CheckTLSFiles("nobody"))
	p.appliance.TLS.KeyFile = filepath.Join(t.TempDir(), "tls.key")
	must.Succeed(t, os.WriteFile(p.appliance.TLS.KeyFile, nil, 0o600))
	if err := p.describeServer().CheckTLSFiles("nobody"); err == nil || !strings.Contains(err.Error(), "tls.key") {
		t.Errorf("got %v", err)
	}
}

func TestSelfSignedCertificateIsExplained(t *testing.T) {
	for _, tt := range []struct {
		host, certFile string
		proxy, want    bool
	}{
		{"meet.sotto.test", "", false, true},
		{"198.18.0.1", "", false, true},
		{"meet.sotto.test", "own.pem", false, false},
		{"meet.sotto.test", "", true, false},
	} {
		var out strings.Builder
		p := &plan{Config: Config{Stderr: &out}, dataDir: t.TempDir()}
		p.appliance.Server.URL, p.appliance.TLS.CertFile, p.BehindProxy = "https://"+tt.host, tt.certFile, tt.proxy
		must.Succeed(t, p.describeServer().AwaitCertificate(t.Context()))
		if strings.Contains(out.String(), "needs a public DNS name") != tt.want {
			t.Errorf("%+v: printed %q", tt, &out)
		}
	}
}
