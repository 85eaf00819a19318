package identityctl

import (
	"crypto/sha256"
	"fmt"
	"io"

	"github.com/sotto-edge/sotto/cmd/internal/apiclient"
	"github.com/sotto-edge/sotto/cmd/internal/ctl"
	"github.com/sotto-edge/sotto/control/identity/wire"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
)

const confirmationStep = "sign-ins read no messages until each new code is confirmed, unless the KMS has no officer: " +
	"run `sotto kms sign-ins confirm-change CODE --officer-file FILE` with the recovery kit, or as each of two officers"

const confirmationNote = "note\tif the KMS has officers, the new sign-in reads no messages until one of the user's devices or an officer confirms it (sotto kms sign-ins)"

// printTrustedKeys prints what officers compare with the provider's own records.
func printTrustedKeys(w io.Writer, s wire.ProviderSettings) {
	if s.CACertificates != "" {
		fmt.Fprintf(w, "CA file\tSHA-256 %X\n", sha256.Sum256([]byte(s.CACertificates)))
	}
	if s.SAML == nil {
		return
	}
	if s.SAML.MetadataURL != "" {
		fmt.Fprintf(w, "metadata URL\t%s\n", s.SAML.MetadataURL)
	}
	for _, certificate := range s.SAML.Certificates {
		fmt.Fprintf(w, "certificate\tSHA-256 %X\n", sha256.Sum256(certificate))
	}
}

func printConfirmationCode(w io.Writer, code string) {
	if code != "" {
		fmt.Fprintf(w, "confirmation code\t%s (%s)\n", code, confirmationStep)
	}
}

// printConfirmationCheck asks the KMS on this machine whether settings await confirmation. That is a
// warning and no failure, because settings are tested before they are confirmed.
func printConfirmationCheck(w io.Writer, c *ctl.Client, code, basis string) {
	if code == "" {
		return
	}
	var status struct{ Waiting bool }
	_, dir, err := c.Locate()
	if err == nil {
		kms := apiclient.KMS{Socket: datadir.KMSOpsSocket(datadir.KMS(dir))}
		err = kms.Call("sign-ins/check", map[string]string{"basis": basis}, &status)
	}
	switch {
	case err != nil: // a remote KMS
		fmt.Fprintf(w, "note\tconfirmation\tcode %s could not be checked on this machine; %s\n", code, confirmationStep)
	case status.Waiting:
		fmt.Fprintln(w, "warn\tconfirmation\tthe KMS has not confirmed these settings, so new sign-ins cannot read messages")
		fmt.Fprintf(w, "\t\thint: run `sotto kms sign-ins confirm-change %s --officer-file FILE` with the recovery kit, or as each of two officers\n", code)
	default:
		fmt.Fprintln(w, "ok\tconfirmation\tthe KMS accepts these settings")
	}
}
