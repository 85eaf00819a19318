package messagingtest

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/sotto-edge/sotto/client/messaging"
	"github.com/sotto-edge/sotto/test/lab/messaginglab"
	"github.com/sotto-edge/sotto/test/lab/must"
)

func TestOpenClientFollowsANewKMSCertificate(t *testing.T) {
	t.Parallel()
	l := messaginglab.Start(t, "")
	alice := must.Get(l.SignUp(must.Context(t), "Alice"))(t)
	must.Get(alice.CreateGroup(must.Context(t), messaging.Group{Title: "Before"}))(t)

	must.Succeed(t, l.Stop())
	for _, name := range []string{"static-seed", "certificate.pem", "certificate-key.pem"} {
		must.Succeed(t, os.Remove(filepath.Join(l.DataDir, "kms", name)))
	}
	must.Succeed(t, l.Restart(must.Context(t)))
	must.Eventually(t, func() error { // the identity service gets a copy of the new certificate
		_, err := alice.CreateGroup(must.Context(t), messaging.Group{Title: "After"})
		return err
	})
}
