// Package signinflags implements the flags with which commands sign a user in. Embed [Flags] in the command.
package signinflags

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"time"

	"github.com/sotto-edge/sotto/client/identity"
	"github.com/sotto-edge/sotto/control/identity/wire"
	"github.com/sotto-edge/sotto/feature/identity/totp"
	"github.com/sotto-edge/sotto/internal/format/textfile"
	"github.com/sotto-edge/sotto/internal/system/browser"
)

var errNoCode = errors.New("the account has a second factor: add --code or --totp-key-file")

// Flags select single sign-on, and provide a second factor and an enrollment token.
type Flags struct {
	SSO       bool   `name:"sso" help:"Sign in through your organization's identity provider, in a browser."`
	SSOPort   uint16 `name:"sso-port" help:"With --sso: port on 127.0.0.1 to which the browser returns, for forwarding with ssh -L (default: a free one)." placeholder:"PORT"`
	NoBrowser bool   `help:"With --sso: only print the URL."`

	Code        string `xor:"second-factor" help:"TOTP code or recovery code, if the account has a second factor."`
	TOTPKeyFile string `xor:"second-factor" name:"totp-key-file" help:"File with the account's TOTP key in base32, for unattended use." placeholder:"FILE"`

	EnrollmentToken string `env:"SOTTO_ENROLLMENT_TOKEN" help:"Enrollment token, if the organization admits only managed devices." placeholder:"TOKEN"`
}

// ReadSecret returns the content of the file that a flag names, where "-" is stdin if that is not nil.
// With single sign-on there must be no file.
func (f Flags) ReadSecret(flag, file string, stdin io.Reader) (string, error) {
	switch {
	case f.SSO == (file != ""):
		return "", fmt.Errorf("use either %s or --sso", flag)
	case f.SSOPort != 0 && f.SSOPort < 1024:
		return "", errors.New("--sso-port must be at least 1024")
	case f.SSO:
		return "", nil
	case file == "-" && stdin != nil:
		content, err := io.ReadAll(io.LimitReader(stdin, 64<<10))
		if err != nil {
			return "", err
		}
		return textfile.DecodeSecret(content)
	}
	return textfile.ReadSecret(file)
}

// ExtendTimeout adds the time that a user may spend in the browser.
func (f Flags) ExtendTimeout(timeout time.Duration) time.Duration {
	if f.SSO {
		return timeout + 10*time.Minute
	}
	return timeout
}

// SignIn signs a client in at the appliance with the URL server.
func (f Flags) SignIn(ctx context.Context, c *identity.Client, server string, credentials wire.SignIn) error {
	if f.EnrollmentToken != "" {
		if err := c.Enroll(ctx, f.EnrollmentToken); err != nil {
			return err
		}
	}
	if f.SSO {
		_, err := c.SignInWithProvider(ctx, identity.ProviderSignIn{
			Email: credentials.Email, Origin: server, DeviceName: credentials.DeviceName, Visit: f.visitProvider, ReadCode: f.readCode, Port: f.SSOPort,
		})
		return err
	}
	_, err := c.SignInWithCode(ctx, credentials, f.readCode)
	if refusal, ok := errors.AsType[*identity.Error](err); ok && refusal.Code == wire.CodeSSORequired {
		return fmt.Errorf("%w: use --sso", err)
	}
	return err
}

func (f Flags) visitProvider(_ context.Context, url string) error {
	fmt.Fprintf(os.Stderr, "Sign in with a browser on this computer:\n\n%s\n\n", url)
	if !f.NoBrowser {
		_ = browser.Open(url) // the user has the URL
	}
	return nil
}

// promptForCode reads a line of standard input. The command exits if the context ends first.
func promptForCode(ctx context.Context) (string, error) {
	fmt.Fprint(os.Stderr, "TOTP code or recovery code: ")
	lines := make(chan string, 1)
	go func() {
		line, _ := bufio.NewReader(os.Stdin).ReadString('\n')
		lines <- strings.TrimSpace(line)
	}()
	select {
	case code := <-lines:
		if code == "" {
			return "", errNoCode
		}
		return code, nil
	case <-ctx.Done():
		return "", ctx.Err()
	}
}

func (f Flags) readCode(ctx context.Context) (string, error) {
	if f.Code != "" {
		return f.Code, nil
	}
	if f.TOTPKeyFile == "" && f.SSO { // a code in a flag may expire while the user is in the browser
		return promptForCode(ctx)
	} else if f.TOTPKeyFile == "" {
		return "", errNoCode
	}
	text, err := textfile.ReadSecret(f.TOTPKeyFile)
	if err != nil {
		return "", err
	}
	key, err := totp.ParseKey(text)
	if err != nil {
		return "", fmt.Errorf("%s: %w", f.TOTPKeyFile, err)
	}
	return key.Code(time.Now()), nil
}
