package ssotest

import (
	"context"
	"crypto/ed25519"
	"crypto/tls"
	"encoding/json"
	"encoding/pem"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/client"
	"github.com/sotto-edge/sotto/client/identity"
	"github.com/sotto-edge/sotto/client/messaging"
	"github.com/sotto-edge/sotto/control/identity/wire"
	"github.com/sotto-edge/sotto/feature/identity/totp"
	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/appliancelab"
	"github.com/sotto-edge/sotto/test/lab/messaginglab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// Rows I1 and I2: users of OIDC and SAML use the Go client and the commands without a password.
func TestLemonLDAP(t *testing.T) {
	suite.Require(t, suite.Integration)
	suite.RequireTool(t, "lemonldap-ng")
	suite.RequireRoot(t) // to read the package's configuration
	l, p := messaginglab.Start(t, `url = "`+messaginglab.OwnURL+`"`), newPortal(t)
	const secret = "s3cr+t/x="
	p.start(t, object{
		"oidcRPMetaDataOptions": object{"sotto": object{
			"oidcRPMetaDataOptionsClientID": "sotto", "oidcRPMetaDataOptionsClientSecret": secret, "oidcRPMetaDataOptionsIDTokenSignAlg": "RS256",
			"oidcRPMetaDataOptionsRedirectUris": l.URL + "/sign-in/callback", "oidcRPMetaDataOptionsBypassConsent": 1,
		}},
		"oidcRPMetaDataExportedVars": object{"sotto": object{"email": "mail", "name": "cn", "groups": "groups"}},
	})
	ctl := func(args ...string) string {
		t.Helper()
		out, err := l.Ctl(t.Context(), append([]string{"sso"}, args...)...)
		if err != nil {
			t.Fatalf("%v\n%s", err, out)
		}
		return out
	}
	common := []string{"--mail-domain", mailDomain, "--private-network", "--ca-file", p.caFile, "--enabled", "--required"}
	expectText(t, ctl("presets"), "Google Workspace")
	expectText(t, ctl("presets", "adfs"), l.URL+"/sign-in/callback", l.URL+"/sign-in/saml", "--preset adfs")
	ctl(append([]string{"add", "OIDC", "--issuer", p.url + "/", "--client-id", "sotto", "--client-secret-file", lab.WriteFile(t, "secret", secret)}, common...)...)
	expectText(t, ctl("test", "OIDC"), "did not object to the client ID and secret", "confirmation")

	if _, _, err := connect(t, l, "dwho"); err == nil {
		t.Fatal("an account was created without --create-accounts")
	}
	expectText(t, ctl("problems", "OIDC"), "may not create one", "dwho@"+mailDomain, "set --create-accounts")
	expectText(t, ctl("set", "OIDC", "--create-accounts", "--clock-tolerance", "2m"), "120s")
	ctl("map", "OIDC", "timelords", "--role", "compliance")
	useAccount(t, l, "dwho", "Doctor Who")
	runCommand(t, l, "dwho", "", "apps", "--user", "dwho@"+mailDomain, "register", "Reports")
	expectText(t, runCommand(t, l, "dwho", "", "compliance", "search", "welcome", "--email", "dwho@"+mailDomain), "sotto content enable")

	ctl("set", "OIDC", "--no-enabled")
	ctl(append([]string{"add", "SAML", "--metadata", p.url + "/saml/metadata", "--create-accounts"}, common...)...)
	p.start(t, object{
		"samlSPMetaDataXML":                object{"sotto": object{"samlSPMetaDataXML": ctl("metadata", "SAML")}},
		"samlSPMetaDataOptions":            object{"sotto": object{"samlSPMetaDataOptionsCheckSSOMessageSignature": 1, "samlSPMetaDataOptionsSignSSOMessage": -1}},
		"samlSPMetaDataExportedAttributes": object{"sotto": object{"mail": "1;mail", "cn": "1;cn"}},
	})
	t.Cleanup(func() {
		problems, _ := l.Ctl(context.Background(), "sso", "problems", "SAML")
		lab.LogIfFailed(t, "problems", problems)
	})
	useAccount(t, l, "rtyler", "Rose Tyler")
	_, port, _ := strings.Cut(lab.ReserveAddress(t), ":")
	output := runCommand(t, l, "rtyler", enrollTOTP(t, l, "rtyler")+"\n", "apps", "--user", "rtyler@"+mailDomain, "--sso-port", port, "list")
	expectText(t, output, ".loopback-"+port, "TOTP code or recovery code", "Reports")
	must.WaitFor(t, "the metrics", func() bool {
		lines := strings.Split(must.Get(l.Metrics(t.Context()))(t), "\n")
		return slices.Contains(lines, `sotto_identity_sso_refusals_total{cause="no_account"} 1`) && slices.Contains(lines, "sotto_identity_sso_sign_ins_total 6")
	})
}

func expectText(t *testing.T, text string, parts ...string) {
	t.Helper()
	for _, part := range parts {
		if !strings.Contains(text, part) {
			t.Errorf("no %q in:\n%s", part, text)
		}
	}
}

func connect(t *testing.T, l *messaginglab.Lab, user string) (*messaging.Client, ed25519.PrivateKey, error) {
	_, key, err := ed25519.GenerateKey(nil)
	must.Succeed(t, err)
	c, err := messaging.Connect(t.Context(), messaging.Config{URL: l.URL, Transport: l.Transport, Key: key, SignIn: func(ctx context.Context, c *identity.Client) error {
		_, err := c.SignInWithProvider(ctx, identity.ProviderSignIn{Email: user + "@" + mailDomain, Origin: l.URL, Visit: func(_ context.Context, url string) error {
			signInAs(t, user, url)
			return nil
		}})
		return err
	}})
	return c, key, err
}

// useAccount reads an encrypted message, and is verified by a guest in a meeting.
func useAccount(t *testing.T, l *messaginglab.Lab, user, name string) {
	ctx := t.Context()
	c, key, err := connect(t, l, user)
	must.Succeed(t, err)
	defer c.Close()
	space := must.Get(c.OpenDirect(ctx, l.Admin.Account()))(t)
	must.Get(must.Get(l.Admin.OpenDirect(ctx, c.Account()))(t).Send(ctx, messaging.Draft{Text: "Welcome"}))(t)
	if messages, _, err := space.History(ctx, messaging.Page{}); !slices.ContainsFunc(messages, func(m messaging.Message) bool { return m.Text == "Welcome" }) {
		t.Errorf("history: %+v, %v", messages, err)
	}

	own := &http.Client{Transport: c.Identity().Appliance(l.Transport)}
	response := must.Get(own.Post(l.URL+"/api/v1/meetings", "application/json", strings.NewReader("{}")))(t)
	defer response.Body.Close()
	var meeting struct{ Room string }
	must.Succeed(t, json.NewDecoder(response.Body).Decode(&meeting))
	cfg := client.Config{URL: l.URL, TLS: appliancelab.InsecureTLS(), Room: meeting.Room, Name: name, E2EE: client.E2EEPreferred}
	guest := must.Get(client.Join(ctx, cfg))(t)
	defer guest.Close()
	cfg.Account = &client.Account{Key: key, Attestation: must.Get(c.Identity().Session(ctx))(t).Attestation}
	member := must.Get(client.Join(ctx, cfg))(t)
	defer member.Close()
	must.WaitFor(t, "two members", func() bool { return len(client.EncryptionOf(guest).Status().Members) == 2 })
	site := appliancelab.Site{URL: l.URL, HTTP: &http.Client{Transport: l.Transport}}
	domain, roots, err := site.DiscoverIdentity(ctx)
	must.Succeed(t, err)
	service := &identity.Sealed{Domain: domain, Roots: roots, Dial: site.NewDialer("identity", domain)}
	defer service.Close()
	if got := must.Get(client.EncryptionOf(guest).VerifyMember(ctx, service, member.Participant()))(t); got.Name != name {
		t.Errorf("verified as %+v", got)
	}
}

// enrollTOTP adds a second factor to an account, and returns a recovery code.
func enrollTOTP(t *testing.T, l *messaginglab.Lab, user string) string {
	c, _, err := connect(t, l, user)
	must.Succeed(t, err)
	defer c.Close()
	var offer wire.TOTPEnrollment
	must.Succeed(t, c.Identity().Do(t.Context(), http.MethodPost, "/v1/me/factors/totp", nil, &offer))
	response := wire.FactorResponse{Flow: offer.Flow, Code: must.Get(totp.ParseKey(offer.Secret))(t).Code(time.Now())}
	var added wire.RecoveryCodes
	must.Succeed(t, c.Identity().Do(t.Context(), http.MethodPost, "/v1/me/factors", response, &added))
	return added.RecoveryCodes[0]
}

// runCommand runs a command that signs a user in, and returns its output.
func runCommand(t *testing.T, l *messaginglab.Lab, user, input string, args ...string) string {
	conn := must.Get(tls.Dial("tcp", l.HTTPS().String(), appliancelab.InsecureTLS()))(t)
	defer conn.Close()
	roots := lab.WriteFile(t, "server.pem", string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: conn.ConnectionState().PeerCertificates[0].Raw})))
	command := lab.Command(t, append(args, "--server", l.URL, "--server-roots", roots, "--sso", "--no-browser")...)
	command.Stdin = strings.NewReader(input)
	process := lab.StartProcess(t, nil, command)
	target := regexp.MustCompile(`https://\S+\n`)
	must.WaitFor(t, "a URL", func() bool { return target.MatchString(process.Output()) })
	signInAs(t, user, strings.TrimSpace(target.FindString(process.Output())))
	if err := process.AwaitExit(t); err != nil {
		return err.Error() + ": " + process.Output()
	}
	return process.Output()
}
