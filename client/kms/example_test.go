package kms_test

import (
	"context"
	"crypto/x509"
	"fmt"
	"log"
	"os"

	"github.com/coder/websocket"

	"github.com/sotto-edge/sotto/client/kms"
	"github.com/sotto-edge/sotto/kms/link"
	"github.com/sotto-edge/sotto/kms/wire"
)

// A search indexer fetches the key named on its command line. Its account and key file come from:
//
//	sotto kms services add search -type index -key-file search.key -officer-file FILE
func ExampleServiceCredentials() {
	keyFile, err := os.ReadFile("search.key")
	if err != nil {
		log.Fatal(err)
	}
	certificate, err := os.ReadFile("certificate.pem") // from the KMS's data directory
	if err != nil {
		log.Fatal(err)
	}
	cfg := kms.Config{Domain: "example.org", Client: "indexer-1", Roots: x509.NewCertPool()}
	if !cfg.Roots.AppendCertsFromPEM(certificate) {
		log.Fatal("certificate.pem contains no certificate")
	}
	cfg.Key, cfg.Token, err = kms.ServiceCredentials(cfg.Domain, "search", "index", keyFile)
	if err != nil {
		log.Fatal(err)
	}
	cfg.Dial = func(ctx context.Context) (kms.Conn, error) {
		options := &websocket.DialOptions{Subprotocols: []string{"sotto.kms.v1"}}
		ws, _, err := websocket.Dial(ctx, "wss://meet.example.org/kms/example.org", options)
		if err != nil {
			return nil, err
		}
		return link.Socket(ws), nil
	}
	client, err := kms.New(cfg)
	if err != nil {
		log.Fatal(err)
	}
	defer client.Close()

	uri, ok := wire.ParseURI(os.Args[1])
	if !ok {
		log.Fatal("want a key URI: kms://DOMAIN/keys/UUID")
	}
	key, err := client.Key(context.Background(), uri)
	if err != nil {
		log.Fatal(err)
	}
	defer key.Material.Wipe()
	fmt.Println("fetched", len(key.Material.Expose()), "bytes for", key.Resource)
}
