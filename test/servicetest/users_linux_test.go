package servicetest

import (
	"context"
	"crypto/aes"
	"crypto/cipher"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/client"
	"github.com/sotto-edge/sotto/control/identity/wire"
	"github.com/sotto-edge/sotto/internal/auth/id"
	kmswire "github.com/sotto-edge/sotto/kms/wire"
	"github.com/sotto-edge/sotto/test/lab/appliancelab"
)

// usersVariable makes the test binary the clients of Alice and Bob, so that their memory can be
// searched. They sign up, share a key, exchange an encrypted message in a meeting, print a
// usersReport and run until their input ends. The variable's value is a usersTask in JSON.
const usersVariable = "SOTTO_TEST_USERS"

func TestMain(m *testing.M) {
	task := os.Getenv(usersVariable)
	if task == "" {
		os.Exit(m.Run())
	}
	if err := runUsers(task); err != nil {
		fmt.Println(err)
		os.Exit(1)
	}
}

// usersTask tells Alice and Bob where to sign up.
type usersTask struct {
	URL         string // of the appliance
	Certificate []byte // of the appliance, PEM
	Invitations [2]string
}

// usersReport is what Alice and Bob tell the test.
type usersReport struct {
	Space   kmswire.URI
	Key     kmswire.URI       // of the space
	Secrets map[string][]byte // raw keys and texts
	Cloud   string            // Alice's token for the appliance, which has seen it
	Meeting string            // the room, which the appliance knows
}

func runUsers(task string) error {
	ctx, cancel := context.WithTimeout(context.Background(), 2*time.Minute)
	defer cancel()
	var s usersTask
	if err := json.Unmarshal([]byte(task), &s); err != nil {
		return err
	}
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(s.Certificate)
	trust := &tls.Config{RootCAs: roots}
	site := appliancelab.Site{URL: s.URL, HTTP: &http.Client{Transport: &http.Transport{TLSClientConfig: trust}}}

	var both [2]*appliancelab.User
	secrets := map[string][]byte{}
	for i, name := range []string{"alice", "bob"} {
		password := "long and drawn " + id.Secret()
		p, err := site.SignUp(ctx, wire.SignUp{Email: name + "@mail.example", Name: name, Password: password, Code: s.Invitations[i]})
		if err != nil {
			return fmt.Errorf("%s: %w", name, err)
		}
		defer func() { _ = p.Close() }()
		both[i] = p
		for what, text := range map[string]string{"password": password, "KMS token": p.Session.KMSToken, "refresh token": p.Session.RefreshToken} {
			secrets[what+" of "+name] = []byte(text)
		}
		secrets["device key of "+name] = p.DeviceKey.Seed()
	}
	alice, bob := both[0], both[1]
	space, err := alice.Keys.CreateResource(ctx, kmswire.NewResource{AuthIDs: []string{bob.Session.User.ID}, Count: 1})
	if err != nil {
		return err
	}
	aliceKey, err := appliancelab.RetryUnavailable(ctx, func() (kmswire.Key, error) { return alice.Keys.Key(ctx, space.Current) })
	if err != nil {
		return err
	}
	bobKey, err := appliancelab.RetryUnavailable(ctx, func() (kmswire.Key, error) { return bob.Keys.Key(ctx, space.Current) })
	if err != nil {
		return err
	}
	secrets["content key"] = aliceKey.Material.Expose()
	message := "the harvest is on the ninth, " + id.Secret()
	secrets["what Alice wrote"] = []byte(message)

	// Alice opens the meeting with her account, which shows the appliance her cloud token.
	m, err := appliancelab.Site{URL: s.URL, HTTP: &http.Client{Transport: alice.Account.Appliance(site.HTTP.Transport)}}.CreateMeeting(ctx)
	if err != nil {
		return err
	}
	if err := exchangeMessage(ctx, client.Config{URL: s.URL, Room: m.Room, Name: "somebody", TLS: trust, Data: true}, aliceKey, bobKey, message); err != nil {
		return err
	}
	cloud, err := alice.Account.Session(ctx)
	if err != nil {
		return err
	}
	if err := json.NewEncoder(os.Stdout).Encode(usersReport{space.URI, space.Current, secrets, cloud.CloudToken, m.Room}); err != nil {
		return err
	}
	_, err = io.Copy(io.Discard, os.Stdin) // until the test has searched this process
	if !aliceKey.Material.Equal(bobKey.Material) {
		err = errors.New("two keys")
	}
	return err
}

// exchangeMessage sends a message on a data channel, sealed with one copy of a key and opened with the other.
func exchangeMessage(ctx context.Context, cfg client.Config, aliceKey, bobKey kmswire.Key, message string) error {
	seal, err := newRandomNonceAEAD(aliceKey)
	if err != nil {
		return err
	}
	unseal, err := newRandomNonceAEAD(bobKey)
	if err != nil {
		return err
	}
	var clients [2]*client.Client
	for i := range clients {
		cfg.Plaintext = true
		c, err := client.Join(ctx, cfg)
		if err != nil {
			return err
		}
		defer func() { _ = c.Close() }()
		if err := c.Connected(ctx); err != nil {
			return err
		}
		clients[i] = c
	}
	channel, err := clients[0].OpenData(ctx, "whisper", client.DataOptions{})
	if err != nil {
		return err
	}
	again := time.NewTicker(100 * time.Millisecond) // a message is lost if the receiver's channels are not open yet
	defer again.Stop()
	for {
		if err := channel.Send(seal.Seal(nil, nil, []byte(message), nil)); err != nil {
			return err
		}
		select {
		case m := <-clients[1].Data():
			text, err := unseal.Open(nil, nil, m.Data, nil)
			if err == nil && string(text) != message {
				err = errors.New("another message arrived")
			}
			return err
		case <-again.C:
		case <-ctx.Done():
			return fmt.Errorf("no message arrived: %w", ctx.Err())
		}
	}
}

func newRandomNonceAEAD(k kmswire.Key) (cipher.AEAD, error) {
	block, err := aes.NewCipher(k.Material.Expose())
	if err != nil {
		return nil, err
	}
	return cipher.NewGCMWithRandomNonce(block)
}
