package sealkey

import (
	"context"

	"github.com/sotto-edge/sotto/internal/format/oneline"
	"github.com/sotto-edge/sotto/internal/system/systemd"
)

const (
	protectCommand = "run `sotto setup seal-key protect`"
	repairTPM      = "make the TPM usable (install the libraries libtss2-esys, libtss2-rc and libtss2-tcti-device if one is missing)"
)

// Protection tells an operator what a credential protects the key from.
type Protection struct {
	Summary string // completes "The seal key is"
	Remedy  string // empty unless the machine allows a better protection
}

// String returns the summary and the remedy, without a final period.
func (p Protection) String() string {
	if p.Remedy == "" {
		return p.Summary
	}
	return p.Summary + ".\nTo correct that, " + p.Remedy
}

// Describe returns the protection that the header of the credential states. Only root can call it.
func Describe(ctx context.Context, file string) Protection {
	return DescribeCredential(ctx, LocateCredential(file))
}

// DescribeCredential is Describe for any credential that `sotto setup seal-key protect` writes.
func DescribeCredential(ctx context.Context, credential systemd.Credential) Protection {
	binding, err := credential.ReadBinding()
	switch {
	case err != nil:
		return Protection{"in a systemd credential that cannot be read: " + oneline.Format(err), "check the file " + credential.File}
	case binding == systemd.BoundToTPM:
		return Protection{Summary: "in a systemd credential that needs this machine's TPM; root can still read it"}
	case binding == systemd.BoundToNothing:
		return Protection{"in a systemd credential without a key, which anyone with a copy can decrypt", protectCommand}
	case binding == systemd.BindingUnknown:
		return Protection{
			"in a systemd credential of an unknown type, so an image of the whole disk may reveal it",
			"upgrade Sotto to a version that knows the credentials of this systemd",
		}
	case !systemd.HasTPM(ctx):
		return Protection{Summary: "in a systemd credential. Without a TPM, that keeps it out of copies of the data directories,\n" +
			"but not out of an image of the whole disk, and root can still read it"}
	}
	p := Protection{"in a systemd credential that is not bound to this machine's TPM,\nso an image of the whole disk reveals it", protectCommand}
	if err := credential.CheckTPM(ctx); err != nil {
		p.Remedy = repairTPM + ", and " + protectCommand + "; " + oneline.Format(err)
	}
	return p
}

// AdviseRecovery tells an operator what to do about a key that Read cannot return.
func AdviseRecovery(file string) string {
	const useKit = "run `sotto setup seal-key protect --kit -` with the recovery kit on standard input"
	if binding, err := LocateCredential(file).ReadBinding(); err != nil || binding != systemd.BoundToTPM || !IsProtected(file) {
		return useKit
	}
	return "the credential needs the TPM and may be intact, so first " + repairTPM + "; only if that does not help, " + useKit
}

// AdviseAfterTheft tells an operator who has replaced the key if an earlier image of the disk still
// opens the new one. Otherwise it returns "".
func AdviseAfterTheft(file string) string {
	if binding, err := LocateCredential(file).ReadBinding(); err != nil || binding != systemd.BoundToHostKey {
		return ""
	}
	return "The new key is encrypted only with this machine's host key, which has not changed. If an image of the disk was stolen,\n" +
		"restore a backup on a newly installed machine, and replace the seal there."
}
