package messagingctl

import "testing"

func TestResolveXMPPContact(t *testing.T) {
	const account = "x_bob:40example.net@xmpp.invalid"
	for name, want := range map[string]string{account: account, "xmpp:Bob@example.net": account, "xmpp:example.net": ""} {
		if got, err := resolveMessagingAccount(nil, name); got != want || (err != nil) != (want == "") {
			t.Errorf("%s: got %q, %v", name, got, err)
		}
	}
}
