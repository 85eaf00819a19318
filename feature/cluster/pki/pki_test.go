package pki

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

func newIdentity(t *testing.T) *Identity {
	t.Helper()
	ca, err := NewAuthority()
	if err != nil {
		t.Fatal(err)
	}
	i, err := NewIdentity(ca, "n1", NewKey())
	if err != nil {
		t.Fatal(err)
	}
	return i
}

func TestRenewalKeepsNameAndKey(t *testing.T) {
	i, dir := newIdentity(t), t.TempDir()
	want := Peer{Name: "n1", Key: i.KeyID()}
	if renewed, err := i.Renew(i.Expiry().Add(-RenewBefore - time.Hour)); renewed || err != nil {
		t.Fatalf("renewed early: %v", err)
	}
	for _, before := range []time.Duration{RenewBefore - time.Hour, -Lifetime} { // in time, and after a long downtime
		now, later := i.Expiry().Add(-before), i.Expiry().Add(max(time.Hour, -before))
		if _, err := Verify(i.ca.cert, i.TLSCertificate().Leaf, later); err == nil || !strings.Contains(err.Error(), "check the clocks") {
			t.Errorf("expired certificate: %v", err)
		}
		if renewed, err := i.Renew(now); !renewed || err != nil {
			t.Fatalf("not renewed: %v", err)
		}
		if err := i.Save(dir); err != nil {
			t.Fatal(err)
		}
		loaded, err := Load(dir)
		if err != nil {
			t.Fatal(err)
		}
		if got, err := Verify(i.ca.cert, loaded.TLSCertificate().Leaf, later); got != want {
			t.Errorf("got %+v, %v", got, err)
		}
	}
}

func TestForeignCertificatesAreRefused(t *testing.T) {
	i, foreign, dir := newIdentity(t), newIdentity(t), t.TempDir()
	if _, err := Verify(i.ca.cert, foreign.TLSCertificate().Leaf, time.Now()); err == nil {
		t.Error("accepted a foreign certificate")
	}
	if _, err := Verify(i.ca.cert, i.ca.cert, time.Now()); err == nil {
		t.Error("accepted the CA as a node")
	}
	if err := i.Save(dir); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(dir, AuthorityFile), foreign.ca.ExposePEM(), 0o600); err != nil {
		t.Fatal(err)
	}
	if _, err := Load(dir); err == nil {
		t.Error("loaded a certificate with a foreign CA")
	}
}

func TestKeyIsNotPrinted(t *testing.T) {
	if got := fmt.Sprintf("%+v", NewKey()); got != "[redacted]" {
		t.Error(got)
	}
}
