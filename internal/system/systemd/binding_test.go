package systemd

import (
	"bytes"
	"encoding/base64"
	"encoding/hex"
	"strings"
	"testing"
)

// The output of systemd-creds 252 for each value of --with-key; those for a TPM are cut short.
const (
	hostCredential = "Whxqht+dQJax1aZeCGLxmiAAAAABAAAADAAAABAAAAA91tg0B7r2v+XgaosAAAAAjirVGVX/MixwII+\n" +
		"bXWwk5fOi93hWs6kcU6qYIHYJacwdmt/aKPiYFEihLw==\n"
	keylessCredential = "BYRp2vb1QySABUnaD46i+yAAAAABAAAADAAAABAAAADOp10YhtuQmqQuBYEAAAAAWPm2dN5a74Kw+A9\n" +
		"hREdgFNH75w1hWMCfLAY5M/KaEg2kCBnwvlTLvu4tZg==\n"
	tpmCredential        = "DHzAexF2RZGcSwvqCLwg/iAAAAABAAAADAAAABAAAAD/ZKUG2KNyK4g0xIIAAAAA"
	hostAndTPMCredential = "k6iUCUh0RJCQyvL8k8q1UyAAAAABAAAADAAAABAAAAAbk4fps4I5uERYXdIAAAAA"
)

func TestParseBinding(t *testing.T) {
	encodeHeader := func(id string, size int) string {
		header, _ := hex.AppendDecode(nil, []byte(id))
		return base64.StdEncoding.EncodeToString(append(header, make([]byte, size-len(header))...))
	}
	for name, c := range map[string]struct {
		text string
		want Binding
	}{
		"host":                  {hostCredential, BoundToHostKey},
		"tpm2-absent":           {keylessCredential, BoundToNothing},
		"tpm2":                  {tpmCredential, BoundToTPM},
		"host+tpm2":             {hostAndTPMCredential, BoundToTPM},
		"with a public key":     {encodeHeader("af4950a849134eb1a73846304ff30c05", 48), BoundToTPM},
		"with a pinned SRK":     {encodeHeader("1414258818a240cd900bce862db5c7b9", 48), BoundToTPM},
		"white space in the ID": {" " + hostCredential[:5] + "\r\n\t" + hostCredential[5:], BoundToHostKey},
		"the selector auto":     {encodeHeader("a219cb0785b24c04b16d18cab9d2ee01", 48), BindingUnknown},
		"a truncated header":    {encodeHeader("93a894094874449090caf2fc93cab553", 31), BindingUnknown},
		"damaged base64":        {hostAndTPMCredential + "!", BindingUnknown},
		"empty":                 {"", BindingUnknown},
	} {
		if got := parseBinding([]byte(c.text)); got != c.want {
			t.Errorf("%s: binding %d, want %d", name, got, c.want)
		}
	}
}

// FuzzParseBinding checks that only a whole header with a known ID has a binding, wherever its
// lines break.
func FuzzParseBinding(f *testing.F) {
	for i, text := range []string{hostCredential, keylessCredential, tpmCredential, hostAndTPMCredential, "", "===="} {
		f.Add([]byte(text), uint(i))
	}
	f.Fuzz(func(t *testing.T, text []byte, position uint) {
		binding := parseBinding(text)
		if binding == BindingUnknown {
			return
		}
		compact := strings.Join(strings.Fields(string(text)), "")
		data, err := base64.StdEncoding.DecodeString(compact)
		if err != nil || len(data) < headerBytes || bindings[hex.EncodeToString(data[:idBytes])] != binding {
			t.Fatalf("binding %d for %x: %v", binding, data, err)
		}
		at := position % uint(len(compact))
		if wrapped := bytes.Join([][]byte{[]byte(compact[:at]), []byte(compact[at:])}, []byte("\n")); parseBinding(wrapped) != binding {
			t.Errorf("a line break at %d changes the binding", at)
		}
	})
}
