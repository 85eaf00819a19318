//go:build linux

package messagingtest

import (
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/sotto-edge/sotto/client/messaging"
	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/test/lab/messaginglab"
	"github.com/sotto-edge/sotto/test/lab/must"
)

// awaitFailingPeer waits until doctor names exactly these services of a peer.
func awaitFailingPeer(t *testing.T, l *messaginglab.Lab, peer string, services ...string) {
	t.Helper()
	must.Succeed(t, must.Poll(must.Context(t), func() error {
		status, _, err := l.Request(must.Context(t), http.MethodGet, "/readyz?strict", nil)
		report, _ := l.Run(must.Context(t), "doctor", "--config", l.ConfigFile) // it fails with a fault
		var named []string
		for _, service := range []string{"messaging", "KMS"} {
			if strings.Contains(report, service+" of the peer "+peer) {
				named = append(named, service)
			}
		}
		if fmt.Sprint(named) != fmt.Sprint(services) || len(services) > 0 && status == http.StatusOK {
			err = errors.Join(err, fmt.Errorf("want a failure of %v; /readyz?strict has the status %d, and doctor says:\n%s", services, status, report))
		}
		return err
	}))
}

// Nobody uses the link, and the frozen peer closes no connection.
func TestCutLinkNamesThePeer(t *testing.T) {
	t.Parallel()
	p := startPartners(t)
	must.Succeed(t, syscall.Kill(p.b.PID(), syscall.SIGSTOP))
	func() {
		defer func() { must.Succeed(t, syscall.Kill(p.b.PID(), syscall.SIGCONT)) }()
		awaitFailingPeer(t, p.a, "b.example", "messaging", "KMS")
	}()
	awaitFailingPeer(t, p.a, "b.example")
}

// The steps are those of "Replace a certificate" in docs/administer/federation.md.
func TestNewKMSCertificate(t *testing.T) {
	t.Parallel()
	p := startPartners(t)
	must.Succeed(t, p.b.EnableService(must.Context(t), wire.SearchService))
	his, _ := shareGroup(t, p.bob, p.alice, "at b")
	send(t, his, "quarterly figures")

	must.Succeed(t, p.b.Stop())
	for _, file := range []string{"static-seed", "certificate.pem", "certificate-key.pem"} {
		must.Succeed(t, os.Remove(filepath.Join(p.b.DataDir, "kms", file)))
	}
	must.Succeed(t, p.b.Restart(must.Context(t)))
	bob := must.Get(p.b.SignIn(must.Context(t), "Bob"))(t)
	must.Eventually(t, func() error {
		found, err := bob.Search(must.Context(t), messaging.Query{Text: "quarterly"})
		if err == nil && len(found.Hits) != 1 {
			err = fmt.Errorf("found %+v", found)
		}
		return err
	})
	awaitFailingPeer(t, p.a, "b.example", "KMS")
	awaitFailingPeer(t, p.b, "a.example", "KMS")

	must.Succeed(t, p.a.Stop())
	must.Succeed(t, p.a.TrustPeers(p.b))
	must.Succeed(t, p.a.Restart(must.Context(t)))
	awaitFailingPeer(t, p.a, "b.example")
	awaitFailingPeer(t, p.b, "a.example")
	expectTexts(t, must.Get(must.Get(p.a.SignIn(must.Context(t), "Alice"))(t).Space(must.Context(t), his.ID()))(t), "quarterly figures")
}
