package main

import (
	"bytes"
	"context"
	"crypto/ed25519"
	"crypto/x509"
	"encoding/json"
	"errors"
	"log"
	"net/http"
	"strings"
	"time"

	"github.com/coder/websocket"

	"github.com/sotto-edge/sotto/client"
	"github.com/sotto-edge/sotto/client/identity"
	"github.com/sotto-edge/sotto/client/kms"
	identitywire "github.com/sotto-edge/sotto/control/identity/wire"
	"github.com/sotto-edge/sotto/kms/link"
	kmswire "github.com/sotto-edge/sotto/kms/wire"
	"github.com/sotto-edge/sotto/signaling/wire"
)

const password = "violet tractor umbrella 58 granite"

// record is what populate has created.
type record struct {
	Email, UserID string
	Key           kmswire.URI
	KeyMaterial   []byte
	OpenRoom      string
	LobbyRoom     string
	ClosedRoom    string // the caller closes it
}

// populate creates an account, a key and rooms. Its arguments are an email address and an invitation code.
func populate(ctx context.Context, url string, args []string) {
	email, code := args[0], args[1]
	account, device := connectIdentity(url)
	session := must(account.SignUp(ctx, identitywire.SignUp{Email: email, Name: email, Password: password, Code: code}))
	keys := connectKMS(ctx, url, email, account, device)
	resource := must(keys.CreateResource(ctx, kmswire.NewResource{Count: 1}))
	r := record{Email: email, UserID: session.User.ID, Key: resource.Current, KeyMaterial: fetchKey(ctx, keys, resource.Current)}
	for _, room := range []*string{&r.OpenRoom, &r.LobbyRoom, &r.ClosedRoom} {
		meeting := must(client.OpenMeeting(ctx, url, insecure, ""))
		*room = meeting.Room
		host := must(client.Join(ctx, client.Config{URL: url, Room: meeting.Room, HostToken: meeting.HostToken, Name: "host", TLS: insecure}))
		check(host.SetDoor(ctx, wire.Door{Lobby: room == &r.LobbyRoom}))
		check(host.Leave(ctx))
	}
	printRecord(r)
}

func verify(ctx context.Context, url string, args []string) {
	r := parseRecord[record](args[0])
	account, device := connectIdentity(url)
	if session := must(account.SignIn(ctx, identitywire.SignIn{Email: r.Email, Password: password})); session.User.ID != r.UserID {
		log.Fatalf("%s has the ID %s, want %s", r.Email, session.User.ID, r.UserID)
	}
	if !bytes.Equal(fetchKey(ctx, connectKMS(ctx, url, r.Email, account, device), r.Key), r.KeyMaterial) {
		log.Fatalf("the key %v has changed", r.Key)
	}
	for room, want := range map[string]wire.Code{r.OpenRoom: "", r.LobbyRoom: "lobby", r.ClosedRoom: "room_closed"} {
		var got wire.Code
		c, err := client.Join(ctx, client.Config{URL: url, Room: room, Name: "guest", TLS: insecure})
		if refusal, ok := errors.AsType[*wire.Error](err); ok {
			got = refusal.Code
		} else {
			check(must(c, err).Leave(ctx))
		}
		if got != want {
			log.Fatalf("joining %s: error code %q, want %q", room, got, want)
		}
	}
}

var web = &http.Client{Transport: &http.Transport{TLSClientConfig: insecure}}

// dialService returns a dialer for a service that the server relays to.
func dialService(url, service, domain string) func(context.Context) (link.Conn, error) {
	return func(ctx context.Context) (link.Conn, error) {
		conn, _, err := websocket.Dial(ctx, strings.Replace(url, "https:", "wss:", 1)+"/"+service+"/"+domain,
			&websocket.DialOptions{HTTPClient: web, Subprotocols: []string{"sotto." + service + ".v1"}})
		if err != nil {
			return nil, err
		}
		return link.Socket(conn), nil
	}
}

func certPool(certificates [][]byte) *x509.CertPool {
	pool := x509.NewCertPool()
	for _, der := range certificates {
		pool.AddCert(must(x509.ParseCertificate(der)))
	}
	return pool
}

func dialIdentity(url string) *identity.Sealed {
	var service struct {
		Domain string
		Roots  [][]byte
	}
	response := must(web.Get(url + "/api/v1/identity"))
	defer response.Body.Close()
	check(json.NewDecoder(response.Body).Decode(&service))
	return &identity.Sealed{Domain: service.Domain, Roots: certPool(service.Roots), Dial: dialService(url, "identity", service.Domain)}
}

func generateKey() ed25519.PrivateKey {
	_, key, err := ed25519.GenerateKey(nil)
	check(err)
	return key
}

// connectIdentity returns a new device that is not signed in, and its key.
func connectIdentity(url string) (*identity.Client, ed25519.PrivateKey) {
	channel, device := dialIdentity(url), generateKey()
	return must(identity.New(identity.Config{Domain: channel.Domain, Key: device, HTTP: channel})), device
}

// retry repeats a call for up to a minute: the services learn about each other after they start.
func retry(call func() error) {
	deadline := time.Now().Add(time.Minute)
	for err := call(); err != nil; err = call() {
		if time.Now().After(deadline) {
			panic(err)
		}
		time.Sleep(50 * time.Millisecond)
	}
}

func connectKMS(ctx context.Context, url, email string, account *identity.Client, device ed25519.PrivateKey) *kms.Client {
	var service *identitywire.KeyService
	retry(func() error {
		if service = must(account.Bootstrap(ctx, email)).KMS; service == nil {
			return errors.New("the identity service names no KMS")
		}
		return nil
	})
	dial := dialService(url, "kms", service.Domain)
	keys := must(kms.New(kms.Config{
		Domain: service.Domain, Roots: certPool(service.Roots), Client: "test", Key: device,
		Token: account.KMSToken, Another: account.AnotherKMSToken,
		Dial: func(ctx context.Context) (kms.Conn, error) { return dial(ctx) },
	}))
	retry(func() error { return keys.Ping(ctx) })
	return keys
}

func fetchKey(ctx context.Context, keys *kms.Client, uri kmswire.URI) []byte {
	var key kmswire.Key
	retry(func() (err error) {
		key, err = keys.Key(ctx, uri)
		return err
	})
	return key.Material.Expose()
}
