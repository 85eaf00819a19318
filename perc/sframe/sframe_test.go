package sframe

import (
	"bytes"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/sotto-edge/sotto/test/lab/suite"
)

type hexBytes []byte

func (h *hexBytes) UnmarshalText(text []byte) (err error) {
	*h, err = hex.DecodeString(string(text))
	return err
}

func mustKey(t testing.TB, suite Suite, kid uint64, baseKey []byte) *Key {
	t.Helper()
	key, err := NewKey(suite, kid, baseKey)
	if err != nil {
		t.Fatal(err)
	}
	return key
}

// Rows A6 and ME2.
func TestWorkingGroupVectors(t *testing.T) {
	data, err := os.ReadFile(filepath.Join(suite.RequireShared(t, "vectors/sframe"), "test-vectors.json"))
	if err != nil {
		t.Fatal(err)
	}
	type vector struct {
		Suite                                      Suite    `json:"cipher_suite"`
		BaseKey                                    hexBytes `json:"base_key"`
		KID, Ctr                                   uint64
		Encoded, Key, Nonce, AAD, Metadata, PT, CT hexBytes
	}
	var vectors struct {
		Header, SFrame []vector
		CTRHMAC        []vector `json:"aes_ctr_hmac"`
	}
	if err := json.Unmarshal(data, &vectors); err != nil {
		t.Fatal(err)
	}
	if len(vectors.Header) == 0 || len(vectors.CTRHMAC) != 3 || len(vectors.SFrame) != len(suites) {
		t.Fatal("the file lacks vectors")
	}
	for _, v := range vectors.Header {
		want := Header{KID: v.KID, Counter: v.Ctr}
		if got := want.Append(nil); !bytes.Equal(got, v.Encoded) {
			t.Errorf("%+v encodes as %x, want %x", want, got, v.Encoded)
		}
		if got, n, err := ParseHeader(v.Encoded); got != want || n != len(v.Encoded) || err != nil {
			t.Errorf("ParseHeader(%x) = %+v, %d, %v", v.Encoded, got, n, err)
		}
	}
	for _, v := range vectors.CTRHMAC {
		a, err := newAEAD(suites[v.Suite], v.Key)
		if err != nil {
			t.Fatal(err)
		}
		if got := a.Seal(nil, v.Nonce, v.PT, v.AAD); !bytes.Equal(got, v.CT) {
			t.Errorf("AEAD of suite %d: got %x, want %x", v.Suite, got, v.CT)
		}
	}
	for _, v := range vectors.SFrame {
		key := mustKey(t, v.Suite, v.KID, v.BaseKey)
		if got := key.Encrypt(nil, v.Ctr, v.Metadata, v.PT); !bytes.Equal(got, v.CT) {
			t.Errorf("suite %d: encrypted %x, want %x", v.Suite, got, v.CT)
		}
		if got, err := key.Decrypt(nil, v.Metadata, v.CT); !bytes.Equal(got, v.PT) || err != nil {
			t.Errorf("suite %d: decrypted %x, %v", v.Suite, got, err)
		}
	}
}

func TestAlterationsAreRejected(t *testing.T) {
	for suite := range suites {
		key := mustKey(t, suite, 0x123, []byte("base key"))
		ciphertext := key.Encrypt([]byte("dst"), 300, []byte("metadata"), []byte("frame"))[3:]
		if got, err := key.Decrypt([]byte("a "), []byte("metadata"), ciphertext); string(got) != "a frame" || err != nil {
			t.Fatalf("suite %d: decrypted %q, %v", suite, got, err)
		}
		if _, err := key.Decrypt(nil, []byte("other"), ciphertext); !errors.Is(err, ErrAuthentication) {
			t.Errorf("suite %d, other metadata: %v", suite, err)
		}
		for bit := range 8 * len(ciphertext) {
			flipped := bytes.Clone(ciphertext)
			flipped[bit/8] ^= 1 << (bit % 8)
			for _, altered := range [][]byte{flipped, ciphertext[:bit/8]} {
				if _, err := key.Decrypt(nil, []byte("metadata"), altered); err == nil {
					t.Errorf("suite %d accepted %x", suite, altered)
				}
			}
		}
	}
}

func TestNewKeyRejectsBadArguments(t *testing.T) {
	if _, err := NewKey(6, 0, []byte("base key")); err == nil {
		t.Error("accepted an unknown cipher suite")
	}
	if _, err := NewKey(AES128GCMSHA256Tag128, 0, nil); err == nil {
		t.Error("accepted an empty base key")
	}
}

func TestKeyPrintsNoSecret(t *testing.T) {
	if got := fmt.Sprintf("%#v", mustKey(t, AES128GCMSHA256Tag128, 0x123, []byte("base key"))); got != "sframe.Key(0x123)" {
		t.Errorf("printed %s", got)
	}
}

func FuzzParseHeader(f *testing.F) {
	f.Add([]byte{0x99, 0x01, 0x23, 0x45, 0x67})
	f.Add([]byte{0xff, 1})
	f.Fuzz(func(t *testing.T, b []byte) {
		h, n, err := ParseHeader(b)
		if err != nil {
			return
		}
		if again, m, err := ParseHeader(h.Append(nil)); again != h || m > n || n > len(b) || err != nil {
			t.Errorf("%+v of length %d became %+v of length %d: %v", h, n, again, m, err)
		}
	})
}

func FuzzDecrypt(f *testing.F) {
	f.Add(uint8(0), uint64(9), []byte{0x99, 0x01, 0x23, 0x45, 0x67})
	f.Add(uint8(3), uint64(1<<63), []byte{})
	f.Fuzz(func(t *testing.T, suite uint8, counter uint64, b []byte) {
		key := mustKey(t, Suite(suite%5+1), 0x123, []byte("base key"))
		if _, err := key.Decrypt(nil, nil, b); err == nil {
			t.Errorf("accepted %x", b)
		}
		if got, err := key.Decrypt(nil, b, key.Encrypt(nil, counter, b, b)); !bytes.Equal(got, b) || err != nil {
			t.Errorf("round trip of %x: %x, %v", b, got, err)
		}
	})
}
