package identity_test

import (
	"crypto/ed25519"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"encoding/binary"
	"encoding/json"
	"net/http"
	"slices"
	"testing"

	"github.com/sotto-edge/sotto/control/identity/wire"
)

const (
	webOrigin     = "https://meet.example.org"
	consoleOrigin = "https://meet.example.org:8444"

	userPresent, userVerified, hasCredential = 0x01, 0x04, 0x40
)

// authenticator is a browser with an Ed25519 passkey. Tests change its fields to get bad responses.
type authenticator struct {
	key          ed25519.PrivateKey
	id           []byte
	user         string
	origin, host string
	flags        byte
	counter      uint32
}

var encodeURL = base64.RawURLEncoding.EncodeToString

func (a authenticator) buildData(kind string, options json.RawMessage, flags byte) (clientData, authenticatorData []byte) {
	var parsed struct{ Challenge string }
	_ = json.Unmarshal(options, &parsed)
	clientData, _ = json.Marshal(map[string]string{"type": "webauthn." + kind, "challenge": parsed.Challenge, "origin": a.origin})
	host := sha256.Sum256([]byte(a.host))
	return clientData, binary.BigEndian.AppendUint32(append(host[:], a.flags|flags), a.counter)
}

func (a authenticator) buildResponse(flow string, response map[string]string) wire.FactorResponse {
	credential, _ := json.Marshal(map[string]any{"id": encodeURL(a.id), "rawId": encodeURL(a.id), "type": "public-key", "response": response})
	return wire.FactorResponse{Flow: flow, Credential: credential}
}

func (a authenticator) create(options wire.PasskeyOptions) wire.FactorResponse {
	clientData, data := a.buildData("create", options.Create, hasCredential)
	coseKey := append([]byte("\xa4\x01\x01\x03\x27\x20\x06\x21\x58\x20"), a.key.Public().(ed25519.PublicKey)...)
	data = slices.Concat(data, make([]byte, 16), []byte{0, byte(len(a.id))}, a.id, coseKey)
	object := slices.Concat([]byte("\xa3\x63fmt\x64none\x67attStmt\xa0\x68authData\x58"), []byte{byte(len(data))}, data)
	return a.buildResponse(options.Flow, map[string]string{"clientDataJSON": encodeURL(clientData), "attestationObject": encodeURL(object)})
}

func (a authenticator) get(options wire.PasskeyOptions) wire.FactorResponse {
	clientData, data := a.buildData("get", options.Get, 0)
	hash := sha256.Sum256(clientData)
	return a.buildResponse(options.Flow, map[string]string{
		"clientDataJSON": encodeURL(clientData), "authenticatorData": encodeURL(data), "userHandle": encodeURL([]byte(a.user)),
		"signature": encodeURL(ed25519.Sign(a.key, slices.Concat(data, hash[:]))),
	})
}

func (r *rig) registerPasskey(d device, a authenticator) error {
	r.Helper()
	var options wire.PasskeyOptions
	r.do(d, http.MethodPost, "/v1/me/factors/passkey", wire.PasskeyOrigin{Origin: webOrigin}, &options)
	return d.Do(r.Context(), http.MethodPost, "/v1/me/factors", a.create(options), nil)
}

func (r *rig) addPasskey(d device) authenticator {
	r.Helper()
	var me wire.Person
	r.do(d, http.MethodGet, "/v1/me", nil, &me)
	a := authenticator{key: newKey(r), id: []byte(rand.Text()), user: me.ID, origin: webOrigin, host: "meet.example.org", flags: userPresent | userVerified, counter: 1}
	if err := r.registerPasskey(d, a); err != nil {
		r.Fatalf("%v: %+v", err, r.last())
	}
	return a
}

// signInWithPasskey is passwordless if name is empty.
func (r *rig) signInWithPasskey(name, origin string, a authenticator) error {
	d, step := r.device(), wire.SecondFactorStep{}
	if name != "" {
		d, step = r.beginSecondStep(name)
	}
	options, err := d.PasskeyOptions(r.Context(), wire.PasskeyRequest{Origin: origin, Flow: step.Flow})
	if err == nil {
		_, err = d.SubmitFactor(r.Context(), a.get(options))
	}
	if err == nil {
		err = d.Do(r.Context(), http.MethodGet, "/v1/me", nil, nil)
	}
	return err
}

