package identityctl

import (
	"context"
	"errors"
	"fmt"
	"os"
	"time"

	"github.com/sotto-edge/sotto/client/identity"
	"github.com/sotto-edge/sotto/control/identity/wire"
	"github.com/sotto-edge/sotto/internal/feature/identity/totp"
)

// SecondFactorFlags are those of commands that sign in with a password.
type SecondFactorFlags struct {
	Code        string `xor:"second-factor" help:"TOTP code or recovery code, if the account has a second factor."`
	TOTPKeyFile string `xor:"second-factor" name:"totp-key-file" help:"File with the account's TOTP key in base32, for unattended use." placeholder:"FILE"`

	EnrollmentToken string `env:"SOTTO_ENROLLMENT_TOKEN" help:"Enrollment token, if the organization admits only managed devices." placeholder:"TOKEN"`
}

// SignIn signs a client in with a password and with what the flags provide.
func (f SecondFactorFlags) SignIn(ctx context.Context, c *identity.Client, credentials wire.SignIn) error {
	if f.EnrollmentToken != "" {
		if err := c.Enroll(ctx, f.EnrollmentToken); err != nil {
			return err
		}
	}
	_, err := c.SignInWithCode(ctx, credentials, f.ReadCode)
	return err
}

// ReadCode returns the code to sign in with.
func (f SecondFactorFlags) ReadCode(context.Context) (string, error) {
	if f.Code != "" {
		return f.Code, nil
	}
	if f.TOTPKeyFile == "" {
		return "", errors.New("the account has a second factor: add --code or --totp-key-file")
	}
	text, err := os.ReadFile(f.TOTPKeyFile)
	if err != nil {
		return "", err
	}
	key, err := totp.ParseKey(string(text))
	if err != nil {
		return "", fmt.Errorf("%s: %w", f.TOTPKeyFile, err)
	}
	return key.Code(time.Now()), nil
}
