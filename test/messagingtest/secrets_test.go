//go:build linux

package messagingtest

import (
	"bytes"
	"context"
	"crypto/ed25519"
	"errors"
	"os"
	"path/filepath"
	"testing"

	"github.com/sotto-edge/sotto/client/kms"
	"github.com/sotto-edge/sotto/feature/messaging/content"
	"github.com/sotto-edge/sotto/internal/auth/certfile"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
	"github.com/sotto-edge/sotto/kms/door"
	kmswire "github.com/sotto-edge/sotto/kms/wire"
	"github.com/sotto-edge/sotto/test/lab/messaginglab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/secretscan"
)

// expectNoSecrets searches the core's memory, the data directory with its database and blobs, and the
// log. The control is metadata that must be found, which shows that the search works.
func expectNoSecrets(t *testing.T, lab *messaginglab.Lab, secrets map[string][]byte, control string) {
	t.Helper()
	secrets["control"] = []byte(control)
	needles, inLog := secretscan.New(secrets), map[string]bool{}
	needles.Search([]byte(lab.Log()+control), inLog)
	for place, found := range map[string]map[string]bool{
		"memory": needles.SearchMemory(t, lab.PID()), "files": needles.SearchFiles(t, lab.DataDir), "log": inLog,
	} {
		if !found["control"] {
			t.Errorf("the control is not in the core's %s", place)
		}
		if delete(found, "control"); len(found) > 0 {
			t.Errorf("in the core's %s: %v", place, found)
		}
	}
}

// expectNoKey checks that the KMS admits the account of a service, and refuses it a key.
func expectNoKey(t *testing.T, lab *messaginglab.Lab, dir, service, kind string, key kmswire.URI) {
	t.Helper()
	keyFile := bytes.TrimSpace(must.Get(os.ReadFile(content.KeyFile(dir, service)))(t))
	signer, _, err := kms.ServiceCredentials(key.Host, service, kind, keyFile)
	must.Succeed(t, err)
	dial := door.Dial(datadir.KMSSocket(filepath.Join(lab.DataDir, "kms")))
	cfg := kms.Config{
		Domain: key.Host, Client: "test", Roots: must.Get(certfile.LoadPool(datadir.KMSCertificate(lab.DataDir)))(t),
		Dial: func(ctx context.Context) (kms.Conn, error) { return dial(ctx) },
	}
	cfg.Key, cfg.Token, err = kms.ServiceCredentials(key.Host, content.AccountName(service, signer.Public().(ed25519.PublicKey)), kind, keyFile)
	must.Succeed(t, err)
	client := must.Get(kms.New(cfg))(t)
	defer client.Close()
	if must.Get(client.Consented(must.Context(t)))(t) {
		t.Errorf("the KMS reports consent to %s", service)
	}
	if _, err := client.Key(must.Context(t), key); !errors.Is(err, kmswire.Refuse(kmswire.StatusForbidden, "")) {
		t.Errorf("%s fetched a key without consent: %v", service, err)
	}
}