func TestPasskeys(t *testing.T) {
	each(t, func(r *rig) {
		alice := r.first()
		bob, _ := r.join(alice, "bob")
		good, ofBob := r.addPasskey(alice), r.addPasskey(bob)
		r.requireFactor(wire.RequiredForEveryone)
		r.refused(r.registerPasskey(bob, good), http.StatusForbidden, wire.CodePasskeyRefused)
		for _, name := range []string{"alice", ""} {
			for _, origin := range []string{webOrigin, consoleOrigin} {
				good.counter, good.origin = good.counter+1, origin
				if err := r.signInWithPasskey(name, origin, good); err != nil {
					r.Fatalf("user %q at %s: %v, %+v", name, origin, err, r.last())
				}
			}
		}

		good.counter, good.origin = good.counter+1, webOrigin
		for fault, change := range map[string]func(*authenticator){
			"another origin":      func(a *authenticator) { a.origin = "https://login.meet.example.org" },
			"another RP ID":       func(a *authenticator) { a.host = "example.org" },
			"another key":         func(a *authenticator) { a.key = ofBob.key },
			"another user handle": func(a *authenticator) { a.user = ofBob.user },
			"unknown credential":  func(a *authenticator) { a.id = []byte("unknown") },
			"repeated counter":    func(a *authenticator) { a.counter-- },
			"no user presence":    func(a *authenticator) { a.flags = userVerified },
		} {
			for _, name := range []string{"alice", ""} {
				faulty := good
				change(&faulty)
				r.refused(r.signInWithPasskey(name, webOrigin, faulty), http.StatusForbidden, wire.CodePasskeyRefused)
				if last := r.last(); last.Outcome != "refused" {
					r.Errorf("%s, user %q: %+v", fault, name, last)
				}
			}
		}
		ofBob.counter++
		r.refused(r.signInWithPasskey("alice", webOrigin, ofBob), http.StatusForbidden, wire.CodePasskeyRefused)

		elsewhere := good
		elsewhere.origin, elsewhere.host = "https://admin.example.org", "admin.example.org"
		r.refused(r.signInWithPasskey("alice", elsewhere.origin, elsewhere), http.StatusConflict, wire.CodePasskeyHost)
		r.refused(r.signInWithPasskey("", elsewhere.origin, elsewhere), http.StatusForbidden, wire.CodePasskeyRefused)
		for _, origin := range []string{"", "https://192.0.2.1", "https://[::1]:8444", "http://meet.example.org", webOrigin + "/", "https://a@meet.example.org"} {
			r.refused(r.signInWithPasskey("", origin, good), http.StatusBadRequest, wire.CodePasskeyOrigin)
		}

		good.flags = userPresent // a security key without a PIN is one factor
		r.refused(r.signInWithPasskey("", webOrigin, good), http.StatusForbidden, wire.CodePasskeyRefused)
		if err := r.signInWithPasskey("alice", webOrigin, good); err != nil {
			r.Error(err)
		}

		// A passwordless flow accepts neither a code nor the response to another challenge.
		d := r.device()
		old, _ := d.PasskeyOptions(r.Context(), wire.PasskeyRequest{Origin: webOrigin})
		current, _ := d.PasskeyOptions(r.Context(), wire.PasskeyRequest{Origin: webOrigin})
		old.Flow = current.Flow
		for _, response := range []wire.FactorResponse{ofBob.get(old), {Flow: current.Flow, Code: "123456"}} {
			_, err := d.SubmitFactor(r.Context(), response)
			r.refused(err, http.StatusForbidden, wire.CodePasskeyRefused)
		}
		r.operator(http.MethodPut, "/v1/users/"+ofBob.user, `{"state":"disabled"}`)
		r.refused(r.signInWithPasskey("", webOrigin, ofBob), http.StatusUnauthorized, wire.CodeSignIn)
	})
}
