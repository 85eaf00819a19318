//go:build since812db1cf

package main

import (
	"context"
	"crypto/ed25519"
	"crypto/hmac"
	"crypto/sha1"
	"crypto/sha256"
	"encoding/base32"
	"encoding/base64"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"time"

	"github.com/sotto-edge/sotto/control/identity/wire"
)

func init() { actions["write-factors"], actions["check-factors"] = writeFactors, checkFactors }

// The web client as passkeys and identity providers know it. Nothing connects to it.
const (
	webHost   = "meet.example.org"
	webOrigin = "https://" + webHost
)

// factorsRecord holds the second factors of an account.
type factorsRecord struct {
	Email, UserID, TOTPSecret, RecoveryCode string
	Passkey                                 ed25519.PrivateKey
}

// writeFactors creates an account with an authenticator app and a passkey. Its arguments are an email
// address and an invitation code.
func writeFactors(ctx context.Context, url string, args []string) {
	device := signUp(ctx, url, args[0], args[1])
	var enrollment wire.TOTPEnrollment
	var codes wire.RecoveryCodes
	check(device.Do(ctx, http.MethodPost, "/v1/me/factors/totp", nil, &enrollment))
	check(device.Do(ctx, http.MethodPost, "/v1/me/factors", wire.FactorResponse{Flow: enrollment.Flow, Code: computeTOTP(enrollment.Secret, 0)}, &codes))
	r := factorsRecord{
		Email: args[0], UserID: must(device.Session(ctx)).User.ID,
		TOTPSecret: enrollment.Secret, RecoveryCode: codes.RecoveryCodes[0], Passkey: generateKey(),
	}
	var options wire.PasskeyOptions
	check(device.Do(ctx, http.MethodPost, "/v1/me/factors/passkey", wire.PasskeyOrigin{Origin: webOrigin}, &options))
	check(device.Do(ctx, http.MethodPost, "/v1/me/factors", r.createPasskey(options), nil))
	printRecord(r)
}

// checkFactors signs in with each factor.
func checkFactors(ctx context.Context, url string, args []string) {
	r := parseRecord[factorsRecord](args[0])
	// The code of the next time step is valid too, and the enrollment has not used it.
	for _, code := range []func() string{func() string { return computeTOTP(r.TOTPSecret, 1) }, func() string { return r.RecoveryCode }} {
		device, _ := connectIdentity(url)
		step := must(device.BeginSignIn(ctx, wire.SignIn{Email: r.Email, Password: password}))
		expect("second factor is required", step.SecondFactor != nil, true)
		step = must(device.SubmitFactor(ctx, wire.FactorResponse{Flow: step.SecondFactor.Flow, Code: code()}))
		expect("user", step.Session.User.ID, r.UserID)
	}
	device, _ := connectIdentity(url)
	options := must(device.PasskeyOptions(ctx, wire.PasskeyRequest{Origin: webOrigin}))
	expect("user", must(device.SubmitFactor(ctx, r.usePasskey(options))).Session.User.ID, r.UserID)
}

// computeTOTP returns the code (RFC 6238) of the current time step plus an offset.
func computeTOTP(secret string, offset int64) string {
	mac := hmac.New(sha1.New, must(base32.StdEncoding.WithPadding(base32.NoPadding).DecodeString(secret)))
	mac.Write(binary.BigEndian.AppendUint64(nil, uint64(time.Now().Unix()/30+offset)))
	sum := mac.Sum(nil)
	return fmt.Sprintf("%06d", binary.BigEndian.Uint32(sum[sum[19]&15:])&0x7fffffff%1_000_000)
}

const (
	credentialID = "compatibility passkey"

	userPresent, userVerified, hasCredential = 0x01, 0x04, 0x40
)

var encodeURL = base64.RawURLEncoding.EncodeToString

// createPasskey acts as an Ed25519 authenticator without attestation.
func (r factorsRecord) createPasskey(options wire.PasskeyOptions) wire.FactorResponse {
	clientData, data := buildCeremony("create", options.Create, hasCredential)
	coseKey := append([]byte("\xa4\x01\x01\x03\x27\x20\x06\x21\x58\x20"), r.Passkey.Public().(ed25519.PublicKey)...)
	data = slices.Concat(data, make([]byte, 16), []byte{0, byte(len(credentialID))}, []byte(credentialID), coseKey)
	object := slices.Concat([]byte("\xa3\x63fmt\x64none\x67attStmt\xa0\x68authData\x58"), []byte{byte(len(data))}, data)
	return buildCredential(options.Flow, map[string][]byte{"clientDataJSON": clientData, "attestationObject": object})
}

func (r factorsRecord) usePasskey(options wire.PasskeyOptions) wire.FactorResponse {
	clientData, data := buildCeremony("get", options.Get, 0)
	hash := sha256.Sum256(clientData)
	return buildCredential(options.Flow, map[string][]byte{
		"clientDataJSON": clientData, "authenticatorData": data, "userHandle": []byte(r.UserID),
		"signature": ed25519.Sign(r.Passkey, slices.Concat(data, hash[:])),
	})
}

// buildCeremony returns the data of a WebAuthn ceremony, with a signature counter of zero.
func buildCeremony(kind string, options json.RawMessage, flags byte) (clientData, authenticatorData []byte) {
	challenge := parseRecord[struct{ Challenge string }](string(options)).Challenge
	host := sha256.Sum256([]byte(webHost))
	return must(json.Marshal(map[string]string{"type": "webauthn." + kind, "challenge": challenge, "origin": webOrigin})),
		append(host[:], userPresent|userVerified|flags, 0, 0, 0, 0)
}

func buildCredential(flow string, fields map[string][]byte) wire.FactorResponse {
	response := map[string]string{}
	for name, value := range fields {
		response[name] = encodeURL(value)
	}
	id := encodeURL([]byte(credentialID))
	return wire.FactorResponse{Flow: flow, Credential: must(json.Marshal(map[string]any{"id": id, "rawId": id, "type": "public-key", "response": response}))}
}
