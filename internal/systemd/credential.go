package systemd

import (
	"context"
	"os"
	"path/filepath"
)

const tpmDevice = "/dev/tpmrm0"

// Credential is a secret that systemd-creds(1) has encrypted with the machine's host key and, if
// there is one, its TPM. Only root can encrypt and decrypt it.
type Credential struct {
	Name string // authenticated with the secret
	File string
}

// HasTPM reports whether systemd uses a TPM for new credentials.
func HasTPM(ctx context.Context) bool {
	_, noTPM := runTool(ctx, nil, "systemd-creds", "has-tpm2", "--quiet")
	_, noContainer := runTool(ctx, nil, "systemd-detect-virt", "--container", "--quiet")
	return noTPM == nil && noContainer != nil
}

// Encrypt returns the content for the credential's file. It is bound to no PCR, so that it
// survives firmware updates.
func (c Credential) Encrypt(ctx context.Context, secret []byte) ([]byte, error) {
	return runTool(ctx, secret, "systemd-creds", "encrypt", "--name="+c.Name, "--tpm2-pcrs=", "-", "-")
}

// Decrypt returns the secret.
func (c Credential) Decrypt(ctx context.Context) ([]byte, error) {
	return runTool(ctx, nil, "systemd-creds", "decrypt", "--name="+c.Name, c.File, "-")
}

// CheckDelivery fails unless systemd can pass the credential to a sandboxed unit of a user. In some
// containers it cannot.
func (c Credential) CheckDelivery(ctx context.Context, user string) error {
	args := []string{"--quiet", "--collect", "--service-type=oneshot", "--uid=" + user, "--property=PrivateDevices=yes"}
	for _, setting := range c.listSettings() {
		args = append(args, "--property="+setting)
	}
	_, err := runTool(ctx, nil, "systemd-run", append(args, "test", "-s", "${CREDENTIALS_DIRECTORY}/"+c.Name)...)
	return err
}

// listSettings returns the settings of a unit that receives the credential.
func (c Credential) listSettings() []string {
	settings := []string{"LoadCredentialEncrypted=" + c.Name + ":" + c.File}
	// systemd decrypts under the unit's device policy. The unit's private /dev still lacks the device.
	if _, err := os.Stat(tpmDevice); err == nil {
		settings = append(settings, "DeviceAllow="+tpmDevice+" rw")
	}
	return settings
}

// ReadDelivered returns the secret if systemd has passed it to this process.
func (c Credential) ReadDelivered() (secret []byte, ok bool) {
	dir := os.Getenv("CREDENTIALS_DIRECTORY")
	if dir == "" {
		return nil, false
	}
	secret, err := os.ReadFile(filepath.Join(dir, c.Name))
	return secret, err == nil
}
