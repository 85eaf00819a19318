package systemd

import (
	"context"
	"encoding/hex"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

const (
	tpmDevice  = "/dev/tpmrm0"
	hostKeyDir = "/var/lib/systemd"
	// constantPCR is reserved for a dynamic root of trust, such as Intel TXT. Without one it keeps its
	// initial value: neither the firmware nor a program can extend it.
	constantPCR = "22"
)

// Credential is a secret that systemd-creds(1) has encrypted with the machine's host key and, if
// it can use one, its TPM. Only root can encrypt and decrypt it.
type Credential struct {
	Name string // authenticated with the secret
	File string
}

// HasTPM reports whether the kernel has a TPM 2.0 and the system is not a container, which would
// share it with its host. `systemd-creds has-tpm2` does not tell: depending on the version, it
// denies a usable TPM or ignores missing libraries. Use CheckTPM for that.
func HasTPM(ctx context.Context) bool {
	if devices, _ := filepath.Glob("/sys/class/tpmrm/*"); len(devices) == 0 { // the pattern is valid
		return false
	}
	_, noContainer := runTool(ctx, nil, "systemd-detect-virt", "--container", "--quiet")
	return noContainer != nil
}

// CheckTPM returns the reason why systemd cannot bind the credential to a TPM, or nil.
func (c Credential) CheckTPM(ctx context.Context) error {
	_, err := c.encryptWithTPM(ctx, []byte("probe"))
	return err
}

// Encrypt returns the content for the credential's file. It is bound to the TPM if systemd can use
// one, and otherwise only to the host key; ReadBinding tells which.
func (c Credential) Encrypt(ctx context.Context, secret []byte) ([]byte, error) {
	if HasTPM(ctx) {
		if encrypted, err := c.encryptWithTPM(ctx, secret); err == nil { // CheckTPM returns the reason
			return encrypted, nil
		}
	}
	if isHostKeyVolatile(ctx) {
		return nil, errors.New("there is no usable TPM, and a reboot would lose the host key in " + hostKeyDir)
	}
	return runTool(ctx, secret, "systemd-creds", "encrypt", "--name="+c.Name, "--with-key=host", "-", "-")
}

// encryptWithTPM names the key, because systemd's default leaves out a TPM that fails, and still
// succeeds. It binds to no PCR, so that the credential survives firmware updates. systemd 252 cannot
// decrypt such a credential, and gets constantPCR instead.
func (c Credential) encryptWithTPM(ctx context.Context, secret []byte) (encrypted []byte, err error) {
	key := "host+tpm2"
	if isHostKeyVolatile(ctx) {
		key = "tpm2"
	}
	for _, pcrs := range []string{"", constantPCR} {
		if encrypted, err = runTool(ctx, secret, "systemd-creds", "encrypt", "--name="+c.Name, "--with-key="+key, "--tpm2-pcrs="+pcrs, "-", "-"); err != nil {
			return nil, err
		}
		var decrypted []byte
		decrypted, err = c.DecryptContent(ctx, encrypted)
		if clear(decrypted); err == nil {
			return encrypted, nil
		}
	}
	return nil, err
}

// isHostKeyVolatile reports whether the host key is in memory. systemd checks that only for its
// default key.
func isHostKeyVolatile(ctx context.Context) bool {
	kind, _ := runTool(ctx, nil, "stat", "--file-system", "--format=%T", hostKeyDir) // systemd-creds reports a bad directory
	return slices.Contains([]string{"tmpfs\n", "ramfs\n"}, string(kind))
}

// Decrypt returns the secret.
func (c Credential) Decrypt(ctx context.Context) ([]byte, error) {
	return runTool(ctx, nil, "systemd-creds", "decrypt", "--name="+c.Name, c.File, "-")
}

// DecryptContent returns the secret in a result of Encrypt.
func (c Credential) DecryptContent(ctx context.Context, encrypted []byte) ([]byte, error) {
	return runTool(ctx, encrypted, "systemd-creds", "decrypt", "--name="+c.Name, "-", "-")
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

func (c Credential) formatVariableName() string {
	return "SOTTO_SERVICE_CREDENTIAL_" + strings.ToUpper(strings.ReplaceAll(c.Name, "-", "_"))
}

// FormatVariable returns the environment variable that passes the secret to a child process, which
// has no unit.
func (c Credential) FormatVariable(secret []byte) string {
	return c.formatVariableName() + "=" + hex.EncodeToString(secret)
}

// ReadDelivered returns the secret if systemd or the parent process has passed it to this process.
func (c Credential) ReadDelivered() (secret []byte, ok bool) {
	if secret, err := hex.DecodeString(os.Getenv(c.formatVariableName())); err == nil && len(secret) > 0 {
		return secret, true
	}
	dir := os.Getenv("CREDENTIALS_DIRECTORY")
	if dir == "" {
		return nil, false
	}
	secret, err := os.ReadFile(filepath.Join(dir, c.Name))
	return secret, err == nil
}
