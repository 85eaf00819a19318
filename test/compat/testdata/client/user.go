//go:build sincebf7ea736

package main

import (
	"bytes"
	"context"
	"crypto/aes"
	"crypto/cipher"
	"encoding/binary"
	"encoding/json"
	"io"
	"log"
	"net/http"

	"github.com/sotto-edge/sotto/client/messaging"
	kmswire "github.com/sotto-edge/sotto/kms/wire"
)

func init() {
	actions["sign-up"] = func(ctx context.Context, url string, args []string) { signUp(ctx, url, args[0], args[1]) }
}

// user makes the requests for which only the web client has code. Their formats follow
// docs/reference, so that they do not change with the product.
type user struct {
	*messaging.Client
	ctx context.Context
	url string
	id  string // of the account, without its domain
}

func connectUser(ctx context.Context, url, email string) user {
	c := connectMessaging(ctx, url, email)
	return user{c, ctx, url, must(c.Identity().Session(ctx)).User.ID}
}

// call makes a request under /api/v1. in and out may be nil.
func (u user) call(method, path string, in, out any) {
	var body []byte
	if in != nil {
		body = must(json.Marshal(in))
	}
	request := must(http.NewRequestWithContext(u.ctx, method, u.url+"/api/v1"+path, bytes.NewReader(body)))
	request.Header.Set("Content-Type", "application/json")
	if reply := readBody(must(u.Identity().Appliance(web.Transport).RoundTrip(request))); out != nil {
		check(json.Unmarshal(reply, out))
	}
}

func readBody(response *http.Response) []byte {
	defer response.Body.Close()
	body := must(io.ReadAll(response.Body))
	if response.StatusCode >= http.StatusMultipleChoices {
		log.Panicf("status %d: %s", response.StatusCode, body)
	}
	return body
}

func parseURI(text string) kmswire.URI {
	uri, ok := kmswire.ParseURI(text)
	expect("valid URI "+text, ok, true)
	return uri
}

func (u user) fetchKey(uri string) []byte {
	return must(u.KMS().Key(u.ctx, parseURI(uri))).Material.Expose()
}

// newCipher returns AES-256-GCM with the nonce in front of the ciphertext.
func newCipher(key []byte) cipher.AEAD {
	return must(cipher.NewGCMWithRandomNonce(must(aes.NewCipher(key))))
}

// encodeFields puts a 32-bit length before each field.
func encodeFields(fields ...string) (out []byte) {
	for _, field := range fields {
		out = append(binary.BigEndian.AppendUint32(out, uint32(len(field))), field...)
	}
	return out
}
