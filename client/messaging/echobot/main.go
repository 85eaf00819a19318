// Echobot is an example bot (docs/develop/bots.md). It repeats each message that mentions it, and each direct
// message.
package main

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"flag"
	"fmt"
	"log"
	"net/http"
	"os"
	"os/signal"
	"strings"
	"syscall"
	"time"

	"github.com/sotto-edge/sotto/client/identity"
	"github.com/sotto-edge/sotto/client/messaging"
)

var (
	server        = flag.String("server", "", "`URL` of the appliance")
	id            = flag.String("id", "", "`ID` of the bot")
	keyFile       = flag.String("key-file", "", "`file` with the bot's key")
	serverRoots   = flag.String("server-roots", "", "`file` with the CA certificates of the appliance (default: the system's)")
	identityRoots = flag.String("identity-roots", "", "`file` with the certificate of the identity service (default: the one that the appliance presents)")
)

func main() {
	flag.Parse()
	if *server == "" || *id == "" || *keyFile == "" {
		flag.Usage()
		os.Exit(2)
	}
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	if err := run(ctx); ctx.Err() == nil {
		log.Fatal(err)
	}
}

func run(ctx context.Context) error {
	c, err := connect(ctx)
	if err != nil {
		return err
	}
	defer c.Close()
	awaitConfirmation(ctx, c)
	watcher, err := c.Watch(ctx, nil) // a stored watcher.Cursor() would also report what the bot has missed
	if err != nil {
		return err
	}
	defer watcher.Close()
	fmt.Println("signed in as", c.Account())
	for {
		event, err := watcher.Next(ctx)
		if err != nil {
			return err
		}
		// Ignoring bots, itself included, prevents loops.
		if e, ok := event.(*messaging.MessageEvent); ok && e.New && e.Message.Text != "" && !messaging.IsBot(e.Message.Sender) {
			text := strings.TrimSpace(strings.ReplaceAll(e.Message.Text, "<@"+c.Account()+">", ""))
			if _, err := e.Space.Send(ctx, messaging.Draft{Text: "You said: " + text, Thread: e.Message.Thread}); err != nil {
				log.Print(err)
			}
		}
	}
}

// awaitConfirmation waits for an officer if the bot's key was set by someone other than its first owner.
func awaitConfirmation(ctx context.Context, c *messaging.Client) {
	code, _ := c.KMS().ConfirmationCode(ctx) // a bot can start while the KMS is unreachable
	if code != "" {
		log.Printf("waiting for an officer to confirm the sign-in of %s with the code %s", c.Account(), code)
	}
	for code != "" && ctx.Err() == nil {
		time.Sleep(time.Second)
		code, _ = c.KMS().ConfirmationCode(ctx) // Watch reports a lasting error
	}
}

func connect(ctx context.Context) (*messaging.Client, error) {
	text, err := os.ReadFile(*keyFile)
	if err != nil {
		return nil, err
	}
	key, keyErr := identity.ParseKey(text)
	tlsRoots, tlsErr := loadRoots(*serverRoots)
	roots, rootsErr := loadRoots(*identityRoots)
	if err := errors.Join(keyErr, tlsErr, rootsErr); err != nil {
		return nil, err
	}
	return messaging.Connect(ctx, messaging.Config{
		URL: *server, Key: key, SignIn: messaging.SignInWithKey(*id), Roots: roots,
		Transport: &http.Transport{Proxy: http.ProxyFromEnvironment, TLSClientConfig: &tls.Config{RootCAs: tlsRoots}},
	})
}

func loadRoots(file string) (*x509.CertPool, error) {
	if file == "" {
		return nil, nil
	}
	roots := x509.NewCertPool()
	text, err := os.ReadFile(file)
	if err == nil && !roots.AppendCertsFromPEM(text) {
		err = fmt.Errorf("%s has no PEM certificate", file)
	}
	return roots, err
}
